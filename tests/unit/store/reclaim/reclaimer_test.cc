// Deletes on a nearly full disk: they are written, and make room without using up the rest.

#include "store/reclaim/reclaimer.h"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/limits.h"
#include "base/random.h"
#include "base/thresholds.h"
#include "unit/store/rocks/small_disk.h"
#include "unit/store/rocks/store_fixture.h"

namespace rkv::storage {
namespace {

class ReclaimerTest : public StoreFixture {
  CPPUNIT_TEST_SUITE(ReclaimerTest);
  CPPUNIT_TEST(the_last_deletes_that_are_taken_make_room);
  CPPUNIT_TEST(deletes_make_room_with_a_write_ahead_log);
  CPPUNIT_TEST(room_is_made_without_a_write_after_a_start);
  CPPUNIT_TEST(a_dead_table_goes_without_room_for_a_copy);
  CPPUNIT_TEST(scattered_deletes_make_room_where_no_merge_fits);
  CPPUNIT_TEST(prunes_beside_writes_lose_no_entry_and_bring_none_back);
  CPPUNIT_TEST(large_values_are_copied_in_steps_that_fit);
  CPPUNIT_TEST(deletes_right_after_a_copy_make_room_too);
  CPPUNIT_TEST(no_more_deletes_are_taken_than_can_be_written);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    disk_ = std::make_shared<SmallDisk>(std::uint64_t{1} << 40U);
    env_ = rocksdb::NewCompositeEnv(disk_);
  }
  void tearDown() override {
    store_.reset();
    scaled_.reset();
  }

 private:
  static constexpr std::uint64_t kMib = 1U << 20U;
  static constexpr std::uint64_t kJustForDeletes = kDiskReserve / 2 + kMib / 64;  // free bytes
  static constexpr std::size_t kInTable = 2048;  // bytes of a value
  static constexpr std::size_t kInOwnFile = 1U << 16U;

  Durability durability() const override { return durability_; }

  static std::string key_of(int number) { return std::to_string(1'000'000 + number); }
  std::string noise(std::size_t size) {
    std::vector<std::uint64_t> words(size / sizeof(std::uint64_t));
    for (std::uint64_t& word : words) word = random_.next();
    return {reinterpret_cast<const char*>(words.data()), size};
  }
  // Puts further keys, in this many writes.
  void fill(int writes, std::uint64_t mib_each, std::size_t value_size) {
    if (store_ == nullptr) store_ = open(env_.get());
    for (int i = 0; i < writes; ++i) {
      for (std::uint64_t size = 0; size < mib_each * kMib; size += value_size) {
        put(*store_, key_of(keys_++), noise(value_size));
      }
      write_all(*store_);
    }
  }
  void remove(int end, int stride = 1) {
    std::vector<kv::Change> changes;
    for (int i = 0; i < end; i += stride) changes.push_back({key_of(i), std::nullopt});
    store_->apply(store_->applied() + 1, std::move(changes), {});
  }
  template <typename Condition>
  static void wait_for(const Condition& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!condition()) {
      CPPUNIT_ASSERT(std::chrono::steady_clock::now() < deadline);
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }
  void wait_for_room(kv::Store::Room room) {
    wait_for([&] { return store_->room() == room; });
  }
  // Also checks that the disk has the keys that the store has in memory.
  void assert_makes_room() {
    write_all(*store_);
    wait_for_room(kv::Store::Room::kForAll);
    CPPUNIT_ASSERT(disk_->least_free() >= DiskSpace::kFloor - kMib);
    const std::uint64_t keys = store_->keys();
    store_.reset();
    CPPUNIT_ASSERT_EQUAL(keys, open(env_.get())->keys());
  }
  void leave_room_for_deletes() {
    disk_->resize(kJustForDeletes);
    wait_for_room(kv::Store::Room::kForDeletes);
  }

  void the_last_deletes_that_are_taken_make_room() {
    fill(2, 20, kInTable);
    leave_room_for_deletes();
    remove(keys_);
    assert_makes_room();
  }

  void deletes_make_room_with_a_write_ahead_log() {
    durability_ = Durability::kWriteAheadLog;
    fill(2, 20, kInTable);
    store_.reset();  // a start flushes
    store_ = open(env_.get());
    leave_room_for_deletes();
    remove(keys_);
    assert_makes_room();
  }

  void room_is_made_without_a_write_after_a_start() {
    fill(2, 20, kInTable);
    remove(keys_);
    write_all(*store_);
    store_.reset();
    disk_->resize(kJustForDeletes);
    store_ = open(env_.get());
    assert_makes_room();
  }

  void a_dead_table_goes_without_room_for_a_copy() {
    fill(2, 48, kInTable);
    leave_room_for_deletes();
    remove(keys_ * 7 / 10);
    assert_makes_room();
  }

  void scattered_deletes_make_room_where_no_merge_fits() {
    fill(8, 12, kInTable);
    store_.reset();  // ends the merge that has just begun
    disk_->resize(kJustForDeletes);
    store_ = open(env_.get());
    remove(keys_, 2);
    assert_makes_room();
  }

  // Each round begins with room for some tables, but not for a merge of level 0.
  void prunes_beside_writes_lose_no_entry_and_bring_none_back() {
    constexpr int kKeys = 5000;
    scaled_.emplace(64);
    store_ = open(env_.get());
    std::map<std::string, std::string> model;
    const auto change = [&](bool removes) {
      const std::string key = key_of(static_cast<int>(random_.below(kKeys)));
      if (!removes) return put(*store_, key, model[key] = noise(8 * (1 + random_.below(600))));
      model.erase(key);
      store_->apply(store_->applied() + 1, {{key, std::nullopt}}, {});
    };
    for (int i = 1; i <= 2 * kKeys; ++i) {
      change(false);
      if (i % 200 == 0) write_all(*store_);
    }
    for (int round = 0; round < 3; ++round) {
      store_.reset();
      disk_->resize(DiskSpace::kFloor + 2 * kMib);
      store_ = open(env_.get());
      const std::uint64_t before = store_->database().file_bytes();
      for (int i = 0; i < kKeys; ++i) change(true);
      wait_for([&] {
        change(false);
        write_all(*store_);
        return store_->database().file_bytes() < before * 3 / 4;
      });
    }
    store_.reset();
    store_ = open(env_.get());
    CPPUNIT_ASSERT_EQUAL(model.size(), store_->keys());
    for (const auto& [key, value] : model)
      CPPUNIT_ASSERT(store_->find(key).entry.value().value == value);
  }

  void large_values_are_copied_in_steps_that_fit() {
    fill(6, 12, kInOwnFile);
    leave_room_for_deletes();
    remove(keys_, 2);
    assert_makes_room();
  }

  // The copy frees more than the second delete, which follows before the next step.
  void deletes_right_after_a_copy_make_room_too() {
    const auto wait_for_files_below = [this](std::uint64_t bytes) {
      wait_for([&] { return store_->database().file_bytes() < bytes; });
    };
    fill(1, 30, kInOwnFile);
    leave_room_for_deletes();
    remove(keys_ * 2 / 3);
    write_all(*store_);
    wait_for_files_below(11 * kMib);
    remove(keys_);
    write_all(*store_);
    wait_for_files_below(kMib);
  }

  void no_more_deletes_are_taken_than_can_be_written() {
    store_ = open(env_.get());
    leave_room_for_deletes();
    while (store_->room() != kv::Store::Room::kNone) {
      CPPUNIT_ASSERT(store_->applied() < kJustForDeletes / kKeySizeMax);
      store_->apply(store_->applied() + 1, {{noise(kKeySizeMax), std::nullopt}}, {});
    }
    CPPUNIT_ASSERT(store_->wants_write());
    write_all(*store_);
    CPPUNIT_ASSERT(!store_->wants_write());
  }

  Durability durability_ = Durability::kFlush;
  std::optional<ScaledThresholds> scaled_;
  std::shared_ptr<SmallDisk> disk_;
  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<RocksStore> store_;
  Random random_{7};
  int keys_ = 0;
};

CPPUNIT_TEST_SUITE_REGISTRATION(ReclaimerTest);

}  // namespace
}  // namespace rkv::storage
