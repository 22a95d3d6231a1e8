#include "server/monitor/cluster_view.h"

#include <cppunit/extensions/HelperMacros.h>
#include <kv.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "base/json.h"
#include "server/wire/wire.h"

namespace rkv::monitor {
namespace {

class ClusterViewTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ClusterViewTest);
  CPPUNIT_TEST(a_replica_lags_only_behind_what_was_chosen_earlier);
  CPPUNIT_TEST(the_advice_counts_the_majority);
  CPPUNIT_TEST(a_damaged_report_is_a_reason);
  CPPUNIT_TEST(the_past_has_a_point_for_each_step);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    cluster_.self = {1};
    cluster_.replication = Replication::kPaxos;
    for (std::uint32_t id = 1; id <= 3; ++id)
      survey_.replicas.push_back({{{id}, "kv"}, report(id, 100)});
  }

  void a_replica_lags_only_behind_what_was_chosen_earlier() {
    survey_.replicas[2].report = report(3, 90);
    survey_.chosen_earlier = 90;
    CPPUNIT_ASSERT(view()["replicas"][2]["state"] == "up" && view()["advice"].empty());
    survey_.chosen_earlier = 91;
    CPPUNIT_ASSERT(view()["replicas"][2]["state"] == "lagging" &&
                   view()["replicas"][2]["lag"] == 10);
    expect_advice("Replica 3 (kv) lags");
  }

  void the_advice_counts_the_majority() {
    survey_.replicas[2].report = Status::unavailable("refused");
    expect_advice("If one more replica fails");
    survey_.replicas[1].report = Status::unavailable("refused");
    survey_.read = Status::unavailable("no leader");
    expect_advice("needs 2 of its 3 replicas, and this one reaches 1");
    CPPUNIT_ASSERT(view()["reads"] == "fail" && view()["writes"] == "fail");
  }

  void a_damaged_report_is_a_reason() {
    survey_.replicas[1].report.value().status.resize(9);
    CPPUNIT_ASSERT(view()["replicas"][1]["problem"] == "its report cannot be read");
  }

  void the_past_has_a_point_for_each_step() {
    Past past;
    Tally tally;
    for (int i = 1; i <= 1000; ++i) {
      tally.uptime = seconds(i);
      tally.reads.add(microseconds(90), 10);
      tally.failed_calls += 2;
      past.add({{{1}, tally}}, TimePoint() + tally.uptime);
    }
    const Json points = past.json(TimePoint() + tally.uptime);
    CPPUNIT_ASSERT_EQUAL(std::size_t{301}, points.size());
    CPPUNIT_ASSERT_EQUAL(std::string("[900000,10.0,0.0,2.0,0.1,null,null]"), points[0].dump());
  }

 private:
  static wire::Report report(std::uint32_t id, Position applied) {
    const std::string empty;
    kv_status_result result{};
    kv_status_ok& ok = result.kv_status_result_u.ok;
    ok.replica = id;
    ok.leader = 1;
    ok.replication = ok.role = ok.trouble = ok.software = wire::string_to_wire(empty);
    ok.protocol.replication = KV_REPLICATION_PAXOS;
    ok.applied = ok.protocol.kv_protocol_status_u.paxos.chosen = applied;
    wire::Report made{std::string(KV_REPORT_MAX, '\0')};
    XDR stream;
    xdrmem_create(&stream, made.status.data(), KV_REPORT_MAX, XDR_ENCODE);
    CPPUNIT_ASSERT(xdr_kv_status_result(&stream, &result));
    made.status.resize(xdr_getpos(&stream));
    return made;
  }
  Json view() const {
    Past past;
    return parse_json(view_of(cluster_, survey_, past, {}).json);
  }
  void expect_advice(const std::string& part) const {
    const std::string advice = to_line(view()["advice"]);
    CPPUNIT_ASSERT_MESSAGE(advice, advice.contains(part));
  }

  Cluster cluster_;
  Survey survey_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(ClusterViewTest);

}  // namespace
}  // namespace rkv::monitor
