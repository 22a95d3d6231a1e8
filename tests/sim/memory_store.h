#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/cached_store.h"

namespace rkv::kv {

using EntryMap = std::map<std::string, Entry, std::less<>>;

// What a MemoryStore has saved: its disk.
struct SavedState {
  Position position = 0;
  EntryMap entries;
  std::map<ReplyId, Reply> replies;
  std::map<LeaseId, Lease> leases;
  StateMarks marks;
  std::uint64_t epoch = 0;
  MembersAt members;
  // The records from `history_from` on. With a limit of 0 slices, saves write none.
  RecordSlices history;
  Position history_from = 1;
  std::size_t history_slices_max = 0;
};

// The product's cache and journal on a disk that is in memory. For tests and simulation. By default
// it evicts nothing, a write is durable at once, and every callback runs before the call returns.
class MemoryStore : public CachedStore {
 public:
  using ReplyTable = std::map<ReplyId, Reply>;
  // Applies changes to a table of replies. Tests use it too.
  static void change(ReplyTable& table, const std::vector<ReplyChange>& changes);

  MemoryStore() : MemoryStore(std::make_shared<SavedState>(), {}) {}
  // If it evicts, it begins with an empty cache, and later() must defer its tasks.
  MemoryStore(const std::shared_ptr<SavedState>& disk, const Memory& memory)
      : CachedStore(content_of(*disk, memory), memory), disk_(disk), replies_(disk->replies) {}

  void apply(Position position, std::vector<Change> changes, OtherChanges others) override;
  void visit_replies(ReplyVisitor visitor) const override;
  void freeze() override;
  void write_frozen() override { finish_write(frozen_); }
  // Of the state at applied().
  void hash(HashDone done, CallerProbe caller = {}) override;

 protected:
  // Runs a read of the disk, and later again its answer.
  virtual void later(std::function<void()> task) { std::exchange(task, nullptr)(); }
  Position frozen() const { return frozen_; }
  // Writes the changes up to a position that was frozen. The second function announces that too.
  void write_to_disk(Position position);
  void finish_write(Position position);

 private:
  struct Unwritten {
    Position position = 0;
    OtherChanges others;
    RecordSlices records = {};
  };
  static Content content_of(const SavedState& disk, const Memory& memory);
  static void write_changes(const Unwritten& changes, SavedState& disk);
  Position history_on_disk() const { return has_history_ ? disk_->history_from : 0; }
  bool read_saved_history(Position from, FunctionRef<bool(std::string_view)> visit) const;

  void read_entry(const std::string& key,
                  std::function<void(const std::optional<Entry>&)> done) override;
  void read_page(PageRequest request, std::function<void(std::optional<ScanPage>)> done) override;
  void read_history(const EventQuery& query, Position last,
                    std::function<void(std::optional<EventPage>)> done) override;
  Position open_history(bool is_wanted) override;
  void drop_kept_state(Position at) override { kept_.erase(at); }

  const std::shared_ptr<SavedState> disk_;
  ReplyTable replies_;
  std::deque<Unwritten> unwritten_;
  std::map<Position, EntryMap> kept_;  // for pins
  Position frozen_ = durable();
  bool has_history_ = false;
};

}  // namespace rkv::kv
