#include "etcd/watch/event_parts.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

class EventPartsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(EventPartsTest);
  CPPUNIT_TEST(whole_revisions_are_one_part_in_the_order_of_steps);
  CPPUNIT_TEST(the_order_does_not_depend_on_the_ends_of_pages_and_parts);
  CPPUNIT_TEST_SUITE_END();

  void whole_revisions_are_one_part_in_the_order_of_steps() {
    const EventParts parts = encode_events(events_, {}, kLong);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, parts.size());
    CPPUNIT_ASSERT_EQUAL(in_order_, keys_of(parts));
  }

  void the_order_does_not_depend_on_the_ends_of_pages_and_parts() {
    for (const std::size_t part_bytes_max : {std::size_t{1}, std::size_t{30}, kLong}) {
      for (unsigned ends = 0; ends < 1U << (events_.size() - 1); ++ends) {
        CPPUNIT_ASSERT_EQUAL(in_order_, keys_of(in_pages(ends, part_bytes_max)));
      }
    }
  }

  // A page ends after each event whose bit is in `ends`.
  EventParts in_pages(unsigned ends, std::size_t part_bytes_max) const {
    EventParts parts;
    std::vector<kv::Event> page;
    SplitRevisions split;
    for (std::size_t i = 0; i < events_.size(); ++i) {
      page.push_back(events_[i]);
      const bool is_last = i + 1 == events_.size();
      if (!is_last && (ends >> i & 1) == 0) continue;
      const bool goes_on = !is_last && events_[i + 1].position == events_[i].position;
      split = {split.last, goes_on ? events_[i].position : 0};
      const EventParts more = encode_events(std::exchange(page, {}), split, part_bytes_max);
      parts.insert(parts.end(), more.begin(), more.end());
    }
    return parts;
  }

  static std::string keys_of(const EventParts& parts) {
    std::string bytes;
    for (const auto& part : merge_parts(parts)) bytes += part->bytes;
    pb::WatchResponse response;
    CPPUNIT_ASSERT(response.ParseFromString(bytes));
    std::string keys;
    for (const pb::Event& event : response.events()) keys += event.kv().key();
    return keys;
  }

  static kv::Event event_of(Position revision, const char* key, std::uint8_t step) {
    return {revision, key, {}, {}, 0, 0, step};
  }

  static constexpr std::size_t kLong = 1000;
  const std::vector<kv::Event> events_ = {
      event_of(6, "a", 1), event_of(6, "b", 0), event_of(7, "c", 2), event_of(7, "d", 1),
      event_of(7, "e", 2), event_of(7, "f", 0), event_of(7, "g", 1), event_of(8, "h", 0),
      event_of(9, "i", 3), event_of(9, "j", 0)};
  const std::string in_order_ = "bafdgcehji";
};

CPPUNIT_TEST_SUITE_REGISTRATION(EventPartsTest);

}  // namespace
}  // namespace rkv::etcd
