#include "store/files/count_files.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

#include "base/random.h"
#include "base/thresholds.h"
#include "sim/memory_folder.h"

namespace rkv::storage {
namespace {

class CountFilesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(CountFilesTest);
  CPPUNIT_TEST(a_cut_of_the_power_leaves_the_counts_of_the_saved_state);
  CPPUNIT_TEST(counts_of_another_cluster_or_position_are_not_returned);
  CPPUNIT_TEST(no_damaged_byte_goes_unnoticed);
  CPPUNIT_TEST_SUITE_END();

  static kv::StretchTallies tallies_at(Position at) {
    return {{"", {at, 1}}, {std::to_string(at), {2, at}}};
  }
  void save(Position at) {
    kv::CountChanges changes = {{std::to_string(at - 1), std::nullopt}};
    for (const auto& [first, tally] : tallies_at(at)) changes.push_back({first, tally});
    files_.append(at, changes);
  }
  static kv::StretchTallies start_with(sim::MemoryFolder copy, Position at, ClusterId id = {}) {
    return CountFiles(copy).open(id, at);
  }

  void a_cut_of_the_power_leaves_the_counts_of_the_saved_state() {
    const ScaledThresholds small(1024);
    Random random(1);
    files_.open({}, 0);
    save(1);
    for (Position at = 2; at < 200; ++at) {
      folder_.settle();
      save(at);
      sim::MemoryFolder cut = folder_;
      cut.cut_power(random);
      CPPUNIT_ASSERT(start_with(cut, at - 1) == tallies_at(at - 1));
      CPPUNIT_ASSERT(start_with(folder_, at) == tallies_at(at));
      CPPUNIT_ASSERT(folder_.files().size() <= 2 && folder_.list().front().size < 1000);
    }
  }

  void counts_of_another_cluster_or_position_are_not_returned() {
    files_.open({}, 0);
    save(5);
    CPPUNIT_ASSERT(start_with(folder_, 4).empty() && start_with(folder_, 6).empty());
    CPPUNIT_ASSERT(start_with(folder_, 5, {{1}}).empty());
  }

  void no_damaged_byte_goes_unnoticed() {
    files_.open({}, 0);
    save(1);
    save(2);
    for (char& byte : folder_.files().begin()->second) {
      byte ^= 1;
      CPPUNIT_ASSERT(start_with(folder_, 2).empty());
      byte ^= 1;
    }
    CPPUNIT_ASSERT(start_with(folder_, 2) == tallies_at(2));
  }

 private:
  sim::MemoryFolder folder_;
  CountFiles files_{folder_};
};
CPPUNIT_TEST_SUITE_REGISTRATION(CountFilesTest);

}  // namespace
}  // namespace rkv::storage
