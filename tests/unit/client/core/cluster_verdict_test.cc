#include "client/core/cluster_verdict.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/limits.h"
#include "model/cluster/reasons.h"
#include "model/cluster/write_counters.h"

namespace rkv::client {
namespace {

class WriteVerdictTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(WriteVerdictTest);
  CPPUNIT_TEST(writes_work_only_if_one_has_just_worked);
  CPPUNIT_TEST(a_failure_outweighs_an_earlier_success);
  CPPUNIT_TEST(full_disks_count_as_the_protocol_needs_them);
  CPPUNIT_TEST(a_replica_that_is_down_counts_where_a_write_needs_all);
  CPPUNIT_TEST(a_lost_link_outdates_a_success_where_a_write_needs_all);
  CPPUNIT_TEST(a_leader_needs_a_majority);
  CPPUNIT_TEST(a_member_without_a_vote_does_not_count);
  CPPUNIT_TEST(a_trial_decides_what_the_reports_leave_unclear);
  CPPUNIT_TEST_SUITE_END();

 public:
  void writes_work_only_if_one_has_just_worked() {
    make("paxos");
    expect(kNotSeen);
    saw(2, kWriteAgeMax);
    expect(kNotSeen);
    at(3).counters.clear();
    expect("reads work; no write is reported: 'rkv health --write' tries one");
    saw(2, seconds(1));
    expect(kWorks);
    CPPUNIT_ASSERT_EQUAL(std::string("no replica answers reads now: no leader"),
                         judge_cluster(rows_, Status::unavailable("no leader")).words);
  }

  void a_failure_outweighs_an_earlier_success() {
    make("paxos");
    saw(2, seconds(5));
    saw(1, seconds(6), seconds(3));
    at(1).problem = "a write failed";
    expect("reads work, writes do not: replica 1: a write failed");
    saw(2, seconds(1));
    expect("reads work, and writes at replica 2, but not at replica 1: a write failed");
  }

  void full_disks_count_as_the_protocol_needs_them() {
    const std::string refused = "reads work, writes do not: replica 3: " + full_disk_problem();
    for (const std::string replication : {"2pc", "forward", "paxos"}) {
      make(replication);
      saw(1, seconds(1));
      at(3).problem_cause = Cause::kDiskFull;
      expect(replication == "paxos" ? kWorks : refused);
    }
    at(2).problem_cause = Cause::kDiskFull;
    expect(refused);
  }

  void a_replica_that_is_down_counts_where_a_write_needs_all() {
    for (const std::string replication : {"paxos", "redis", "forward", "2pc"}) {
      make(replication);
      saw(1, seconds(1));
      rows_[2].status = Status::unavailable("no answer");
      const bool needs_all = replication == "2pc" || replication == "forward";
      expect(needs_all ? "reads work, writes do not: replica 3 is down, and a write needs all"
                       : kWorks);
    }
    at(1).peers.pop_back();  // it is no member any more
    at(2).peers.pop_back();
    expect(kWorks);
  }

  void a_lost_link_outdates_a_success_where_a_write_needs_all() {
    make("2pc");
    at(2).peers.back() = {ReplicaId{3}, false, "no route", seconds(2)};
    saw(1, seconds(3));
    expect(kNotSeen);
    saw(1, seconds(1));
    expect(kWorks);
  }

  void a_leader_needs_a_majority() {
    make("paxos");
    saw(1, seconds(1));
    at(1).peers[0].up = false;
    expect(kWorks);
    at(1).peers[1].up = false;
    expect("reads work, writes do not: replica 1 leads, but 2 of 3 replicas are down");
  }

  void a_member_without_a_vote_does_not_count() {
    make("paxos");
    saw(1, seconds(1));
    for (PeerStatus& peer : at(1).peers) peer.up = false;
    const std::vector<ReplicaId> without_vote{ReplicaId{2}, ReplicaId{3}};
    CPPUNIT_ASSERT_EQUAL(std::string(kWorks), judge_cluster(rows_, Status(), without_vote).words);
  }

  void a_trial_decides_what_the_reports_leave_unclear() {
    make("paxos");
    saw(3, seconds(6), seconds(3));
    at(3).problem = "a write failed";
    const Verdict reported = judge_cluster(rows_, Status());
    CPPUNIT_ASSERT((reported.try_at == std::vector{ReplicaId{1}, ReplicaId{3}}));
    const auto after = [&reported](const Result<HealthTrial>& first,
                                   const Result<HealthTrial>& third) {
      return judge_trials(reported, {{ReplicaId{1}, first}, {ReplicaId{3}, third}}).words;
    };
    const HealthTrial worked;
    const Status failed = Status::unavailable("no leader");
    CPPUNIT_ASSERT_EQUAL(std::string(kWorks), after(worked, worked));
    CPPUNIT_ASSERT_EQUAL(
        std::string("reads work, and writes at replica 1, but not at replica 3: no leader"),
        after(worked, failed));
    CPPUNIT_ASSERT_EQUAL(reported.words, after(failed, failed));
    CPPUNIT_ASSERT_EQUAL(reported.words, after(worked, Status(StatusCode::kDenied, "no right")));
    saw(3, seconds(1));
    CPPUNIT_ASSERT(judge_cluster(rows_, Status()).try_at.empty());
  }

 private:
  static constexpr const char* kWorks = "reads and writes work";
  static constexpr const char* kNotSeen =
      "reads work; no write was seen lately: 'rkv health --write' tries one";

  // Three replicas that have seen no write. Under paxos, replica 1 leads.
  void make(const std::string& replication) {
    rows_.clear();
    for (std::uint32_t id = 1; id <= 3; ++id) {
      client::ReplicaStatus status;
      status.replica = ReplicaId{id};
      status.replication = replication;
      status.counters = {{kWritesWorkedCounter, 0}};
      if (replication == "paxos") {
        status.paxos = client::PaxosStatus();
        status.leader = ReplicaId{1};
      }
      for (std::uint32_t peer = 1; peer <= 3 && replication != "redis"; ++peer) {
        if (peer != id) status.peers.push_back({ReplicaId{peer}, true, "", seconds(60)});
      }
      rows_.push_back({{ReplicaId{id}, "host", 7411, 7412}, "host:7411", status});
    }
  }
  client::ReplicaStatus& at(std::uint32_t id) { return rows_[id - 1].status.value(); }
  void saw(std::uint32_t id, Duration success_age, Duration trouble_age = {}) {
    at(id).counters = {{kWritesWorkedCounter, 1},
                       {kWriteWorkedAgeCounter, success_age.ms()},
                       {kWriteTroubleAgeCounter, trouble_age.ms()}};
  }
  void expect(const std::string& line) const {
    CPPUNIT_ASSERT_EQUAL(line, judge_cluster(rows_, Status()).words);
  }

  std::vector<StatusRow> rows_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(WriteVerdictTest);

}  // namespace
}  // namespace rkv::client
