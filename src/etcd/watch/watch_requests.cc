#include "etcd/watch/watch_requests.h"

#include <algorithm>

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
  query.wants_puts = std::ranges::count(begin.filters(), pb::WatchCreateRequest::NOPUT) == 0;
  query.wants_dels = std::ranges::count(begin.filters(), pb::WatchCreateRequest::NODELETE) == 0;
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
  bytes_ += requests_.emplace_back(std::move(request)).SpaceUsedLong();
}

std::optional<WatchRequests::Bounds> WatchRequests::question_of(
    const pb::WatchRequest& request) const {
  const pb::WatchCreateRequest& begin = request.create_request();
  const bool asks =
      request.has_create_request() &&
      (begin.start_revision() <= 0 || is_foreign(upstream_.view(), begin, upstream_.view().seen()));
  if (!asks) return std::nullopt;
  kv::Range range = query_of(begin).range;
  return Bounds{std::move(range.first), std::move(range.end)};
}

std::optional<WatchRequests::Ready> WatchRequests::next() {
  if (requests_.empty() || round_->unanswered > 0) return std::nullopt;
  Present present{upstream_.view().seen()};
  if (const std::optional<Bounds> question = question_of(requests_.front())) {
    const auto answer = round_->presents.find(*question);
    if (answer == round_->presents.end() || round_->generation != upstream_.view().generation()) {
      ask();
      return std::nullopt;
    }
    present = answer->second;
  }
  if (round_->requests > 0 && --round_->requests == 0) round_->presents.clear();
  bytes_ -= requests_.front().SpaceUsedLong();
  Ready ready{std::move(requests_.front()), present.revision, present.is_denied};
  requests_.pop_front();
  return ready;
}

void WatchRequests::ask() {
  const bool is_busy = upstream_.calls_under_way(Channel::kWatches) > kCallsForFullRoundMax;
  *round_ = {.generation = upstream_.view().generation(), .presents = {}};
  for (const pb::WatchRequest& request : requests_) {
    if (round_->unanswered == (is_busy ? 1 : kQuestionsOfRoundMax)) return;
    ++round_->requests;
    const std::optional<Bounds> bounds = question_of(request);
    if (!bounds || !round_->presents.try_emplace(*bounds).second) continue;
    ++round_->unanswered;
    const auto done = [this, round = std::weak_ptr(round_),
                       asked = *bounds](const client::EventsOutcome& answer) {
      if (!round.expired()) on_answer(asked, answer);
    };
    upstream_.call(Channel::kWatches, client::Watch{{{bounds->first, bounds->second}}}, done);
  }
}

void WatchRequests::on_answer(const Bounds& bounds, const client::EventsOutcome& answer) {
  const Error error = upstream_.error_for(answer.status);
  if (!error.ok() && error != kNoPermission) return on_answers_(error);
  round_->presents[bounds] = {error.ok() ? answer.next - 1 : upstream_.view().seen(), !error.ok()};
  if (--round_->unanswered == 0) on_answers_({});
}

}  // namespace rkv::etcd
