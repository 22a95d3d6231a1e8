#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/memory_store.h"
#include "store_fixture.h"

namespace rkv::storage {
namespace {

class RocksLeasesTest : public StoreFixture {
  CPPUNIT_TEST_SUITE(RocksLeasesTest);
  CPPUNIT_TEST(leases_and_marks_are_read_back);
  CPPUNIT_TEST(the_hash_covers_leases_as_in_every_store);
  CPPUNIT_TEST(the_history_is_that_of_every_store);
  CPPUNIT_TEST_SUITE_END();

  void leases_and_marks_are_read_back() {
    std::unique_ptr<RocksStore> store = open();
    fill(*store);
    write_all(*store);
    store.reset();
    store = open();
    const kv::Coordination& state = store->coordination();
    CPPUNIT_ASSERT((state.marks() == kv::StateMarks{kLevelOfLeases, 1}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, state.leases().rows().size());
    const kv::LeaseTable::Row& row = state.leases().rows().at(7);
    CPPUNIT_ASSERT((row.lease == kv::Lease{5000, 3}));
    CPPUNIT_ASSERT(row.keys.size() == 2 && row.keys.contains("large") &&
                   row.keys.contains("small"));
    CPPUNIT_ASSERT((get(*store, "small") == kv::Entry{"v", 1, 2, 2, 7}));
    CPPUNIT_ASSERT_EQUAL(Position{4}, state.oldest());
  }

  void the_hash_covers_leases_as_in_every_store() {
    const std::unique_ptr<RocksStore> store = open();
    kv::MemoryStore memory;
    fill(*store);
    fill(memory);
    const std::string hash = hash_of(*store);
    CPPUNIT_ASSERT_EQUAL(hash, hash_of(memory));
    store->apply(4, {}, {.leases = {{7, kv::Lease{5000, 4}}}});
    CPPUNIT_ASSERT(hash_of(*store) != hash);
    memory.apply(4, {{"small", kv::Entry{"v", 1, 2, 2, 0}}}, {});
    CPPUNIT_ASSERT(hash_of(memory) != hash);
  }

  void the_history_is_that_of_every_store() {
    const std::unique_ptr<RocksStore> store = open();
    kv::MemoryStore memory;
    fill(*store);
    fill(memory);
    const kv::EventQuery query{.range = {}, .from = 1, .wants_previous = true};
    CPPUNIT_ASSERT_EQUAL(std::size_t{4}, store->events(query).events.size());
    CPPUNIT_ASSERT(store->events(query).events == memory.events(query).events);
  }

 private:
  static void fill(kv::Store& store) {
    store.keep_history(std::size_t{8} << 20);
    store.apply(1, {},
                {.leases = {{7, kv::Lease{5000, 1}}, {8, kv::Lease{6000, 1}}},
                 .marks = kv::StateMarks{kLevelOfLeases, 1}});
    store.apply(2,
                {{"ended", kv::Entry{"v", 1, 2, 2, 8}},
                 {"large", kv::Entry{std::string(200'000, 'v'), 1, 2, 2, 7}},
                 {"small", kv::Entry{"v", 1, 2, 2, 7}}},
                {});
    store.apply(3, {{"ended", std::nullopt}},
                {.leases = {{7, kv::Lease{5000, 3}}, {8, std::nullopt}}});
  }

  std::string hash_of(kv::Store& store) {
    std::optional<std::string> result;
    store.write();
    CPPUNIT_ASSERT(loop_.run_until([&] { return store.durable() == store.applied(); }));
    store.hash([&result](const kv::StateHash& hash) { result = hash.to_string(); });
    CPPUNIT_ASSERT(loop_.run_until([&] { return result.has_value(); }));
    return result.value_or("");
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(RocksLeasesTest);

}  // namespace
}  // namespace rkv::storage
