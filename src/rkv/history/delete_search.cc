#include "rkv/history/delete_search.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "rkv/history/review_backwards.h"

namespace rkv::cli {
namespace {

// Revisions with deletes that may lie between two rounds.
constexpr std::ptrdiff_t kOpenRoundsMax = 4096;

}  // namespace

DeleteSearch::DeleteSearch(ClusterHistory& history, std::vector<client::Range> ranges,
                           bool with_leases)
    : history_(history), ranges_(std::move(ranges)), with_leases_(with_leases) {
  const Result<client::Identity> caller = history_.client().call(client::Whoami());
  for (const client::Range& range : ranges_) {
    if (!scopes_.empty() && scopes_.back().contains(range)) continue;
    scopes_.push_back(caller.ok() ? readable_around(range, caller.value()).value_or(range) : range);
  }
}

bool DeleteSearch::are_near(Position earlier, Position later) {
  return history_.times().time_of(later).low <= history_.times().time_of(earlier).high + kRoundGapS;
}

Status DeleteSearch::visit(Revisions revisions,
                           absl::FunctionRef<bool(const Deletion& deletion)> take) {
  bool goes_on = true;
  for (const client::Range& scope : scopes_) {
    Status status =
        visit_scope(scope, revisions, [&](const Deletion& it) { return goes_on = take(it); });
    if (!status.ok() || !goes_on) return status;
  }
  return {};
}

// A delete stays open while an earlier round of it may still come.
Status DeleteSearch::visit_scope(const client::Range& scope, Revisions revisions,
                                 absl::FunctionRef<bool(const Deletion& deletion)> take) {
  std::deque<DeleteRound> open;
  bool goes_on = true;
  const auto close = [&](std::ptrdiff_t count) {
    for (; goes_on && count > 0; --count, open.pop_front()) {
      goes_on = open.front().wanted.keys == 0 || take(open.front().wanted);
    }
    return goes_on;
  };
  const auto add = [this](DeleteRound& round, const client::Event& change) {
    const bool is_on_lease = change.previous && change.previous->lease != 0;
    const auto has_key = [&change](const client::Range& it) { return it.contains(change.key); };
    round.add(change, (with_leases_ || !is_on_lease) && std::ranges::any_of(ranges_, has_key));
  };
  const auto take_window = [&](std::deque<DeleteRound>& window, Position reached) {
    for (DeleteRound& round : window) {
      const Position revision = round.revision;
      join_round(std::move(round), open, [&](Position later) { return are_near(revision, later); });
    }
    const auto near = std::ranges::partition_point(
        open, [&](const DeleteRound& it) { return !are_near(reached, it.revision); });
    return close(std::max(near - open.begin(), std::ssize(open) - kOpenRoundsMax));
  };
  Status status = review_backwards<DeleteRound>(history_, scope, revisions, {.only_deletes = true},
                                                add, take_window);
  if (status.ok()) close(std::ssize(open));
  return status;
}

// It widens the time around the revision until the delete grows no more.
std::optional<Deletion> DeleteSearch::find_across(Position revision) {
  ReplicaTimes& times = history_.times();
  const Position oldest = times.oldest();
  if (revision < oldest || revision >= history_.present()) return std::nullopt;
  const Interval time = times.time_of(revision);
  std::optional<Deletion> found;
  for (std::uint64_t margin_s = kRoundGapS + 1;; margin_s *= 2) {
    const auto before =
        times.last_up_to({Moment::Kind::kTime, time.low - std::min(time.low, margin_s)});
    const auto after = times.last_up_to({Moment::Kind::kTime, time.high + margin_s});
    if (!before.ok()) return found;
    const Revisions around{std::max(before.value().revisions.low, oldest),
                           after.ok() ? after.value().revisions.high : history_.present()};
    const std::uint64_t keys = found ? found->keys : 0;
    const Status status = visit(around, [&](const Deletion& it) {
      const bool is_across = it.revisions.first <= revision && revision < it.revisions.last;
      if (is_across && it.keys > keys) found = it;
      return !is_across;
    });
    if (!status.ok() || !found || found->keys == keys) return found;
  }
}

}  // namespace rkv::cli
