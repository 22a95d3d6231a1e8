#pragma once

#include <condition_variable>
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

// Whether a failure comes from an outage of the cluster, so that a later try may work.
bool is_of_outage(const Status& status);

// Renews a lease until it is destroyed or the lease has ended. Only give_up() revokes the lease.
// Any thread may use it.
//
// It has a thread, an event loop with two descriptors, and a connection to the target of its
// client. It takes all of them before it reports success.
class LeaseHolder {
 public:
  // Grants a lease with `client`, and begins to renew it. If it cannot begin, it tries to revoke
  // the lease.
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
  // The cluster that has answered grant() or take_over(). All 0: not known, as over UDP.
  const ClusterId& granted_by() const { return granted_by_; }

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

  // Ends the renewals. The thread revokes the lease, and tries that until the object is destroyed.
  // True: it has finished within `wait`.
  bool give_up(Duration wait);

 private:
  // `first`: of the grant, or of the first renewal.
  LeaseHolder(LeaseId id, Duration ttl, TimePoint sent, const Outcome& first);
  static Result<std::unique_ptr<LeaseHolder>> start(Client& client, LeaseId id, Duration ttl,
                                                    TimePoint sent, const Outcome& first,
                                                    Duration timeout);
  Status connect(Client& client, TimePoint sent, Duration timeout);
  void run();
  void close_client();
  void renew_at(TimePoint when);
  void renewed(TimePoint sent, const RenewOutcome& outcome);
  // Ends the lease if another cluster has answered. `is_current`: the answer is linearizable.
  bool notices_other_cluster(const Outcome& outcome, bool is_current);
  void watch_key(Position from);
  void read_key();
  void revoke();
  void end(Status why);

  const LeaseId id_;
  const Duration ttl_;
  const ClusterId granted_by_;
  mutable std::mutex mutex_;
  State state_;                // guarded by mutex_
  bool has_given_up_ = false;  // the same; true when the revoke is over
  std::condition_variable given_up_;
  // The rest belongs to the thread, once that runs.
  net::EventLoop loop_;
  std::optional<AsyncClient> client_;
  ClusterId cluster_;         // of the lease; all 0: not known yet
  Position renewed_at_;       // the revision of its last renewal
  bool is_stopping_ = false;  // the lease is not renewed any more
  bool is_revoking_ = false;
  bool is_closing_ = false;  // the client is being destroyed
  std::string key_;
  Position created_ = 0;
  std::thread thread_;
};

}  // namespace rkv::client
