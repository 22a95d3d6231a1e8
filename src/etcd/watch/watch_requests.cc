#include "etcd/watch/watch_requests.h"

#include <algorithm>
#include <map>

#include "base/limits.h"
#include "etcd/proto/memory_budget.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

// All streams of a gateway may ask at once, and each question is a call to rkv.
constexpr std::size_t kQuestionsOfRoundMax = 256;
constexpr std::size_t kCallsForFullRoundMax = MemoryBudget::kWatchesMax;

}  // namespace

client::EventQuery query_of(const pb::WatchCreateRequest& begin) {
  client::EventQuery query;
  query.range =
      span_of(begin.key().empty() ? std::string(1, '\0') : begin.key(), begin.range_end());
  query.wants_previous = begin.prev_kv();
  query.wants_puts = !std::ranges::contains(begin.filters(), pb::WatchCreateRequest::NOPUT);
  query.wants_dels = !std::ranges::contains(begin.filters(), pb::WatchCreateRequest::NODELETE);
  // rkv can have no key of such a range, and takes no watch of it.
  if (query.range.is_empty()) {
    query.range = kv::Range::of_key(query.range.first);
    query.wants_puts = query.wants_dels = false;
  }
  return query;
}

bool is_foreign(const ClusterView& view, const pb::WatchCreateRequest& begin, Position present) {
  return present < view.seen_formerly() && std::cmp_greater(begin.start_revision(), present + 1);
}

void WatchRequests::add(pb::WatchRequest request) {
  const pb::WatchCreateRequest& create = request.create_request();
  const std::size_t bytes = sizeof(Waiting) + sizeof create + create.key().capacity() +
                            create.range_end().capacity() +
                            create.filters().SpaceUsedExcludingSelfLong();
  requests_.push_back({{std::move(request)}, bytes});
  bytes_ += bytes;
}

bool WatchRequests::must_ask(const Waiting& waiting) const {
  const ClusterView& view = upstream_.view();
  const pb::WatchCreateRequest& create = waiting.request.create_request();
  return waiting.request.has_create_request() && waiting.answered_in != view.generation() &&
         (create.start_revision() <= 0 || is_foreign(view, create, view.seen()));
}

std::optional<WatchRequests::Ready> WatchRequests::next() {
  if (requests_.empty() || questions_ > 0) return std::nullopt;
  Waiting& first = requests_.front();
  if (must_ask(first)) {
    if (upstream_.view().has_narrow_rights || !ask_for_all()) ask_for_each();
    return std::nullopt;
  }
  if (first.answered_in != upstream_.view().generation()) first.present = upstream_.view().seen();
  Ready ready{std::move(first.request), first.present, first.is_denied};
  bytes_ -= first.bytes;
  requests_.pop_front();
  return ready;
}

// False if the bounds of the joint range are too long for a call.
bool WatchRequests::ask_for_all() {
  kv::Range all = query_of(requests_.front().request.create_request()).range;
  Askers askers;
  bool is_joint = false;
  for (Waiting& each : requests_) {
    if (!must_ask(each)) continue;
    askers.push_back(&each);
    const kv::Range range = query_of(each.request.create_request()).range;
    is_joint = is_joint || range != all;
    if (range.first < all.first) all.first = range.first;
    if (!all.end.empty() && (range.end.empty() || range.end > all.end)) all.end = range.end;
  }
  if (std::max(all.first.size(), all.end.size()) > kLargeBounds.key_size) return false;
  ask(std::move(all), std::move(askers), is_joint);
  return true;
}

void WatchRequests::ask_for_each() {
  const bool is_busy = upstream_.calls_under_way(Channel::kWatches) > kCallsForFullRoundMax;
  std::map<Bounds, Askers> by_range;
  for (Waiting& each : requests_) {
    if (by_range.size() == (is_busy ? 1 : kQuestionsOfRoundMax)) break;
    if (!must_ask(each)) continue;
    kv::Range range = query_of(each.request.create_request()).range;
    by_range[{std::move(range.first), std::move(range.end)}].push_back(&each);
  }
  for (auto& [bounds, askers] : by_range)
    ask({bounds.first, bounds.second}, std::move(askers), false);
}

void WatchRequests::ask(kv::Range range, Askers askers, bool is_joint) {
  ++questions_;
  auto done = [this, alive = std::weak_ptr(alive_), askers = std::move(askers),
               is_joint](const client::EventsOutcome& answer) {
    if (!alive.expired()) on_answer(askers, is_joint, answer);
  };
  upstream_.call(Channel::kWatches, client::Watch{{std::move(range)}}, std::move(done));
}

void WatchRequests::on_answer(const Askers& askers, bool is_joint,
                              const client::EventsOutcome& answer) {
  ClusterView& view = upstream_.view();
  if (is_joint && answer.status.code() == StatusCode::kDenied) {
    view.has_narrow_rights = true;
  } else if (const Error error = upstream_.error_for(answer.status);
             error.ok() || error == kNoPermission) {
    for (Waiting* const each : askers) {
      each->present = error.ok() ? answer.next - 1 : view.seen();
      each->is_denied = !error.ok();
      each->answered_in = view.generation();
    }
  } else {
    failure_ = error;
  }
  if (--questions_ == 0) on_answers_(std::exchange(failure_, {}));
}

}  // namespace rkv::etcd
