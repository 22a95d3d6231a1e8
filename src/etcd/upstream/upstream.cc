#include "etcd/upstream/upstream.h"

#include <algorithm>

#include "etcd/proto/memory_budget.h"

namespace rkv::etcd {

// A watch may have two polls.
Upstream::Upstream(Environment& environment, std::function<void()> on_new_cluster)
    : timers_(environment.timers()),
      logger_(environment.logger()),
      on_new_cluster_(std::move(on_new_cluster)),
      news_timer_(timers_),
      clients_{environment.make_client({.prefers_leader = true, .known = &known_}),
               environment.make_client({.known = &known_}),
               environment.make_client(
                   {.operations_max = 3 * MemoryBudget::kWatchesMax, .known = &known_}),
               environment.make_client({.known = &known_}),
               environment.make_client({.prefers_leader = true, .known = &known_})} {
  known_.seen = [this] { return view_.seen(); };
  known_.on_other_cluster = [this](const ClusterId& id) { accept(view_.on_other_cluster(id)); };
}

void Upstream::on_answer(const ClusterView::Mark& mark, Position bound, client::Outcome& outcome) {
  check(mark, outcome.position, outcome.status.ok() && outcome.position < bound, outcome);
}

void Upstream::on_answer(const ClusterView::Mark& mark, Position bound,
                         client::ReadOutcome& outcome) {
  const bool has_position = outcome.status.ok() || outcome.status.code() == StatusCode::kNotFound;
  check(mark, outcome.position, has_position && outcome.position < bound, outcome);
}

void Upstream::on_answer(const ClusterView::Mark& mark, Position bound,
                         client::PageOutcome& outcome) {
  const Position applied = std::max(outcome.position, outcome.present);
  check(mark, applied, outcome.status.ok() && applied < bound, outcome);
}

// A failure has no position, but the replica has applied all before its history.
void Upstream::on_answer(const ClusterView::Mark& mark, Position bound,
                         client::EventsOutcome& outcome) {
  const Position applied = outcome.oldest != 0 ? outcome.oldest - 1 : outcome.position;
  check(mark, applied, outcome.status.ok() && applied < bound, outcome);
}

void Upstream::check(const ClusterView::Mark& mark, Position revision, bool is_present,
                     client::Outcome& outcome) {
  if (accept(view_.on_answer(mark, outcome.cluster, revision, is_present))) return;
  outcome.status = Status::unknown("another cluster has begun to answer during the call");
}

bool Upstream::accept(ClusterView::Source source) {
  using enum ClusterView::Source;
  if (source == kPresent || source == kFormer) return source == kPresent;
  logger_.warning("another cluster answers now ({}): all watches are canceled as compacted",
                  source == kOtherId      ? "it has another id"
                  : source == kOtherDisks ? "it has other disks"
                                          : "it has lower revisions");
  for (const auto& each : clients_) each->forget_seen();
  news_timer_.start({}, on_new_cluster_);
  return true;
}

void Upstream::after(Duration delay, std::function<void()> task) {
  const auto entry = delayed_.emplace(delayed_.end(), std::move(task), timers_);
  entry->second.start(delay, [this, entry] {
    entry->first();
    delayed_.erase(entry);
  });
}

void Upstream::advance_revision() {
  if (std::exchange(is_advancing_, true)) return;
  call(Channel::kCalls, client::TryHealth{true},
       [this](const auto& /*trial*/) { is_advancing_ = false; });
}

// While the gateway itself is shut out, its clients should go on to another one.
Error Upstream::error_for(const Status& status) {
  const bool is_shut_out = view_.health.is_shut_out && status.code() == StatusCode::kDenied;
  const Error error = is_shut_out ? kNoLeader : error_of(status);
  const bool is_trouble = error.code == Code::kUnavailable || error.code == Code::kInternal ||
                          error.code == Code::kResourceExhausted || error == kNoPermission ||
                          error == kTooLarge;
  if (is_trouble) warn("a call to rkv has failed: " + status.to_string());
  return error;
}

void Upstream::warn(const std::string& line, LogLevel level) {
  if (!logger_.enabled(level)) return;
  if (const auto due = warnings_.take(line, timers_.now())) logger_.write(level, *due);
}

}  // namespace rkv::etcd
