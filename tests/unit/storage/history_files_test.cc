#include "storage/history_files.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contract/temporary_directory.h"
#include "kv/journal.h"

namespace rkv::storage {
namespace {

class HistoryFilesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(HistoryFilesTest);
  CPPUNIT_TEST(each_position_is_read_across_files_and_starts);
  CPPUNIT_TEST(a_save_whose_state_was_not_written_is_cut_off);
  CPPUNIT_TEST(a_state_of_an_older_program_ends_the_history);
  CPPUNIT_TEST(old_files_go_by_size_and_by_compaction);
  CPPUNIT_TEST(damage_shortens_the_history);
  CPPUNIT_TEST(a_nearly_full_disk_ends_the_history);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { start(0); }

 private:
  static constexpr std::uint64_t kBytesMax = 16'000;  // a file takes no save above 1,000 bytes

  void start(Position position) {
    files_.emplace(folder(), HistoryFiles::Options{kBytesMax, std::chrono::hours(1),
                                                   [this](const std::string&) { ++warnings_; }});
    files_->open(position, true);
    saved_ = position;
  }
  // Each save has two positions, and each position one record.
  void save(int count, std::uint64_t free_wanted = 0) {
    for (; count > 0; --count, saved_ += 2) {
      kv::Journal journal(saved_);
      for (const Position position : {saved_ + 1, saved_ + 2}) {
        journal.begin(position);
        journal.add({"key", kv::Entry{std::string(100, 'v'), 1, 1, position}}, nullptr);
        journal.end();
      }
      files_->append(saved_, saved_ + 2, journal.take(), free_wanted);
    }
  }
  // Whether it has one record for each position from this one on.
  bool is_whole_from(Position from) {
    Position next = from;
    const bool is_read = files_->read(from, [&](std::string_view records) {
      return kv::visit_records(records, [&](const kv::Record& record) {
        if (record.position() >= from) CPPUNIT_ASSERT_EQUAL(next++, record.position());
        return true;
      });
    });
    return is_read && next == saved_ + 1;
  }

  void each_position_is_read_across_files_and_starts() {
    save(10);
    start(saved_);
    save(10);
    CPPUNIT_ASSERT_EQUAL(Position{1}, files_->first());
    for (Position from = 1; from <= saved_ + 1; ++from) CPPUNIT_ASSERT(is_whole_from(from));
  }

  void a_save_whose_state_was_not_written_is_cut_off() {
    for (int round = 0; round < 8; ++round) {
      save(round + 1);
      start(saved_ - 2);
      CPPUNIT_ASSERT(is_whole_from(1));
    }
  }

  void a_state_of_an_older_program_ends_the_history() {
    save(10);
    start(saved_ + 5);
    CPPUNIT_ASSERT(files_->first() == saved_ + 1 && files_->bytes() == 0);
    save(1);
    CPPUNIT_ASSERT(is_whole_from(saved_ - 1) && !is_whole_from(saved_ - 2));
  }

  void old_files_go_by_size_and_by_compaction() {
    save(100);
    files_->trim(0, 0);
    CPPUNIT_ASSERT(files_->bytes() <= kBytesMax && files_->bytes() > kBytesMax * 3 / 4);
    CPPUNIT_ASSERT(is_whole_from(files_->first()) && !is_whole_from(files_->first() - 1));
    files_->trim(190, 0);
    CPPUNIT_ASSERT(files_->first() > 180 && is_whole_from(190));
    CPPUNIT_ASSERT_EQUAL(0, warnings_);
  }

  void damage_shortens_the_history() {
    save(10);
    std::vector<std::filesystem::path> paths{std::filesystem::directory_iterator(folder()), {}};
    std::ranges::sort(paths);
    std::fstream(paths.at(1), std::ios::in | std::ios::out).seekp(100).put('x');
    CPPUNIT_ASSERT(!is_whole_from(1));
    CPPUNIT_ASSERT(warnings_ == 1 && files_->first() > 7 && is_whole_from(files_->first()));
  }

  void a_nearly_full_disk_ends_the_history() {
    save(10);
    save(1, UINT64_MAX);
    CPPUNIT_ASSERT(files_->first() == saved_ + 1 && std::filesystem::is_empty(folder()));
    save(1);
    CPPUNIT_ASSERT(is_whole_from(saved_ - 1));
  }

  std::string folder() const { return temporary_.path() / "history"; }

  const contract::TemporaryDirectory temporary_;
  std::optional<HistoryFiles> files_;
  Position saved_ = 0;
  int warnings_ = 0;
};
CPPUNIT_TEST_SUITE_REGISTRATION(HistoryFilesTest);

}  // namespace
}  // namespace rkv::storage
