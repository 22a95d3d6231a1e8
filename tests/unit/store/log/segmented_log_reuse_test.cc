// A file that is not needed becomes the next segment. Its old sectors are no part of that.

#include "log_world.h"
#include "store/log/log_reader.h"

namespace rkv::storage {
namespace {

using Image = sim::SimDisk::Image;

class SegmentedLogReuseTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SegmentedLogReuseTest);
  CPPUNIT_TEST(a_busy_log_makes_hardly_any_files);
  CPPUNIT_TEST(a_full_disk_gets_the_files_back);
  CPPUNIT_TEST(a_damaged_header_loses_nothing);
  CPPUNIT_TEST(damage_goes_with_its_file);
  CPPUNIT_TEST(an_old_segment_in_place_of_the_last_one_is_refused);
  CPPUNIT_TEST_SUITE_END();

  static constexpr Position kKept = 20;

  static void write(LogWorld& world, SegmentedLog& log, Position first, Position last) {
    for (Position slot = first; slot <= last; ++slot) {
      log.append(log_batch("s" + std::to_string(slot), {log_record(slot, std::string(600, 'v'))}));
      if (slot > kKept) log.truncate(slot - kKept);
      world.run();
    }
  }

  // All that must be there after these writes, and no damage.
  static void assert_recovers(LogWorld& world, Position last, std::size_t damage) {
    const auto log = world.open();
    CPPUNIT_ASSERT_EQUAL(damage, log->damage().size());
    const auto recovered = log->take_recovered();
    CPPUNIT_ASSERT_EQUAL("s" + std::to_string(last), recovered.hard_state);
    CPPUNIT_ASSERT(!recovered.lost_up_to);
    std::map<Position, int> found;
    for (const env::LogRecord& record : recovered.records) ++found[record.slot];
    for (Position slot = last - kKept + 1; slot <= last; ++slot) CPPUNIT_ASSERT(found[slot] == 1);
  }

  void a_busy_log_makes_hardly_any_files() {
    LogWorld world;
    auto log = world.open();
    write(world, *log, 1, 100);
    const sim::DiskCounters before = world.disk().counters();
    write(world, *log, 101, 1000);
    const sim::DiskCounters& counters = world.disk().counters();
    CPPUNIT_ASSERT(counters.renames - before.renames > 50);
    CPPUNIT_ASSERT(counters.creates == before.creates && counters.removes == before.removes);
    log.reset();
    world.disk().crash();
    assert_recovers(world, 1000, 0);
  }

  void a_full_disk_gets_the_files_back() {
    LogWorld world;
    const auto log = world.open();
    write(world, *log, 1, 100);
    world.disk().faults().capacity = log->size() + LogWorld::kSegmentSize;
    const std::uint64_t removes = world.disk().counters().removes;
    CPPUNIT_ASSERT(!log->has_room());
    log->truncate(100);
    world.run();
    CPPUNIT_ASSERT(world.disk().counters().removes > removes);
    CPPUNIT_ASSERT(log->has_room());
  }

  // Whatever the last segment has: remains of the former one, or none.
  void a_damaged_header_loses_nothing() {
    for (Position last = 200; last < 230; ++last) {
      LogWorld world;
      auto log = world.open();
      write(world, *log, 1, last);
      log.reset();
      Image image = world.disk().image();
      for (const auto& [name, content] : image) {
        LogWorld after;
        after.disk().set_image(image);
        after.disk().flip_bit(name, 100, 3);
        assert_recovers(after, last, content.find_first_not_of('\0') == std::string::npos ? 0 : 1);
      }
    }
  }

  // The damage that a start finds must not go over to the next segments.
  void damage_goes_with_its_file() {
    std::size_t tried = 0;
    for (Position last = 200; last < 210; ++last) {
      LogWorld world;
      auto log = world.open();
      write(world, *log, 1, last);
      log.reset();
      const auto [name, end] = last_used(world.disk().image());
      if (end < LogWorld::kSegmentSize / kSectorSize / 2) continue;
      ++tried;
      world.disk().flip_bit(name, (end - 6) * kSectorSize + 100, 3);  // not in the last batch
      log = world.open();
      CPPUNIT_ASSERT(!log->damage().empty());
      for (Position slot = last + 1; slot <= last + 100; ++slot) {
        write(world, *log, slot, slot);
        if (world.disk().image().contains(name)) continue;
        LogWorld after;
        after.disk().set_image(world.disk().image());
        assert_recovers(after, slot, 0);
      }
      CPPUNIT_ASSERT(!world.disk().image().contains(name));
    }
    CPPUNIT_ASSERT(tried > 2);
  }

  // The last segment with batches, and the sector after them.
  static std::pair<std::string, std::size_t> last_used(const Image& image) {
    for (auto file = image.rbegin(); file != image.rend(); ++file) {
      const auto& [name, bytes] = *file;
      const env::Disk::Content content{bytes, bytes.size()};
      const SegmentReader reader(content, LogWorld::identity(), *parse_segment_name(name), 0);
      std::size_t end = reader.sectors();
      while (end > 0 && reader.at(end - 1).state != SegmentReader::State::kGood) --end;
      if (end > 0) return {name, end};
    }
    return {};
  }

  void an_old_segment_in_place_of_the_last_one_is_refused() {
    LogWorld world;
    auto log = world.open();
    write(world, *log, 1, 200);
    log.reset();
    Image image = world.disk().image();
    const std::string& oldest = image.begin()->second;
    for (auto& [name, content] : image) content = oldest;
    world.disk().set_image(image);
    CPPUNIT_ASSERT(world.try_open().status().code() == StatusCode::kInternal);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(SegmentedLogReuseTest);

}  // namespace
}  // namespace rkv::storage
