#pragma once

#include <etcd.pb.h>

#include <cstddef>
#include <functional>
#include <optional>

#include "base/log.h"
#include "base/repeated_lines.h"
#include "client/async_client.h"
#include "etcd/errors.h"
#include "net/event_loop.h"

namespace rkv::etcd {

// The cluster of rkv behind the gateway: the clients that call it, and what is known of it. For the
// loop's thread.
class Backend {
 public:
  static constexpr std::size_t kWatchesMax = 20'000;  // of all streams

  // `on_tried` runs after each attempt to learn the state of the cluster. Its status is kInvalid if
  // the gateway can never work with that cluster, and kDenied if TLS or the access rules shut it
  // out. `loop` and `logger` must outlive the object.
  Backend(net::EventLoop& loop, Logger& logger, const client::Target& target,
          std::function<void(const Status&)> on_tried);
  ~Backend();
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;

  // Whether the cluster has been reached, and has a revision above 0: Kubernetes refuses 0.
  bool is_ready() const { return is_ready_; }
  // The highest revision of any answer.
  Position seen() const;
  void fill(pb::Head& head, Position revision) const;
  // Logs what etcd's texts cannot say.
  Error error_for(const Status& status);
  // Makes a write that changes no key, so that the cluster has a new revision.
  void take_revision();
  // The highest compacted revision that this gateway knows; 0 before its first compaction. The
  // gateway refuses lower revisions itself, because a lagging replica would still serve them.
  Position compacted() const { return compacted_; }
  void saw_compaction(Position revision);

  // Each has connections and limits of its own. So long answers hold up no write, and no load ends
  // a lease.
  client::AsyncClient& calls() { return calls_; }
  client::AsyncClient& ranges() { return ranges_; }
  client::AsyncClient& watches() { return watches_; }
  client::AsyncClient& renewals() { return renewals_; }
  net::EventLoop& loop() { return loop_; }

  std::size_t watch_count = 0;

 private:
  void ask();
  void take_status(const Result<client::ReplicaStatus>& answer);
  void take_first_write(const Result<client::HealthTrial>& trial, bool has_revision);
  void check_history(const client::ReplicaStatus& status);
  void end_attempt(const Status& status);

  net::EventLoop& loop_;
  Logger& logger_;
  const std::function<void(const Status&)> on_tried_;
  pb::Head head_;
  Position compacted_ = 0;
  RepeatedLines warnings_;
  net::EventLoop::TimerId timer_ = 0;
  std::optional<client::ReplicaStatus> last_status_;
  bool is_ready_ = false;
  bool has_written_ = false;  // in this attempt
  bool is_shut_out_ = false;  // the last attempt was denied
  bool is_taking_revision_ = false;
  bool is_closing_ = false;
  // Last, because their destructors run callbacks.
  client::AsyncClient calls_;
  client::AsyncClient ranges_;
  client::AsyncClient watches_;
  client::AsyncClient renewals_;
};

}  // namespace rkv::etcd
