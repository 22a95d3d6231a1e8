#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "log_world.h"

namespace rkv::storage {
namespace {

// The old segments of a log, and reading settled records. A hard state is the settled slot here.
class SegmentedLogOldTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SegmentedLogOldTest);
  CPPUNIT_TEST(truncated_records_are_read_also_after_a_start);
  CPPUNIT_TEST(each_slot_is_found_in_large_segments);
  CPPUNIT_TEST(a_result_has_limits);
  CPPUNIT_TEST(only_the_last_record_of_a_slot_counts);
  CPPUNIT_TEST(damage_never_uncovers_a_replaced_record);
  CPPUNIT_TEST(records_of_an_unended_group_do_not_count);
  CPPUNIT_TEST(the_oldest_file_becomes_a_new_segment);
  CPPUNIT_TEST(old_segments_go_before_the_disk_is_full);
  CPPUNIT_TEST(a_start_removes_them_after_a_gap);
  CPPUNIT_TEST(a_start_removes_them_after_damage);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { start(); }

 private:
  static constexpr std::uint64_t kSize = LogWorld::kSegmentSize;
  static constexpr Position kSlotsInSegment = 14;  // each in a batch of one sector

  static Position settled_by(std::string_view hard_state) {
    return std::stoull(std::string(hard_state));
  }
  void start(std::size_t segment_size = kSize) {
    log_.reset();
    world_.disk().crash();
    log_ = world_.open(segment_size);
    world_.run();
    log_->keep_old({100 * segment_size, 0});
  }
  void write(Position slot, const std::string& body, Position settled) {
    log_->append(log_batch(std::to_string(settled), {log_record(slot, body)}));
    world_.run();
    CPPUNIT_ASSERT(world_.failures().empty());
  }
  // Writes the slots after the last one, and truncates them.
  void write_up_to(Position last) {
    for (; written_ < last; ++written_) {
      write(written_ + 1, std::to_string(written_ + 1), written_);
      log_->truncate(written_);
    }
    world_.run();
  }
  std::string read(Position first, Position last, std::size_t bytes_max = 1000) {
    std::optional<std::string> text;
    log_->read_settled({first, last, bytes_max, settled_by}, [&text](const auto& records) {
      text.emplace();
      for (const LogRecord& record : records) *text += *record.body + " ";
    });
    world_.run();
    CPPUNIT_ASSERT(text.has_value());
    return text.value_or("");
  }
  std::size_t old_files() {
    const sim::SimDisk::Image image = world_.disk().image();
    return static_cast<std::size_t>(std::count_if(image.begin(), image.end(), [](const auto& file) {
      return parse_old_segment_name(file.first).has_value();
    }));
  }
  // Slot 1 is replaced in the next segment, and all is truncated.
  void replace_a_record() {
    for (Position i = 0; i < kSlotsInSegment; ++i) write(1, "lost", 0);
    write(1, "won", 0);
    written_ = 1;
    write_up_to(50);
  }

  void truncated_records_are_read_also_after_a_start() {
    write_up_to(100);
    const std::size_t files = old_files();
    CPPUNIT_ASSERT(files >= 6);
    CPPUNIT_ASSERT_EQUAL(std::string("1 2 3 "), read(1, 3));
    start();
    CPPUNIT_ASSERT_EQUAL(files, old_files());
    CPPUNIT_ASSERT(log_->take_recovered().records.size() < 2 * kSlotsInSegment);
    CPPUNIT_ASSERT_EQUAL(std::string("13 14 15 16 "), read(13, 16));
    CPPUNIT_ASSERT_EQUAL(std::string("99 100 "), read(99, 100));
  }

  void each_slot_is_found_in_large_segments() {
    log_.reset();
    world_.disk().set_image({});
    start(400 * kSectorSize);
    const auto body = [](Position slot) { return std::string(slot % 7 * 400, 'v') + "."; };
    for (Position slot = 1; slot <= 300; ++slot) write(slot, body(slot), slot - 1);
    log_->truncate(300);
    world_.run();
    CPPUNIT_ASSERT(old_files() >= 2);
    for (Position slot = 1; slot <= 300; slot += 3) {
      CPPUNIT_ASSERT_EQUAL(body(slot) + " ", read(slot, slot));
    }
  }

  void a_result_has_limits() {
    write_up_to(30);
    CPPUNIT_ASSERT_EQUAL(std::string("10 11 "), read(10, 20, 5));
    CPPUNIT_ASSERT_EQUAL(std::string("10 "), read(10, 20, 1));
  }

  void only_the_last_record_of_a_slot_counts() {
    replace_a_record();
    CPPUNIT_ASSERT_EQUAL(std::string("won 2 "), read(1, 2));
  }

  void damage_never_uncovers_a_replaced_record() {
    replace_a_record();
    world_.disk().flip_bit(old_segment_name(2), kSectorSize + 100, 0);
    CPPUNIT_ASSERT_EQUAL(std::string(), read(1, 2));
    CPPUNIT_ASSERT_EQUAL(std::string("40 "), read(40, 40));
  }

  void records_of_an_unended_group_do_not_count() {
    write(1, "won", 0);
    const std::string large(log_->record_size_max(), 'x');
    const std::uint64_t before = log_->batches();
    log_->append(log_batch("0", {log_record(1, large), log_record(2, large)}));
    while (log_->batches() == before) CPPUNIT_ASSERT(world_.run_one());
    log_.reset();
    world_.disk().set_image(world_.disk().image());
    start();
    write(2, "2", 2);
    CPPUNIT_ASSERT_EQUAL(std::string("won 2 "), read(1, 2));
  }

  void the_oldest_file_becomes_a_new_segment() {
    log_->keep_old({2 * kSize, 0});
    write_up_to(100);
    const std::uint64_t creates = world_.disk().counters().creates;
    write_up_to(200);
    CPPUNIT_ASSERT_EQUAL(creates, world_.disk().counters().creates);
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, old_files());
    CPPUNIT_ASSERT_EQUAL(std::string(), read(100, 101));
    CPPUNIT_ASSERT_EQUAL(std::string("180 "), read(180, 180));
    start();
    CPPUNIT_ASSERT(log_->damage().empty());
  }

  void old_segments_go_before_the_disk_is_full() {
    world_.disk().faults().capacity = 16 * kSize;
    write_up_to(300);
    CPPUNIT_ASSERT(old_files() >= 4 && world_.disk().free_bytes() >= 8 * kSize);
    world_.disk().faults().capacity = 8 * kSize;
    log_->keep_old({100 * kSize, 0});
    world_.run();
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, old_files());
    CPPUNIT_ASSERT(log_->has_room());
  }

  void a_start_removes_them_after_a_gap() {
    write_up_to(100);
    log_.reset();
    sim::SimDisk::Image image = world_.disk().image();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, image.erase(old_segment_name(old_files())));
    world_.disk().set_image(image);
    start();
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, old_files());
    CPPUNIT_ASSERT_EQUAL(std::string(), read(1, 2));
  }

  void a_start_removes_them_after_damage() {
    write_up_to(104);
    world_.disk().flip_bit(segment_name(old_files() + 1), kSectorSize + 100, 0);
    start();
    CPPUNIT_ASSERT(!log_->damage().empty());
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, old_files());
  }

  LogWorld world_;
  std::unique_ptr<SegmentedLog> log_;
  Position written_ = 0;
};

CPPUNIT_TEST_SUITE_REGISTRATION(SegmentedLogOldTest);

}  // namespace
}  // namespace rkv::storage
