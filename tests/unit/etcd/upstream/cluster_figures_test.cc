#include "etcd/upstream/cluster_figures.h"

#include <cppunit/extensions/HelperMacros.h>

#include "model/cluster/counter_names.h"

namespace rkv::etcd {
namespace {

class ClusterFiguresTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ClusterFiguresTest);
  CPPUNIT_TEST(a_replica_that_lags_takes_nothing_back);
  CPPUNIT_TEST(an_empty_replica_and_a_candidate_tell_nothing);
  CPPUNIT_TEST(a_count_lasts_as_long_as_its_member);
  CPPUNIT_TEST_SUITE_END();

  void a_replica_that_lags_takes_nothing_back() {
    figures_.on_status(status_at(9, 5), true);
    figures_.on_status(status_at(8, 4), true);
    CPPUNIT_ASSERT(figures_.round == 5U && figures_.size_bytes == 900U);
    figures_.on_status(status_at(10, 6), true);
    CPPUNIT_ASSERT(figures_.round == 6U && figures_.size_bytes == 1000U);
  }

  void an_empty_replica_and_a_candidate_tell_nothing() {
    client::ReplicaStatus status = status_at(0, 7);
    status.leader = {};
    figures_.on_status(status, true);
    CPPUNIT_ASSERT(!figures_.round && !figures_.size_bytes && !figures_.first_leads);
  }

  void a_count_lasts_as_long_as_its_member() {
    client::ReplicaStatus status = status_at(1, 1);
    status.peers = {{{2}, false, "refused", {}}, {{3}, false, "refused", {}}};
    figures_.on_status(status, true);
    status.replica.value = 2;
    status.peers = {{{1}, true, "", {}}, {{4}, false, "this replica does not serve: why", {}}};
    figures_.on_status(status, false);
    const decltype(figures_.times_down) expected = {{{1}, 0}, {{2}, 1}, {{4}, 0}};
    CPPUNIT_ASSERT(figures_.times_down == expected);
  }

  static client::ReplicaStatus status_at(Position applied, std::uint64_t round) {
    client::ReplicaStatus status;
    status.replica = status.leader = {1};
    status.applied = applied;
    status.paxos = client::PaxosStatus();
    status.paxos->ballot.round = round;
    status.counters = {{kSizeCounter, 100 * applied}};
    return status;
  }

  ClusterFigures figures_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(ClusterFiguresTest);

}  // namespace
}  // namespace rkv::etcd
