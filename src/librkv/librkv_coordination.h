#pragma once

// Watchers, leases, locks and elections of librkv. They need replication paxos;
// docs/coordination.txt has recipes. Each object makes its calls with a Client, which must outlive
// it. So the two are for one thread at a time. As with a Client, only a constructor may throw,
// std::bad_alloc.
//
// cancel() is the exception: any thread and any signal handler may call it while the object exists.
// It is async-signal-safe, and does not wait. The object's wait then ends with kCanceled, also if
// no server answers. If the object does not wait, or its wait has just succeeded, its next wait
// ends so. Several calls of cancel() before that count as one, and later waits are as usual.

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "librkv.h"

namespace librkv {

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

struct LeaderResult : Result {
  // What the holder of the lock has set. Nothing: there is no holder, or it has set no value.
  std::optional<std::string> value;
  std::uint64_t fence = 0;   // with a value: Lock::fence() of that holder
  bool has_changed = false;  // value or fence differ from the last ok() result, or there was none
};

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

  // Waits up to `wait` for changes; there may be none. The first answer of a server fixes where the
  // watch begins. After a failure, also kCanceled, the next call goes on at the same place, so
  // nothing is missed. Two codes are final: kRevisionGone, only without `initial`, and kInternal
  // after a lack of memory.
  WatchResult next(std::chrono::milliseconds wait);
  void cancel() noexcept;  // ends next(); see the top of this file

 private:
  class State;
  Client& client_;
  std::unique_ptr<State> state_;
};

// A lease that a thread of the library renews. Put keys on it with WriteOptions::lease. They are
// removed when the object is destroyed, or a time to live after the program has died.
//
// A granted lease costs a thread, 3 descriptors, one of them a connection, and about 300 kB. So the
// usual limit of 1,024 descriptors allows about 330, and one lease should serve many keys. Leave
// some descriptors free: the renewals need a new one when they turn to another replica, or when
// their connection was closed.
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

  // Gets a new lease, unless the object has one that has not ended. It takes the thread and the
  // descriptors and connects before it returns. kUnavailable: also if it cannot have them.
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
// name. While it waits or is held, it costs what a Lease costs.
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
  // Ends acquire(); see the top of this file. That call then takes up to a second to leave the
  // queue. If the cluster does not answer by then, the library goes on trying while the object
  // exists. The destructor does not wait for that: the place then ends with its time to live. A
  // lock that is held stays held.
  void cancel() noexcept;
  Result release();

  // Sets or replaces the value that a LeaderWatcher shows, such as the holder's address. The value
  // ends with the lock, so set it after each acquire(). kConditionFailed: this object does not hold
  // the lock. It needs TCP, and a name of at most 974 bytes.
  Result set_value(std::string_view value);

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

// Tells who leads: it reads and follows the value of a Lock. It never shows the value of a waiter,
// of a former holder, or of a key that a restore or a load has brought back. A holder that has died
// is shown until its time to live is over. docs/examples/election.cc has both sides.
//
//   librkv::LeaderWatcher watcher(client, "scheduler/leader");
//   const std::optional<std::string> address = watcher.next({}).value;
class LeaderWatcher {
 public:
  LeaderWatcher(Client& client, std::string_view name);
  ~LeaderWatcher();
  LeaderWatcher(const LeaderWatcher&) = delete;
  LeaderWatcher& operator=(const LeaderWatcher&) = delete;

  // Waits up to `wait` for a change, and returns the present leader. The first ok() result does not
  // wait. Each is a linearizable read, so it may pass over a leader that has come and gone. No
  // failure is final, and the watcher goes on after a restore.
  LeaderResult next(std::chrono::milliseconds wait);
  void cancel() noexcept;  // ends next(); see the top of this file

 private:
  class State;
  Client& client_;
  std::unique_ptr<State> state_;
};

}  // namespace librkv
