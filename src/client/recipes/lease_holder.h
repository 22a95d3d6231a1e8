#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/status.h"
#include "base/time.h"
#include "client/core/async_client.h"
#include "client/core/client.h"
#include "os/net/event_loop.h"

namespace rkv::client {

// Renews a lease on a thread of its own, with connections of its own to the target of its
// client, until it is destroyed or the
// lease has ended. It does not revoke the lease. Any thread may use it.
class LeaseHolder {
 public:
  // Grants a lease with `client`, and begins to renew it.
  static Result<std::unique_ptr<LeaseHolder>> grant(Client& client, Duration ttl,
                                                    const CallOptions& options = {});
  // Renews a lease that exists with `client`, and goes on doing so.
  static Result<std::unique_ptr<LeaseHolder>> take_over(Client& client, LeaseId id,
                                                        const CallOptions& options = {});
  ~LeaseHolder();
  LeaseHolder(const LeaseHolder&) = delete;
  LeaseHolder& operator=(const LeaseHolder&) = delete;

  LeaseId id() const { return id_; }
  Duration ttl() const { return ttl_; }

  struct State {
    // By EventLoop::read_clock(): the lease cannot end by itself before. This moment may pass in an
    // outage of the cluster, and move on afterwards.
    TimePoint safe_until;
    Status ended;    // why it is over for good; success: it is not, as far as is known
    Status failure;  // of the last renewal
  };
  State state() const;
  // Parts of it, which need no memory. 0: it has ended, or may have.
  Duration safe_for() const;
  bool has_ended() const;
  // Another cluster answers. The id may be that of another lease there, so it must not be revoked.
  bool is_of_gone_cluster() const;

  // From now on it also counts as ended when this key is removed, or is taken off the lease.
  // `created`: the key's revision of that name. `since`: a revision at which it was on the lease.
  // Call it once.
  void guard(std::string key, Position created, Position since);

 private:
  // `first`: of the grant, or of the first renewal.
  LeaseHolder(LeaseId id, Duration ttl, TimePoint sent, const Outcome& first);
  static Result<std::unique_ptr<LeaseHolder>> start(Client& client, LeaseId id, Duration ttl,
                                                    TimePoint sent, const Outcome& first);
  void run(const Target& target);
  void renew_at(TimePoint when);
  void renewed(TimePoint sent, const RenewOutcome& outcome);
  // Ends the lease if another cluster has answered. `is_current`: the answer is linearizable.
  bool notices_other_cluster(const Outcome& outcome, bool is_current);
  void watch_key(Position from);
  void read_key();
  void end(Status why);

  const LeaseId id_;
  const Duration ttl_;
  mutable std::mutex mutex_;
  State state_;  // guarded by mutex_
  // The rest belongs to the thread.
  net::EventLoop loop_;
  std::optional<AsyncClient> client_;
  ClusterId cluster_;    // of the lease; all 0: not known yet
  Position renewed_at_;  // the revision of its last renewal
  bool is_stopping_ = false;
  std::string key_;
  Position created_ = 0;
  std::thread thread_;
};

}  // namespace rkv::client
