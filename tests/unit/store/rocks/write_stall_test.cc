// Writes to a disk on which a merge hangs.

#include <pthread.h>

#include <array>
#include <atomic>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "base/random.h"
#include "flushed_store_fixture.h"
#include "store/reclaim/small_tables.h"

namespace rkv::storage {
namespace {

// Holds up RocksDB's thread for merges at its first new file, until release().
class HeldMerges final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "HeldMerges"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    std::array<char, 16> thread{};
    pthread_getname_np(pthread_self(), thread.data(), thread.size());
    if (std::string_view(thread.data()).starts_with("rocksdb:low")) {
      holds_one_ = true;
      is_released_.wait(false);
    }
    return FileSystemWrapper::NewWritableFile(name, options, result, debug);
  }
  bool holds_one() const { return holds_one_; }
  void release() {
    is_released_ = true;
    is_released_.notify_all();
  }

 private:
  std::atomic<bool> holds_one_ = false;
  std::atomic<bool> is_released_ = false;
};

class WriteStallTest : public FlushedStoreFixture {
  CPPUNIT_TEST_SUITE(WriteStallTest);
  CPPUNIT_TEST(a_write_waits_for_the_merge_at_64_tables);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    disk_ = std::make_shared<FaultyFileSystem>(".sst");
    disk_->set_free_bytes(2 * kDiskReserve - 1);  // here no write is delayed before the stall
    merges_ = std::make_shared<HeldMerges>(disk_);
    env_ = rocksdb::NewCompositeEnv(merges_);
    store_ = open(env_.get());
  }
  void tearDown() override {
    merges_->release();
    store_.reset();
  }

 private:
  // Each table is too large for merge_small_tables().
  void write_tables(int count) {
    std::string value(3000, '\0');
    for (int table = 0; table < count; ++table) {
      CPPUNIT_ASSERT(!store_->database().is_stalled());
      for (std::size_t bytes = 0; bytes < kSmallTablesMax / 7; bytes += value.size()) {
        for (char& each : value) each = static_cast<char>(random_.below(256));
        put(*store_, std::to_string(store_->applied()), value);
      }
      write_all(*store_);
    }
  }

  void a_write_waits_for_the_merge_at_64_tables() {
    write_tables(8);
    wait_until([this] { return merges_->holds_one(); });
    write_tables(56);
    CPPUNIT_ASSERT(store_->database().is_stalled());

    put(*store_, "last", "value");
    store_->write();
    // Nothing is to happen, so there is no condition to wait for.
    std::this_thread::sleep_for(2 * Reclaimer::kInterval);
    CPPUNIT_ASSERT(!store_->database().read_entry("last").value());
    merges_->release();
    write_all(*store_);
    CPPUNIT_ASSERT(store_->database().read_entry("last").value());
  }

  std::shared_ptr<HeldMerges> merges_;
  Random random_{7};
};

CPPUNIT_TEST_SUITE_REGISTRATION(WriteStallTest);

}  // namespace
}  // namespace rkv::storage
