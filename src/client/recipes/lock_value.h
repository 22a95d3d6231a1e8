#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client.h"
#include "client/recipes/lease_holder.h"
#include "client/recipes/watcher.h"

// The value of a lock (lock.h), with which its holder tells others who leads.
//
// The key of a waiter stays empty, because released clients know a restored waiter by that. So the
// value is a second key on the same lease: NAME/<lease>@<cluster>, both in hexadecimal.
//
// - It begins with NAME/, so the rights for the lock cover it.
// - It has no further slash and is no lease's name, so Lock counts it as a waiter of no lock.
//   etcd's clients do count it. That delays nobody, as it ends together with the holder's key.
// - Only a holder writes it. So a waiter has none, even if it has died and is first in the queue.
// - It names the cluster, because the restore of a snapshot keeps leases and revisions.
namespace rkv::client {

// Sets the value of the lock that is held with `key` and `fence`, which are those of its Lock.
// False: the lock is lost, and nothing was written.
Result<bool> set_lock_value(Client& client, const LeaseHolder& holder, const std::string& key,
                            Position fence, std::string_view value);

// A holder that has set a value.
struct LockValue {
  std::string value;
  Position fence = 0;

  bool operator==(const LockValue&) const = default;
};

// The value that two entries of one moment show: that of a holder's key, and that of its value's
// key. `lease` is the one in their names. Nothing if either key was restored, loaded or put again.
std::optional<LockValue> lock_value_in(LeaseId lease, const std::optional<Entry>& of_holder,
                                       const std::optional<Entry>& of_value);

struct LockValueOutcome : Outcome {
  std::optional<LockValue> leader;  // nothing: there is no holder, or it has no value
  bool has_changed = false;         // since the last success; true for the first one
};

// Follows the value of a lock, also into another cluster. For one thread.
class LockValueWatcher {
 public:
  explicit LockValueWatcher(std::string_view name) : name_(name) {}

  // Waits up to `wait` until the leader differs from that of the last success. Each success is a
  // linearizable read, so it may pass over a leader that has come and gone.
  LockValueOutcome next(Client& client, Duration wait);

 private:
  // Waits for a change of any key of the lock. A new watch returns at once.
  Outcome await_change(Client& client, Duration wait);
  LockValueOutcome read(Client& client) const;

  const std::string name_;
  std::optional<Watcher> watcher_;  // has begun before the last read
  bool has_reported_ = false;
  std::optional<LockValue> reported_;
};

}  // namespace rkv::client
