#pragma once

#include <etcd.pb.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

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
  // A key that is read or compared where a call needs only the present revision. It is never put.
  static constexpr const char* kAnyKey = "rkv-etcd";

  // `on_tried` runs after each attempt to learn the state of the cluster. Its status is kInvalid if
  // the gateway can never work with that cluster. `loop` and `logger` must outlive the object.
  Backend(net::EventLoop& loop, Logger& logger, const std::vector<client::Server>& servers,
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
  // Has the cluster go on to a new revision, without a change.
  void take_revision();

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
  void end_attempt(const Status& status);

  net::EventLoop& loop_;
  Logger& logger_;
  const std::function<void(const Status&)> on_tried_;
  pb::Head head_;
  RepeatedLines warnings_;
  net::EventLoop::TimerId timer_ = 0;
  bool is_ready_ = false;
  bool is_taking_revision_ = false;
  bool is_closing_ = false;
  // Last, because their destructors run callbacks.
  client::AsyncClient calls_;
  client::AsyncClient ranges_;
  client::AsyncClient watches_;
  client::AsyncClient renewals_;
};

}  // namespace rkv::etcd
