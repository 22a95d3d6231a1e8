#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client.h"
#include "client/recipes/lease_holder.h"

namespace rkv::client {

// A place in the queue of a lock, and then the lock. For one thread.
//
// The servers know nothing of locks. Each waiter creates the key NAME/<its lease in hexadecimal> on
// its lease. The one that was created first holds the lock, and each other one watches the key just
// before its own. So waiters are served in order, and one release wakes one. To release the lock or
// to leave the queue, revoke the lease. etcd's clients have the same layout. lock_value.h adds a
// value.
class Lock {
 public:
  // kInvalid or kOverLimit, with a reason, unless a lock may have this name.
  static Status check_name(std::string_view name);

  // `holder` must outlive the object, and serves no other lock.
  Lock(std::string_view name, LeaseHolder& holder, const CallOptions& options = {});

  // Joins the queue at the first call, and waits up to `wait`. True: the lock is held, for as long
  // as the holder's state says. kNotFound: the place is lost, because the lease has ended or the
  // key was removed. After any other failure the call may be repeated.
  Result<bool> acquire(Client& client, Duration wait);
  // Whether a failure of acquire() comes from an outage of the cluster.
  static bool is_passing(const Status& status) { return is_of_outage(status); }

  const std::string& key() const { return key_; }
  // The revision that created key(). Each holder has a higher one than all before it.
  Position fence() const { return created_; }

 private:
  Status join_queue(Client& client);
  // Finds the waiter before this one.
  Status look(Client& client);
  Result<bool> is_waiter(Client& client, const RangeEntry& found) const;
  // True: that one may be gone.
  Result<bool> await_release(Client& client, Duration wait);

  const std::string prefix_;
  const std::string key_;
  LeaseHolder& holder_;
  CallOptions options_;
  Position created_ = 0;
  bool is_held_ = false;
  std::optional<EventQuery> before_;  // the removal that it waits for; nothing: it must look
};

}  // namespace rkv::client
