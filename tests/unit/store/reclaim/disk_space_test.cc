// How many files of large values a compaction may copy.

#include "store/reclaim/disk_space.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <cstdint>
#include <vector>

namespace rkv::storage {
namespace {

class DiskSpaceTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(DiskSpaceTest);
  CPPUNIT_TEST(nothing_is_copied_for_little_garbage);
  CPPUNIT_TEST(the_oldest_files_take_a_quarter_of_scarce_room);
  CPPUNIT_TEST(larger_files_behind_the_oldest_ones_must_fit_too);
  CPPUNIT_TEST_SUITE_END();

 private:
  void add_files(std::size_t count, std::uint64_t live, std::uint64_t garbage) {
    files_.insert(files_.end(), count, {.live = live, .garbage = garbage});
    file_bytes_ += count * (live + garbage);
  }

  double share_for(std::uint64_t room) const { return share_to_copy(files_, room, file_bytes_); }

  void nothing_is_copied_for_little_garbage() {
    CPPUNIT_ASSERT_EQUAL(0.0, share_for(1'000'000));
    add_files(32, 400, 100);
    CPPUNIT_ASSERT_EQUAL(0.0, share_for(1'000'000));
    add_files(1, 400, 101);
    CPPUNIT_ASSERT_EQUAL(0.25, share_for(1'000'000));
  }

  void the_oldest_files_take_a_quarter_of_scarce_room() {
    add_files(32, 100, 100);
    CPPUNIT_ASSERT_EQUAL(0.25, share_for(3200));
    CPPUNIT_ASSERT_EQUAL(0.125, share_for(3199));
    CPPUNIT_ASSERT_EQUAL(0.03125, share_for(400));
    CPPUNIT_ASSERT_EQUAL(0.0, share_for(0));
  }

  void larger_files_behind_the_oldest_ones_must_fit_too() {
    add_files(8, 1, 0);
    add_files(4, 1000, 500);
    add_files(20, 1, 0);
    CPPUNIT_ASSERT_EQUAL(0.25, share_for(8008));
    CPPUNIT_ASSERT_EQUAL(0.125, share_for(8007));
    CPPUNIT_ASSERT_EQUAL(0.03125, share_for(2000));
    CPPUNIT_ASSERT_EQUAL(0.0, share_for(1999));
  }

  std::vector<ValueFile> files_;
  std::uint64_t file_bytes_ = 0;
};

CPPUNIT_TEST_SUITE_REGISTRATION(DiskSpaceTest);

}  // namespace
}  // namespace rkv::storage
