#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <thread>

#include "faulty_file_system.h"
#include "store_fixture.h"

namespace rkv::storage {

// An open store that is written by flushes, on a disk that can be faulty or full.
class FlushedStoreFixture : public StoreFixture {
 public:
  void setUp() override {
    disk_ = std::make_shared<FaultyFileSystem>(".sst");
    env_ = rocksdb::NewCompositeEnv(disk_);
    store_ = open(env_.get());
  }
  void tearDown() override { store_.reset(); }

 protected:
  Durability durability() const override { return Durability::kFlush; }

  // For what RocksDB does in the background, such as removing files.
  static void wait_until(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!condition()) {
      CPPUNIT_ASSERT(std::chrono::steady_clock::now() < deadline);
      std::this_thread::yield();
    }
  }

  std::shared_ptr<FaultyFileSystem> disk_;
  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<RocksStore> store_;
};

}  // namespace rkv::storage
