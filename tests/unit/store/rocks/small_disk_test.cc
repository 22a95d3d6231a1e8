// A store on a disk with little space.

#include "small_disk.h"

#include <future>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/random.h"
#include "store_fixture.h"

namespace rkv::storage {
namespace {

constexpr std::uint64_t kLargeStateSize = 64U << 20U;
constexpr std::uint64_t kLargeWrite = 1U << 20U;  // bytes of the values in one write
constexpr std::uint64_t kSmallWrite = 1U << 17U;
constexpr std::uint64_t kRoom = 8U << 20U;  // for compactions, at first
constexpr int kWritesMax = 1000;            // 2 times the state

class SmallDiskTest : public StoreFixture {
  CPPUNIT_TEST_SUITE(SmallDiskTest);
  CPPUNIT_TEST(compactions_of_large_values_do_not_fill_the_disk);
  CPPUNIT_TEST(compactions_of_small_values_do_not_fill_the_disk);
  CPPUNIT_TEST_SUITE_END();

 private:
  Durability durability() const override { return Durability::kFlush; }

  void compactions_of_large_values_do_not_fill_the_disk() { overwrite_all(1U << 17U); }
  void compactions_of_small_values_do_not_fill_the_disk() { overwrite_all(2000); }

  void write_some(RocksStore& store, std::uint64_t size, std::uint64_t value_size) {
    for (std::uint64_t written = 0; written < size; written += value_size) {
      std::vector<std::uint64_t> words(value_size / sizeof(std::uint64_t) + 1);
      for (std::uint64_t& word : words) word = random_.next();
      const std::string value(reinterpret_cast<const char*>(words.data()), value_size);
      put(store, "key " + std::to_string(next_++ % (kLargeStateSize / value_size)), value);
    }
    write_all(store);
  }

  // RocksDB has one thread for compactions, which takes its jobs in their order.
  static void wait_for_compaction(rocksdb::Env& env) {
    using Task = std::packaged_task<void()>;
    auto task = std::make_unique<Task>([] {});
    const std::future<void> has_run = task->get_future();
    env.Schedule([](void* own) { (*std::unique_ptr<Task>(static_cast<Task*>(own)))(); },
                 task.release(), rocksdb::Env::LOW);
    has_run.wait();
  }

  // Overwrites all values twice, or until the disk has room for no more writes.
  void overwrite_all(std::uint64_t value_size) {
    const auto disk = std::make_shared<SmallDisk>(std::uint64_t{1} << 40U);
    const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
    std::unique_ptr<RocksStore> store = open(env.get());
    for (std::uint64_t i = 0; i < kLargeStateSize / kLargeWrite; ++i) {
      write_some(*store, kLargeWrite, value_size);
    }
    store.reset();  // ends a compaction that has begun on the large disk
    disk->resize(kDiskReserve + kRoom);
    store = open(env.get());
    std::uint64_t free = 0;
    for (int i = 0; i < kWritesMax; ++i) {
      CPPUNIT_ASSERT(env->GetFreeSpace(directory(), &free).ok());
      if (free < kDiskReserve / 2 + kLargeWrite) break;
      write_some(*store, kSmallWrite, value_size);
    }
    wait_for_compaction(*env);
    // Writes leave half of the reserve, and a compaction that runs meanwhile takes some of that.
    CPPUNIT_ASSERT(disk->least_free() >= kDiskReserve / 8);
  }

  Random random_{7};
  std::uint64_t next_ = 0;
};

CPPUNIT_TEST_SUITE_REGISTRATION(SmallDiskTest);

}  // namespace
}  // namespace rkv::storage
