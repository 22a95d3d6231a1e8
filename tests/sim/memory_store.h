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

#include "sim/memory_folder.h"
#include "store/cache/cached_store.h"
#include "store/files/count_files.h"
#include "store/files/history_files.h"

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
  sim::MemoryFolder history;
  sim::MemoryFolder counts;
  std::uint64_t history_bytes_max = 0;  // of the next start; 0: saves write no history
  std::uint64_t clock_s = 0;
  ClockJumps jumps;
};

// The product's cache, journal and files on a disk that is in memory. For tests and simulation. By
// default it evicts nothing, a write is durable at once, and every callback runs before the call
// returns.
class MemoryStore : public CachedStore {
 public:
  using ReplyTable = std::map<ReplyId, Reply>;
  // Applies changes to a table of replies. Tests use it too.
  static void change(ReplyTable& table, const std::vector<ReplyChange>& changes);

  MemoryStore() : MemoryStore(std::make_shared<SavedState>(), {}) {}
  // If it evicts, it begins with an empty cache, and later() must defer its tasks.
  MemoryStore(const std::shared_ptr<SavedState>& disk, const Memory& memory);

  void apply(Position position, std::vector<Change> changes, OtherChanges others) override;
  void visit_replies(ReplyVisitor visitor) const override;
  void freeze() override;
  void write_frozen() override { finish_write(frozen_); }
  // It works within the call, if it can, and not in the background.
  Result<bool> purge(const Purge& purge) override;
  // Of the state at applied().
  void hash(HashDone done, CallerProbe caller = {}) override;

 protected:
  // Runs a read of the disk, and later again its answer.
  virtual void later(std::function<void()> task) { std::exchange(task, nullptr)(); }
  Position frozen() const { return frozen_; }
  // The steps of a write up to a position that was frozen: the files beside the state, the state,
  // and the announcement. Each one takes those before it, if they are missing.
  void write_files(Position position);
  void write_to_disk(Position position);
  void finish_write(Position position);

 private:
  struct Unwritten {
    Position position = 0;
    OtherChanges others;
    RecordSlices records = {};
    CountChanges counts = {};
  };
  static Content content_of(const SavedState& disk, const Memory& memory);
  static void write_changes(const Unwritten& changes, SavedState& disk);
  std::optional<Entry> saved_entry(std::string_view key) const;

  void read_entry(const std::string& key,
                  std::function<void(const std::optional<Entry>&)> done) override;
  void read_page(PageRequest request, std::function<void(std::optional<ScanPage>)> done) override;
  void read_history(const EventQuery& query, Position last,
                    std::function<void(std::optional<EventPage>)> done) override;
  void read_saved_times(const TimeQuery& query, std::function<void(TimeSpans)> done) override;
  Position open_history(bool is_wanted, HistoryClock::Saved& saved) override;
  std::uint64_t history_room() const override { return history_.room(); }
  void expire_history(Position last) override { history_.expire(last); }
  void save_jumps(const ClockJumps& jumps, const std::string& /*warning*/) override {
    disk_->jumps = jumps;
  }
  std::uint64_t steady_s() const override { return clock_s(); }
  std::uint64_t clock_s() const override { return disk_->clock_s; }
  void drop_kept_state(Position at) override { kept_.erase(at); }

  const std::shared_ptr<SavedState> disk_;
  ReplyTable replies_;
  std::deque<Unwritten> unwritten_;
  std::map<Position, EntryMap> kept_;  // for pins
  Position frozen_ = durable();
  Position in_files_ = durable();
  storage::HistoryFiles history_;
  storage::CountFiles count_files_{disk_->counts};
};

}  // namespace rkv::kv
