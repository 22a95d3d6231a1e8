#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string_view>
#include <vector>

#include "kv/store.h"
#include "sim/memory_store.h"

namespace rkv::contract {

// A store that defers everything that the interface allows to defer. Gets, scans, hashes and writes
// finish only when the test says so, in any order.
class DeferringStore final : public kv::Store {
 public:
  // Number of operations that wait to be finished; index 0 is the oldest.
  std::size_t pending() const { return pending_.size(); }
  // Finishes one of them.
  void finish(std::size_t index);

  void get(std::string_view key, GetDone done) override;
  void scan(const kv::Scan& scan, ScanDone done) override;
  Position pin() override { return memory_.pin(); }
  void unpin(Position at) override { memory_.unpin(at); }
  void release_up_to(Position at, std::string_view bound, bool reverse) override {
    memory_.release_up_to(at, bound, reverse);
  }
  void apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) override;
  void visit_replies(ReplyVisitor visitor) const override { memory_.visit_replies(visitor); }
  std::uint64_t epoch() const override { return memory_.epoch(); }
  const MembersAt& members() const override { return memory_.members(); }
  const kv::Coordination& coordination() const override { return memory_.coordination(); }
  void keep_history(std::size_t bytes_max) override { memory_.keep_history(bytes_max); }
  kv::EventPage events(const kv::EventQuery& query) const override { return memory_.events(query); }
  void freeze() override { frozen_ = memory_.applied(); }
  void write_frozen() override;
  void set_durable_listener(DurableListener listener) override;
  void hash(HashDone done) override;
  Position applied() const override { return memory_.applied(); }
  Position durable() const override { return durable_; }
  std::uint64_t keys() const override { return memory_.keys(); }
  std::uint64_t bytes() const override { return memory_.bytes(); }
  std::optional<std::size_t> find_value_size(std::string_view key) const override {
    return memory_.find_value_size(key);
  }

 private:
  kv::MemoryStore memory_;
  std::deque<std::function<void()>> pending_;
  Position frozen_ = 0;
  Position asked_ = 0;  // the last frozen position when write_frozen() was called
  Position durable_ = 0;
  DurableListener listener_;
};

}  // namespace rkv::contract
