#include "client/core/witness.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

namespace rkv::client {
namespace {

class WitnessTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(WitnessTest);
  CPPUNIT_TEST(tells_twins_from_older_lists);
  CPPUNIT_TEST(ignores_only_what_a_working_cluster_names);
  CPPUNIT_TEST(stops_no_replica_of_a_stranger_with_a_former_id);
  CPPUNIT_TEST(lets_no_small_empty_cluster_outweigh_the_choice);
  CPPUNIT_TEST(lets_a_minority_replace_a_cluster_only_with_higher_revisions);
  CPPUNIT_TEST(keeps_the_first_and_the_latest_former_ids);
  CPPUNIT_TEST_SUITE_END();

  static constexpr ClusterId kFirst{{1}};
  static constexpr ClusterId kRestored{{2}};

  // Clusters with another `make` have other disks.
  static Lineage lineage(const ClusterId& id, const std::vector<std::uint8_t>& members,
                         Position slot = 0, std::uint8_t make = 0) {
    Lineage made{id, {}, {slot, {}}, true};
    if (id == kRestored) made.former.add(kFirst);
    for (const std::uint8_t each : members) {
      made.members.list.members.push_back(
          {{{each}, "kv" + std::to_string(each)}, {{each, make}}, true, {}});
    }
    return made;
  }

  static Witness witness(const Lineage& of, bool has_quorum = true, Position applied = 1) {
    const std::vector<Member>& members = of.members.list.members;
    return {"kv", of.cluster, members.front().address.id, members.size(), true, has_quorum, applied,
            {},   of};
  }

 public:
  void tells_twins_from_older_lists() {
    const Lineage founders = lineage(kFirst, {1, 2, 3});
    const Witness grown = witness(lineage(kFirst, {1, 2, 3, 4, 5}, 9));
    CPPUNIT_ASSERT(are_of_one_cluster(witness(founders), grown));
    CPPUNIT_ASSERT(!are_of_one_cluster(witness(lineage(kFirst, {1, 2, 3}, 0, 7)), grown));
    const Witness replaced = witness(lineage(kFirst, {4, 5, 6}, 20));
    CPPUNIT_ASSERT(are_of_one_cluster(witness(founders, false), replaced));
    CPPUNIT_ASSERT(!are_of_one_cluster(replaced, witness(founders)));
  }

  void ignores_only_what_a_working_cluster_names() {
    const Witnesses left_over = {witness(lineage(kFirst, {1, 2, 3}), false)};
    const auto has_rival = [&](const Witness& candidate) {
      const Witnesses all = {left_over.front(), candidate};
      return rival_of(candidate, {}, all) != nullptr;
    };
    CPPUNIT_ASSERT(!has_rival(witness(lineage(kRestored, {2, 3}, 9))));
    CPPUNIT_ASSERT(has_rival(witness(lineage(kRestored, {2, 3}, 9), false)));
    CPPUNIT_ASSERT(has_rival(witness(lineage({{3}}, {2, 3}, 9))));
  }

  void stops_no_replica_of_a_stranger_with_a_former_id() {
    const Returner replica{kFirst, {1}, lineage(kFirst, {1, 2, 3}).disks()};
    CPPUNIT_ASSERT(!why_left_behind(replica, lineage(kRestored, {1, 2, 3})).empty());
    CPPUNIT_ASSERT(why_left_behind(replica, lineage(kRestored, {1, 2, 3}, 0, 7)).empty());
  }

  void lets_no_small_empty_cluster_outweigh_the_choice() {
    const Witness real = witness(lineage(kFirst, {2, 3}, 9), true, 100);
    const Witness empty = witness(lineage({{3}}, {1}));
    CPPUNIT_ASSERT(outweighs(real, empty));
    CPPUNIT_ASSERT(!outweighs(empty, real));
  }

  void lets_a_minority_replace_a_cluster_only_with_higher_revisions() {
    const std::vector<Server> old = witness(lineage(kFirst, {1, 2, 3})).member_servers();
    CPPUNIT_ASSERT(!may_replace(witness(lineage({{3}}, {1}), true, 50), {}, old, 50));
    CPPUNIT_ASSERT(may_replace(witness(lineage({{3}}, {1}), true, 51), {}, old, 50));
    CPPUNIT_ASSERT(may_replace(witness(lineage({{3}}, {1, 2})), {}, old, 50));
    CPPUNIT_ASSERT(!may_replace(witness(lineage({{3}}, {1, 8, 9})), {}, old, 50));
  }

  void keeps_the_first_and_the_latest_former_ids() {
    FormerIds former;
    for (std::uint8_t id = 1; id <= FormerIds::kCountMax; ++id) former.add({{id}});
    CPPUNIT_ASSERT(former.contains({{2}}));
    former.add({{200}});
    CPPUNIT_ASSERT(former.contains({{1}}) && !former.contains({{2}}) && former.contains({{200}}));
    CPPUNIT_ASSERT(!former.merge({{kRestored}}));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(WitnessTest);

}  // namespace
}  // namespace rkv::client
