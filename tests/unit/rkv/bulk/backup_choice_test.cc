#include "rkv/bulk/backup_choice.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

namespace rkv::cli {
namespace {

class BackupChoiceTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(BackupChoiceTest);
  CPPUNIT_TEST(keeps_the_newest);
  CPPUNIT_TEST(lets_no_empty_backup_displace_one_with_keys);
  CPPUNIT_TEST(keeps_one_of_each_of_three_clusters);
  CPPUNIT_TEST(knows_a_cluster_with_the_same_id_by_its_revisions);
  CPPUNIT_TEST_SUITE_END();

  // A letter is a backup of that cluster, and 0 one without keys. A removed one becomes a dot.
  static void expect(const std::string& left, std::string backups, std::uint64_t count) {
    std::vector<BackupHead> heads;
    for (const char each : backups) heads.push_back({{each}, 0, each != '0'});
    const std::vector<BackupFate> fates = choose_backups(heads, count);
    for (std::size_t i = 0; i < fates.size(); ++i) {
      if (fates[i] == BackupFate::kRemoved) backups[i] = '.';
    }
    CPPUNIT_ASSERT_EQUAL(left, backups);
  }

 public:
  void keeps_the_newest() {
    expect("aa..", "aaaa", 2);
    expect("00.", "000", 2);
  }

  void lets_no_empty_backup_displace_one_with_keys() { expect("00.aa.", "000aaa", 2); }

  void keeps_one_of_each_of_three_clusters() { expect("a.b..c...", "aabb0ccdd", 1); }

  void knows_a_cluster_with_the_same_id_by_its_revisions() {
    using enum BackupFate;
    CPPUNIT_ASSERT((choose_backups({{"a", 9, true}, {"a", 4, true}, {"a", 8, true}, {"a", 7, true}},
                                   1) == std::vector{kNewest, kRemoved, kLastOfCluster, kRemoved}));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(BackupChoiceTest);

}  // namespace
}  // namespace rkv::cli
