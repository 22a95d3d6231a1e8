#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/function_ref.h"
#include "base/ids.h"
#include "base/member_list.h"
#include "kv/changes.h"
#include "kv/coordination.h"
#include "kv/entry.h"
#include "kv/event.h"
#include "kv/scan.h"
#include "kv/state_hash.h"

namespace rkv::kv {

// Holds the state: keys, entries, leases, the session table's epoch, the replies kept for retries,
// and the position of the last write. Changes are visible to reads at once, and durable later. Used
// from one thread, which also runs the callbacks. A callback may run before the call returns or in
// a later turn; callers must handle both. Callbacks that have not run when the store is destroyed
// are dropped.
class Store {
 public:
  virtual ~Store() = default;

  // `entry` is null if there is no such key; it is valid during the callback only.
  using GetDone = std::function<void(const Entry* entry)>;
  // Reads a key as it is after every earlier apply(), and before every later one.
  virtual void get(std::string_view key, GetDone done) = 0;

  // The same for a caller that does not need the value, which may then be empty.
  virtual void get_head(std::string_view key, GetDone done) { get(key, std::move(done)); }
  // The bytes of a key's value; nothing if there is no such key.
  virtual std::optional<std::size_t> find_value_size(std::string_view key) const = 0;
  std::size_t value_size(std::string_view key) const { return find_value_size(key).value_or(0); }

  // Reads a page of a range: of the present state, as get() does, or of a state that pin() has
  // kept. Takes at most about as long as Scan::entries_max calls of get().
  using ScanDone = std::function<void(ScanPage&& page)>;
  virtual void scan(const Scan& scan, ScanDone done) = 0;
  // Keeps the state at applied(), which is returned, for later scans. It is kept until unpin() has
  // been called as often for this position. A store may drop pins if there is no more room for what
  // they keep. Scans of those positions then return ScanPage::gone, and unpin() does nothing. Pins
  // are not durable.
  virtual Position pin() = 0;
  virtual void unpin(Position at) = 0;
  // The keys below (or, with `reverse`, from) this bound will not be scanned any more at that
  // position, so less must be kept for it. A scan of them there may return ScanPage::gone.
  virtual void release_up_to(Position at, std::string_view bound, bool reverse) = 0;
  // Whether pinned states need much memory, or keep scans waiting, until the next write() makes
  // room for them on disk. The caller should then begin a write soon.
  virtual bool wants_write() const { return false; }
  // Which further writes the store's disk has room for. Cheap. The caller should take no others,
  // but may still apply them: they become durable when there is room.
  enum class Room { kForAll, kForDeletes, kNone };
  virtual Room room() const { return Room::kForAll; }

  // Applies the changes of one position, which must be the last one plus 1. All of them become
  // durable together with the position, or none.
  virtual void apply(Position position, std::vector<Change> changes, OtherChanges others) = 0;

  // Visits the replies that are kept at applied(), in the order of their ids. Only for the start:
  // it reads all replies, and later the SessionTable answers for them.
  using ReplyVisitor = FunctionRef<void(const ReplyId& id, const Reply& reply)>;
  virtual void visit_replies(ReplyVisitor visitor) const = 0;
  // The session table's epoch at applied(); 0 at first.
  virtual std::uint64_t epoch() const = 0;
  // The newest member list at applied(). Slot 0: the members never changed.
  virtual const MembersAt& members() const = 0;

  // The leases and the marks at applied(), and how much history there is.
  virtual const Coordination& coordination() const = 0;
  // From now on, keeps the latest changes in this much memory, for events() and Scan::as_of. Then
  // the changes of each position must be in the order of their keys. The history is not durable.
  virtual void keep_history(std::size_t bytes_max) = 0;
  // The changes from a position on, which is not 0. Takes at most about as long as a scan.
  virtual EventPage events(const EventQuery& query) const = 0;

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
  // This takes as long as reading the whole state. Simultaneous calls share the work.
  using HashDone = std::function<void(const StateHash& hash)>;
  virtual void hash(HashDone done) = 0;

  // The last position applied, and the last one that would survive a crash now.
  virtual Position applied() const = 0;
  virtual Position durable() const = 0;
  // How many keys there are, and the bytes of all keys and values.
  virtual std::uint64_t keys() const = 0;
  virtual std::uint64_t bytes() const = 0;
};

}  // namespace rkv::kv
