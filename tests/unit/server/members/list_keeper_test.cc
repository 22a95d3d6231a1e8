#include "server/members/list_keeper.h"

#include <cppunit/extensions/HelperMacros.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "unit/server/replica/scripted_manager.h"
#include "unit/stepped_timers.h"

namespace rkv::members {
namespace {

// A replica that reaches no peer, and whose state nobody copies.
class Isolation final : public transfer::PeerCalls, public env::StateSource, public env::StateSink {
  std::vector<env::PeerState> states() const override { return {}; }
  void state_files(ReplicaId, const env::StateWanted&, PeerCalls::Done<env::StateFiles>) override {}
  void state_part(const env::StatePartWanted&, PeerCalls::Done<env::StatePart>) override {}
  void state_changes(ReplicaId, const protocol::ChangesWanted&,
                     PeerCalls::Done<protocol::ChangesPart>) override {}
  void change_list(ReplicaId, const protocol::ListRequest&,
                   PeerCalls::Done<protocol::ListAnswer>) override {}
  void probe(const ReplicaAddress&, std::function<void(bool)>) override {}
  void make_copy(CopyDone) override {}
  void read(std::size_t, std::uint64_t, std::size_t, ReadDone) override {}
  void drop_copy() override {}
  void begin(const env::StateFiles&, BeginDone) override {}
  void append(std::size_t, std::string, StateSink::Done) override {}
  void finish(StateSink::Done) override {}
};

// The simulator covers the changes of members. These cases are too rare for its seeds.
class ListKeeperTest : public replica::ScriptedManagerFixture {
  CPPUNIT_TEST_SUITE(ListKeeperTest);
  CPPUNIT_TEST(a_vote_does_not_count_after_a_retry_was_committed);
  CPPUNIT_TEST_SUITE_END();

 public:
  void a_vote_does_not_count_after_a_retry_was_committed() {
    constexpr OperationId kRetried{7, 1, 1};
    apply({kv::Command::Kind::kPut, kRetried, "retried", "value"});
    protocol_->in_doubt = {
        {{1, 1}, "retried", kRetried}, {{1, 2}, "new", {7, 2, 1}}, {{1, 3}, "anonymous", {}}};
    CPPUNIT_ASSERT_EQUAL(std::string("new anonymous "), keys_in_doubt_of(ReplicaId{2}));
  }

 private:
  // From the answer to the first step of that member's removal.
  std::string keys_in_doubt_of(ReplicaId lost) {
    Cluster cluster;
    cluster.self = replica::kSelf;
    admission::Record record;
    record.starts.push_back({1, 0});
    const admission::Admission admission({cluster.self, {cluster.self, lost}, {}}, record, now_);
    Isolation none;
    SteppedTimers timers;
    NullLogger logger;
    const ListEnvironment environment{cluster, *manager_, *store_, admission, none, timers,
                                      none,    none,      logger,  {},        {},   {},
                                      {},      {},        {},      {}};
    protocol::ListRequest request;
    request.step = static_cast<std::uint32_t>(protocol::ListStep::kPause);
    request.change = 1;
    request.lost = lost;
    std::string keys;
    ListKeeper(environment).take(cluster.self, request, [&](const protocol::ListAnswer& answer) {
      for (const protocol::InDoubtAt& each : answer.in_doubt) keys += each.key + " ";
    });
    return keys;
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(ListKeeperTest);

}  // namespace
}  // namespace rkv::members
