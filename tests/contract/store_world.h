#pragma once

#include <functional>
#include <memory>

#include "store/cache/store.h"

namespace rkv::contract {

// A new, empty store, and its environment.
class StoreWorld {
 public:
  virtual ~StoreWorld() = default;
  virtual kv::Store& store() = 0;
  // Runs the store's tasks until the condition holds; false if it never will.
  virtual bool run_until(const std::function<bool()>& condition) = 0;
};

std::unique_ptr<StoreWorld> memory_store_world();
std::unique_ptr<StoreWorld> rocks_store_world();          // with a synced write-ahead log
std::unique_ptr<StoreWorld> flushed_rocks_store_world();  // with the other durability
// Finishes deferred operations in random order, the same in each run.
std::unique_ptr<StoreWorld> deferring_store_world();

}  // namespace rkv::contract
