#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/caller_probe.h"
#include "base/ids.h"
#include "base/status.h"
#include "model/cluster/member_list.h"
#include "model/kv/changes.h"
#include "model/kv/entry.h"
#include "model/kv/event.h"
#include "model/kv/purge.h"
#include "model/kv/revision_times.h"
#include "model/kv/scan.h"
#include "model/kv/state_hash.h"
#include "store/cache/coordination.h"

namespace rkv::kv {

// What a store has in memory about a key. Valid until the store's next change or load.
struct Found {
  bool is_known = false;                   // if not, only the disk knows whether the key exists
  std::optional<EntryInRange> entry = {};  // nothing: it does not. Its value may be missing

  bool is_whole() const { return is_known && (!entry || entry->missing_bytes == 0); }
};

// The memory of a store for entries and leases.
struct MemoryUse {
  std::size_t bytes = 0;
  std::size_t bytes_max = 0;
  std::uint64_t keys = 0;   // that it has in memory, perhaps without their values
  std::uint64_t reads = 0;  // of single keys from disk, since the start
  // If not, the caller should refuse writes that add keys, or leases and their keys.
  bool has_room_for_keys = true;
  bool has_room_for_leases = true;
};

// Holds the state: keys, entries, leases, the session table's epoch, the replies kept for retries,
// and the position of the last write. Changes are visible to reads at once, and durable later. Used
// from one thread, which also runs the callbacks. A callback may run before the call returns or in
// a later turn; callers must handle both. Callbacks that have not run when the store is destroyed
// are dropped.
class Store {
 public:
  virtual ~Store() = default;

  // Answers from memory, at applied().
  virtual Found find(std::string_view key) const = 0;
  // If true, every find() has Found::is_known.
  virtual bool knows_all_keys() const { return false; }
  // Whether a Scan::is_for_write keeps this key in memory until the next apply(), if it exists.
  virtual bool is_searched(std::string_view key) const = 0;
  // Brings keys into memory. While `done` runs, find() knows all of them. It also has the values of
  // the first `values` keys, as far as these have `bytes_max` together.
  static constexpr std::size_t kLoadedBytesMax = std::size_t{32} << 20;
  struct Wanted {
    std::vector<std::string> keys;
    std::size_t values = 0;
    bool is_for_write = false;  // it goes before other loads
    CallerProbe caller = {};    // if it leaves, the load may be dropped with its `done`
    std::size_t bytes_max = kLoadedBytesMax;
  };
  virtual void load(Wanted wanted, std::move_only_function<void()> done) = 0;

  // Reads a key as it is when `done` runs. `entry` is null if there is no such key; it is valid
  // during the callback only.
  using GetDone = std::move_only_function<void(const Entry* entry)>;
  void get(std::string_view key, GetDone done, CallerProbe caller = {});
  // The bytes of a key's value, for an estimate of costs; 0 if it is not known.
  std::size_t value_size(std::string_view key) const {
    const Found found = find(key);
    return found.entry ? found.entry->value_size() : 0;
  }

  // Reads a page of a range: of a state that pin() has kept, of one in the history, or of the
  // present one at some moment before `done` runs. The caller must limit the pages under way.
  using ScanDone = std::move_only_function<void(ScanPage&& page)>;
  virtual void scan(const Scan& scan, ScanDone done) = 0;
  virtual PageLane lane_of(const Scan& scan) const = 0;
  // Keeps the state at applied(), which is returned, for later scans. It is kept until unpin() has
  // been called as often for this position. On a nearly full disk it is kept only as long as the
  // history is; scans then return ScanPage::gone. Pins are not durable.
  virtual Position pin() = 0;
  virtual void unpin(Position at) = 0;
  // Whether the caller should begin a write soon, because that makes room on the disk, or
  // because watchers may wait for it.
  virtual bool wants_write() const { return false; }
  virtual MemoryUse memory_use() const = 0;
  // Which further writes the store's disk has room for. Cheap. The caller should take no others,
  // but may still apply them: they become durable when there is room.
  enum class Room { kForAll, kForDeletes, kNone };
  virtual Room room() const { return Room::kForAll; }

  // Applies the changes of one position, which must be the last one plus 1. All of them become
  // durable together with the position, or none. find() must know each key that exists. The history
  // in memory has a replaced value only if find() had that too.
  virtual void apply(Position position, std::vector<Change> changes, OtherChanges others) = 0;

  // Visits the replies that are kept at applied(), in the order of their ids. Only for the start:
  // it reads all replies, and later the SessionTable answers for them.
  using ReplyVisitor = absl::FunctionRef<void(const ReplyId& id, const Reply& reply)>;
  virtual void visit_replies(ReplyVisitor visitor) const = 0;
  // The session table's epoch at applied(); 0 at first.
  virtual std::uint64_t epoch() const = 0;
  // The newest member list at applied(). Slot 0: the members never changed.
  virtual const MembersAt& members() const = 0;

  // The leases and the marks at applied(), and how much history there is.
  virtual const Coordination& coordination() const = 0;
  // From now on, keeps the latest changes in this much memory, for events() and Scan::as_of. It may
  // keep earlier ones on disk. Then the changes of each position must be in the order of their
  // keys. Call it once, before the loop runs: it blocks on the disk.
  virtual void keep_history(std::size_t bytes_max) = 0;
  // For the times in the history, and for its age: see HistoryClock. The store reads the clock.
  virtual void note_time(Position /*learned*/, bool /*is_current*/) {}
  // For how long the history on disk has had a position of Coordination::oldest(), at least.
  virtual Duration history_age(Position /*oldest*/) const { return {}; }
  // From now on it may fill its cache and build its counts in the background. That slows other
  // reads of the disk.
  virtual void warm_up() {}

  // The changes from a position on, which is not 0. Takes at most about as long as a scan. If it
  // returns EventPage::is_on_disk, read_events() must follow in the same turn.
  virtual EventPage events(const EventQuery& query) const = 0;
  using EventsDone = std::function<void(EventPage&& page)>;
  virtual void read_events(const EventQuery& query, EventsDone done) = 0;
  // When revisions were written. TimePage::oldest is not set. The caller must limit the calls.
  using TimesDone = std::function<void(TimePage&& page)>;
  virtual void find_times(const TimeQuery& query, TimesDone done) = 0;
  // Returns whether a purge is done. If not, the store does it in the background, once its position
  // is durable. A failure ends that work, and is returned once.
  virtual Result<bool> purge(const Purge& purge) = 0;

  // Starts to make everything applied so far durable. Changes that come while an earlier write is
  // in progress are gathered into the next one. Does nothing if nothing is new.
  void write() {
    freeze();
    write_frozen();
  }
  // The same in two steps. freeze() selects everything applied so far for the next write.
  // write_frozen() starts to make that durable, but not the changes that were applied in between.
  virtual void freeze() = 0;
  virtual void write_frozen() = 0;
  // Called each time durable() has grown. One listener; set it before the first write().
  using DurableListener = std::function<void(Position durable)>;
  virtual void set_durable_listener(DurableListener listener) = 0;

  // Hashes the state at a position between durable() at the call and applied() at the callback.
  // This takes as long as reading the whole state. Simultaneous calls share the work. A long hash
  // is dropped with its `done` when all its callers have left.
  using HashDone = std::function<void(const StateHash& hash)>;
  virtual void hash(HashDone done, CallerProbe caller = {}) = 0;

  // The last position applied, and the last one that would survive a crash now.
  virtual Position applied() const = 0;
  virtual Position durable() const = 0;
  // How many keys there are, and the bytes of all keys and values.
  virtual std::uint64_t keys() const = 0;
  virtual std::uint64_t bytes() const = 0;

 private:
  void answer(const Found& found, GetDone& done);

  Entry spare_entry_;  // whose memory get() uses again
};

}  // namespace rkv::kv
