#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kv/history.h"
#include "kv/store.h"

namespace rkv::kv {

// A store in memory: everything is durable as soon as it is written, and lost with the object.
// Every callback runs before the call returns. For tests and simulation.
class MemoryStore : public Store {
 public:
  using ReplyTable = std::map<ReplyId, Reply>;
  // Applies changes to a table of replies. Tests use it too.
  static void change(ReplyTable& table, const std::vector<ReplyChange>& changes);

  MemoryStore() = default;
  // Copies the other store without its listener, its pins and its history.
  MemoryStore(const MemoryStore& other);
  MemoryStore& operator=(const MemoryStore&) = delete;

  void get(std::string_view key, GetDone done) override;
  std::optional<std::size_t> find_value_size(std::string_view key) const override;
  void scan(const Scan& scan, ScanDone done) override;
  Position pin() override;
  void unpin(Position at) override { history_.unpin(at); }
  void release_up_to(Position at, std::string_view bound, bool reverse) override {
    history_.release_up_to(at, bound, reverse);
  }
  void apply(Position position, std::vector<Change> changes, OtherChanges others) override;
  void visit_replies(ReplyVisitor visitor) const override;
  std::uint64_t epoch() const override { return epoch_; }
  const MembersAt& members() const override { return members_; }
  const Coordination& coordination() const override { return coordination_; }
  void keep_history(std::size_t bytes_max) override { coordination_.keep_history(bytes_max); }
  EventPage events(const EventQuery& query) const override;
  void freeze() override { frozen_ = applied_; }
  void write_frozen() override;
  void set_durable_listener(DurableListener listener) override;
  void hash(HashDone done) override;
  Position applied() const override { return applied_; }
  Position durable() const override { return durable_; }
  std::uint64_t keys() const override { return table_.size(); }
  std::uint64_t bytes() const override { return bytes_; }

 private:
  EntryMap table_;
  std::uint64_t bytes_ = 0;
  History history_;
  Coordination coordination_{0, {}, {}};
  ReplyTable replies_;
  std::uint64_t epoch_ = 0;
  MembersAt members_;
  Position applied_ = 0;
  Position frozen_ = 0;
  Position durable_ = 0;
  DurableListener listener_;
};

}  // namespace rkv::kv
