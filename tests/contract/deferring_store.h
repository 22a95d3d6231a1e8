#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/memory_store.h"

namespace rkv::contract {

// A store that defers everything that the interface allows to defer. It knows a key only while a
// load of it calls back. Loads, scans, hashes and writes finish only when the test says so, in any
// order.
class DeferringStore final : public kv::MemoryStore {
 public:
  // Number of operations that wait to be finished; index 0 is the oldest.
  std::size_t pending() const { return pending_.size(); }
  // Finishes one of them.
  void finish(std::size_t index);

  kv::Found find(std::string_view key) const override;
  void load(Wanted wanted, std::move_only_function<void()> done) override;
  void scan(const kv::Scan& scan, ScanDone done) override;
  void write_frozen() override;
  void hash(HashDone done, CallerProbe caller = {}) override;

 private:
  std::deque<std::move_only_function<void()>> pending_;
  std::vector<std::string> loaded_;
  Position asked_ = 0;  // the last frozen position when write_frozen() was called
};

}  // namespace rkv::contract
