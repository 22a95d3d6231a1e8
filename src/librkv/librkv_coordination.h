#pragma once

// Watchers, leases and locks of librkv. They need replication paxos; docs/coordination.txt has
// recipes. Each object makes its calls with a Client, which must outlive it. So the two are for one
// thread at a time. As with a Client, only a constructor may throw, std::bad_alloc.

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "librkv.h"

namespace librkv {
inline namespace v2 {

// A change of a key.
struct Event {
  std::uint64_t revision = 0;
  std::string key;
  std::optional<Entry> entry;     // nothing: the key was removed
  std::optional<Entry> previous;  // if it was wanted and the key existed
  Spare spare{};
};

struct WatchOptions {
  std::uint64_t from_revision = 0;  // the first one that is wanted; 0: the next change
  // Begin with an event for each present key. If the history is ever gone, list again and report
  // the differences. Not with from_revision.
  bool initial = false;
  bool wants_previous = false;  // the events of a listing have no previous entries
  Spare spare{};
};

// `revision`: all changes up to it have been returned.
struct WatchResult : Result {
  std::vector<Event> events;  // of whole revisions, in their order
  bool is_listing = false;    // they come from a listing, in the order of their keys
};

}  // namespace v2

// Follows the changes of a key or a range: each one once, in order, and those of a transaction
// together. It goes on at another replica if its own fails.
//
//   librkv::Watcher watcher(client, librkv::Range::of_prefix("service/"));
//   for (const librkv::Event& event : watcher.next(std::chrono::seconds(5)).events) ...
class Watcher {
 public:
  Watcher(Client& client, const Range& range, const WatchOptions& options = {});
  Watcher(Client& client, std::string_view key, const WatchOptions& options = {});
  ~Watcher();
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  // Waits up to `wait` for changes; there may be none. The first call fixes where the watch begins.
  // After a failure the next call goes on at the same place, so nothing is missed. Two codes are
  // final: kRevisionGone, only without `initial`, and kInternal after a lack of memory.
  WatchResult next(std::chrono::milliseconds wait);

 private:
  class State;
  Client& client_;
  std::unique_ptr<State> state_;
};

// A lease that a thread of the library renews. Put keys on it with WriteOptions::lease. They are
// removed when the object is destroyed, or a time to live after the program has died.
//
// A child of fork() neither renews nor revokes the lease of its parent. There the object has none.
class Lease {
 public:
  // `ttl`: from a second to ten years. Nothing is granted yet.
  Lease(Client& client, std::chrono::milliseconds ttl);
  // Revokes it.
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  // Gets a new lease, unless the object has one that has not ended.
  Result grant();
  // Removes its keys. After a failure it is not renewed any more, and ends with its time to live.
  Result revoke();

  std::uint64_t id() const;  // 0: there is none
  // For how long the lease certainly lasts, unless somebody revokes it. 0 may pass: the renewals go
  // on after an outage of the cluster.
  std::chrono::milliseconds safe_for() const;
  // True if there is none, or if it is known to be over.
  bool has_ended() const;

 private:
  friend class Lock;
  class State;
  Client& client_;
  std::unique_ptr<State> state_;
};

// A lock on a lease of its own. Waiters are served in order. It excludes `rkv lock` of the same
// name.
//
// No lock can stop a holder that is paused from going on after its time. So pass fence() to what
// the lock protects, and put is_mine() into each transaction.
class Lock {
 public:
  Lock(Client& client, std::string_view name,
       std::chrono::milliseconds ttl = std::chrono::seconds(10));
  // Releases it.
  ~Lock();
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

  // Waits up to `wait` for the lock. kConditionFailed: another one still holds it. After any
  // failure the object has left the queue.
  Result acquire(std::chrono::milliseconds wait);
  Result release();

  // For how long the lock is certainly held; 0: stop what it protects.
  std::chrono::milliseconds safe_for() const;
  // Higher for each holder of the lock; 0 before acquire().
  std::uint64_t fence() const;
  // Holds in a transaction if this object still has the lock at that moment. May throw
  // std::bad_alloc.
  Compare is_mine() const;

 private:
  class State;
  Lease lease_;
  std::unique_ptr<State> state_;
};

}  // namespace librkv
