#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "base/env/timer.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/repeated_lines.h"
#include "client/core/known_cluster.h"
#include "etcd/proto/errors.h"
#include "etcd/upstream/cluster_view.h"
#include "etcd/upstream/environment.h"

namespace rkv::etcd {

// The pause before a call to rkv is repeated after a passing failure.
constexpr Duration kRetryPause = milliseconds(200);

// Each channel has connections and limits of its own. So long answers and long writes hold up no
// short write, and no load ends a lease.
enum class Channel { kCalls, kRanges, kWatches, kRenewals, kLongWrites };

// For a put or a transaction with this many bytes of keys and values.
constexpr Channel channel_for(std::size_t size) {
  return size > kShortCallSizeMax ? Channel::kLongWrites : Channel::kCalls;
}

// Calls the cluster of rkv behind the gateway, and shows each answer to the ClusterView before its
// caller gets it. For the loop's thread.
class Upstream {
 public:
  // `on_new_cluster` runs in a later turn than the answer that has begun a generation.
  // `environment` must outlive the object.
  Upstream(Environment& environment, std::function<void()> on_new_cluster);

  // `done` gets the answer once, in a later turn. It is dropped with this object. An Outcome that
  // may be of a former cluster comes as kUnknown.
  template <typename Request, typename Done>
  void call(Channel channel, Request request, Done done, client::CallOptions options = {});
  // For client::Watch::tag.
  std::uint64_t new_poll_tag() { return ++last_tag_; }
  void cancel_poll(std::uint64_t tag) { client_of(Channel::kWatches).cancel(tag); }
  std::size_t calls_under_way(Channel channel) { return client_of(channel).operations_under_way(); }
  // Makes a write that changes no key, so that the cluster has a new revision.
  void advance_revision();

  ClusterView& view() { return view_; }
  // Takes what the view has said of an answer. Returns false for kFormer.
  bool accept(ClusterView::Source source);
  env::Timers& timers() { return timers_; }
  // Runs a task later. As a `done` of call(), it is dropped with this object.
  void after(Duration delay, std::function<void()> task);

  // Turns a failure of rkv into etcd's error. It logs the reason, which etcd's texts cannot say.
  Error error_for(const Status& status);
  // Logs a line. Repeated lines are counted.
  void warn(const std::string& line, LogLevel level = LogLevel::kWarning);

 private:
  // A successful answer below the returned revision has the present revision of the cluster.
  template <typename Request>
  static Position present_below(const Request& request, const client::CallOptions& options);
  void on_answer(const ClusterView::Mark& mark, Position bound, client::Outcome& outcome);
  void on_answer(const ClusterView::Mark& mark, Position bound, client::ReadOutcome& outcome);
  void on_answer(const ClusterView::Mark& mark, Position bound, client::PageOutcome& outcome);
  void on_answer(const ClusterView::Mark& mark, Position bound, client::EventsOutcome& outcome);
  void check(const ClusterView::Mark& mark, Position revision, bool is_present,
             client::Outcome& outcome);
  ClusterClient& client_of(Channel channel) { return *clients_[static_cast<std::size_t>(channel)]; }

  env::Timers& timers_;
  Logger& logger_;
  const std::function<void()> on_new_cluster_;
  env::Timer news_timer_;
  ClusterView view_;
  client::KnownCluster known_;  // of all channels, so that an idle one stays with the others
  RepeatedLines warnings_;
  std::uint64_t last_tag_ = 0;
  bool is_advancing_ = false;
  std::list<std::pair<std::function<void()>, env::Timer>> delayed_;  // their calls limit them
  const std::array<std::unique_ptr<ClusterClient>, 5> clients_;      // by channel
};

template <typename Request, typename Done>
void Upstream::call(Channel channel, Request request, Done done, client::CallOptions options) {
  using Answer = typename Request::Answer;
  ClusterClient& cluster = client_of(channel);
  if constexpr (std::is_base_of_v<client::Outcome, Answer>) {
    options.wants_cluster = true;
    if (options.consistency == client::Consistency::kSequential) cluster.saw(view_.seen());
    auto checked = [this, mark = view_.mark(), bound = present_below(request, options),
                    done = std::move(done)](Answer&& answer) mutable {
      on_answer(mark, bound, answer);
      done(std::move(answer));
    };
    cluster.call(std::move(request), std::move(checked), options);
  } else {
    cluster.call(std::move(request), std::move(done), options);
  }
}

template <typename Request>
Position Upstream::present_below(const Request& request, const client::CallOptions& options) {
  if constexpr (std::is_same_v<Request, client::Watch>) {
    // A replica may lag when it sends changes. It catches up before it says that there are none.
    if (request.query.from != 0) return request.query.from;
  } else if constexpr (std::is_same_v<Request, client::ReadPage>) {
    if (request.query.revision != 0 || !request.query.token.empty()) return 0;
  } else if constexpr (std::is_same_v<Request, client::Renew> ||
                       std::is_same_v<Request, client::Purge>) {
    return 0;  // a purge has no position, nor has a renewal before the first lease of a cluster
  }
  return options.consistency == client::Consistency::kLinearizable ? UINT64_MAX : 0;
}

}  // namespace rkv::etcd
