#include "server/transfer/slow_hasher.h"

#include <cppunit/extensions/HelperMacros.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/memory_store.h"

namespace rkv::transfer {
namespace {

class SlowHasherTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SlowHasherTest);
  CPPUNIT_TEST(hashes_the_state_of_its_beginning_while_others_write);
  CPPUNIT_TEST(a_cancelled_hash_does_not_end);
  CPPUNIT_TEST(the_cost_includes_the_readers_and_the_disk);
  CPPUNIT_TEST_SUITE_END();

  void put(const std::string& key, const std::string& value) {
    const Position position = store_.applied() + 1;
    std::vector<kv::Change> changes;
    changes.push_back({key, kv::Entry{value, 1, position, position}});
    store_.apply(position, std::move(changes), {});
  }
  kv::StateHash hash_at_once() {
    kv::StateHash result;
    store_.hash([&result](const kv::StateHash& hash) { result = hash; });
    return result;
  }

  void hashes_the_state_of_its_beginning_while_others_write() {
    for (int i = 0; i < 3000; ++i) put("key " + std::to_string(i), "value");
    const kv::StateHash expected = hash_at_once();
    SlowHasher hasher(store_, loop_);
    std::optional<kv::StateHash> got;
    hasher.begin([&got](const std::optional<kv::StateHash>& hash) { got = hash; });
    int writes = 0;
    const auto write_until_it_ends = [&] {
      put("key " + std::to_string(writes), "another");
      put("new " + std::to_string(writes++), "value");
      return got.has_value();
    };
    CPPUNIT_ASSERT(
        loop_.run_until(write_until_it_ends, net::EventLoop::read_clock() + seconds(20)));
    CPPUNIT_ASSERT(writes > 1);
    CPPUNIT_ASSERT(got->hash == expected.hash);
    CPPUNIT_ASSERT_EQUAL(expected.position, got->position);
    CPPUNIT_ASSERT_EQUAL(expected.keys, got->keys);
    CPPUNIT_ASSERT(hasher.busy() > Duration{});
  }

  void a_cancelled_hash_does_not_end() {
    put("key", "value");
    SlowHasher hasher(store_, loop_);
    int ended = 0;
    const auto count = [&ended](const std::optional<kv::StateHash>&) { ++ended; };
    hasher.begin(count);
    hasher.cancel();
    hasher.begin(count);
    hasher.begin(count);
    int turns = 0;
    loop_.run_until([&] { return ended > 0 && ++turns > 5; },
                    net::EventLoop::read_clock() + seconds(20));
    CPPUNIT_ASSERT_EQUAL(1, ended);
  }

  void the_cost_includes_the_readers_and_the_disk() {
    struct StoreOnDisk final : kv::MemoryStore {
      void scan(const kv::Scan& wanted, ScanDone done) override {
        MemoryStore::scan(wanted, [&done](kv::ScanPage&& page) {
          page.reader_time = seconds(1000);
          done(std::move(page));
        });
      }
    } store;
    store.apply(1, {{"key", kv::Entry{"value", 1, 1, 1}}}, {});
    SlowHasher hasher(store, loop_);
    bool has_ended = false;
    hasher.begin([&has_ended](const auto& /*hash*/) { has_ended = true; });
    loop_.run_until([&has_ended] { return has_ended; }, kNever);
    CPPUNIT_ASSERT(hasher.busy() >= seconds(1000) && hasher.disk_time() > Duration());
  }

  kv::MemoryStore store_;
  net::EventLoop loop_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(SlowHasherTest);

}  // namespace
}  // namespace rkv::transfer
