#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "model/cluster/member_list.h"
#include "model/kv/revision_times.h"
#include "store/cache/cache.h"
#include "store/cache/disk_page.h"
#include "store/cache/key_counts.h"
#include "store/cache/key_gaps.h"
#include "store/cache/store.h"
#include "store/cache/summary.h"
#include "store/history/history_clock.h"
#include "store/history/journal.h"
#include "store/history/past_entries.h"

namespace rkv::kv {

// The part of a store that is in memory, and all that it decides: the cache, the journal, the
// counts, the gaps, the leases and the pins. A derived class adds the disk, which has the whole
// state as of the last save. In the product that is storage::RocksStore; the simulator has its own.
class CachedStore : public Store {
 public:
  // What a start has read from the disk.
  struct Content {
    explicit Content(std::uint64_t table_seed = 0) : table(table_seed) {}
    Table table;
    bool is_complete = true;  // the table has every key
    Summary summary;
    std::uint64_t epoch = 0;
    MembersAt members;
    LeaseTable leases;
    StateMarks marks;
  };
  struct Memory {
    std::size_t bytes_max = SIZE_MAX;  // for entries and leases
    // If false, the table must be complete, and has no room for keys at that limit.
    bool evicts = false;
    bool keeps_compacted = true;  // see Coordination::floor()
    Duration history_age = {};    // after it, a change leaves the history; 0: never
  };

  CachedStore(const CachedStore&) = delete;
  CachedStore& operator=(const CachedStore&) = delete;

  Found find(std::string_view key) const override { return cache_.find(key); }
  bool knows_all_keys() const override { return cache_.is_complete(); }
  bool is_searched(std::string_view key) const override { return cache_.is_in_held_range(key); }
  void load(Wanted wanted, std::move_only_function<void()> done) override;
  void scan(const Scan& scan, ScanDone done) override;
  PageLane lane_of(const Scan& scan) const override;
  Position pin() override;
  void unpin(Position at) override;
  MemoryUse memory_use() const override;
  std::uint64_t epoch() const override { return epoch_; }
  const MembersAt& members() const override { return members_; }
  const Coordination& coordination() const override { return coordination_; }
  void keep_history(std::size_t bytes_max) override;
  void note_time(Position learned, bool is_current) override;
  bool wants_write() const override;
  void warm_up() override;
  EventPage events(const EventQuery& query) const override;
  void read_events(const EventQuery& query, EventsDone done) override;
  void find_times(const TimeQuery& query, TimesDone done) override;
  void set_durable_listener(DurableListener listener) override { listener_ = std::move(listener); }
  Position applied() const override { return summary_.position; }
  Position durable() const override { return durable_; }
  std::uint64_t keys() const override { return summary_.keys; }
  std::uint64_t bytes() const override { return summary_.key_bytes + summary_.value_bytes; }

 protected:
  CachedStore(Content content, const Memory& memory);

  // Applies a position, which may be any one above applied(). The replies are left to the caller.
  void apply_in_memory(Position position, const std::vector<Change>& changes,
                       const OtherChanges& others);
  // A save writes the records since the last call, and the summary that they lead to.
  RecordSlices take_records() { return journal_.take(); }
  TimeSpans take_times(Position last) { return clock_.times().take(last); }
  CountChanges take_counts() { return counts_.take_changes(); }
  // The counts that a save has written for applied(), if any.
  void adopt_counts(const StretchTallies& saved) { counts_.adopt(saved); }
  bool evicts() const { return memory_.evicts; }
  const Summary& summary() const { return summary_; }
  // A save that goes beyond a pinned position must keep the state there, if it has room for that.
  bool is_pinned(Position at) const { return pins_.contains(at); }
  // A save has ended. `history_from`: see Journal::saved().
  void become_durable(Position position, Position history_from);
  // The history on disk has lost its beginning. `purged`: the position of its latest purge, or 0.
  void cut_history(Position history_from, Position purged);

 private:
  // ---- The disk. Each `done` runs on this thread, or not at all after a failure. ----

  // `done` must run in a later turn.
  virtual void read_entry(const std::string& key,
                          std::function<void(const std::optional<Entry>&)> done) = 0;
  // By kv::read_page(): from the state that is kept for PageRequest::listed(), or else from the
  // latest one.
  virtual void read_page(PageRequest request,
                         std::function<void(std::optional<ScanPage>)> done) = 0;
  // By kv::read_events().
  virtual void read_history(const EventQuery& query, Position last,
                            std::function<void(std::optional<EventPage>)> done) = 0;
  // By a TimeFinder. No spans if the history lacks them.
  virtual void read_saved_times(const TimeQuery& query, std::function<void(TimeSpans)> done) = 0;
  // Returns the first position of the history on disk; 0 if saves will write none. Sets
  // `saved` as far as it is known.
  virtual Position open_history(bool is_wanted, HistoryClock::Saved& saved) = 0;
  // The bytes that those files may have now.
  virtual std::uint64_t history_room() const = 0;
  // The files need not keep the records up to this position.
  virtual void expire_history(Position last) = 0;
  // Saves the jumps for the next start, in the background. Logs `warning` unless it is empty.
  virtual void save_jumps(const ClockJumps& jumps, const std::string& warning) = 0;
  // The two parts of a HistoryClock::Reading.
  virtual std::uint64_t clock_s() const = 0;
  virtual std::uint64_t steady_s() const = 0;
  virtual void drop_kept_state(Position at) = 0;
  // A key goes from one lease to another; 0 is none.
  virtual void note_lease(std::string_view /*key*/, LeaseId /*from*/, LeaseId /*to*/) {}

  struct WaitingPage {
    Scan scan;
    ScanDone done;
  };
  struct Lane {
    std::deque<WaitingPage> pages;  // their callers limit them
    std::size_t under_way = 0;
  };
  void note(const Change& change, const EntryInRange* before);
  std::size_t table_bytes_max() const;
  void evict() { cache_.evict(table_bytes_max()); }
  Position wanted_by(const Scan& scan) const;
  bool is_kept(const Scan& scan) const;
  std::optional<ScanPage> page_in_memory(const Scan& scan) const;
  std::optional<ScanPage> present_page(const Scan& scan) const;
  std::optional<CountPlan> plan_of(const Scan& scan) const;
  bool is_far_behind(Position wanted) const;
  PageRequest request_for(const Scan& scan);
  void read_from_disk(WaitingPage waiting);
  void begin_pages(Lane& lane);
  void end_page(WaitingPage& waiting, ScanPage page) const;
  void note_gaps(const std::vector<Range>& gaps, Position at);
  void note_search(const Scan& scan, const ScanPage& page);
  void end_search();
  void split_in_memory(std::size_t splits_max);
  void split_stretches();
  void end_split(const Scan& scan, const ScanPage& page);
  bool keys_fit(std::size_t eighths) const;
  void fill_cache();
  void fill_from(const Scan& scan);

  const Memory memory_;
  Summary summary_;
  Position durable_;
  std::uint64_t epoch_;
  MembersAt members_;
  LeaseTable leases_;
  StateMarks marks_;
  Journal journal_;
  const Coordination coordination_{leases_, marks_, journal_, memory_.keeps_compacted};
  HistoryClock clock_;
  PastListings past_;
  // Reads of events that wait for the next save; their callers limit them.
  std::vector<std::pair<EventQuery, EventsDone>> unsaved_events_;
  Cache cache_;
  KeyCounts counts_{{summary_.keys, summary_.key_bytes + summary_.value_bytes}};
  KeyGaps gaps_;
  std::map<Position, std::size_t> pins_;  // with their counts
  std::array<Lane, kPageLanes> lanes_;    // for the disk
  bool may_fill_ = false;
  bool is_fill_under_way_ = false;
  bool is_split_under_way_ = false;
  DurableListener listener_;
};

}  // namespace rkv::kv
