#pragma once

#include <absl/functional/function_ref.h>

#include <algorithm>
#include <cstddef>
#include <deque>

#include "base/status.h"
#include "rkv/history/cluster_history.h"

namespace rkv::cli {

constexpr std::size_t kWindowSummariesMax = 1024;
constexpr Position kWindowGrowthMax = 8;  // a window with few summaries widens the next one

// Sums up each revision that has changed a range, the newest one first. A replica reads only
// forwards, so this goes back window by window. It ends where the history does.
//
// A Summary has the field `revision`, and `add` gives it each of its changes. `take` gets those of
// a window, and the first revision that is covered so far. It returns whether to go on.
template <typename Summary>
Status review_backwards(
    ClusterHistory& history, const client::Range& range, Revisions revisions,
    const ReviewFilter& filter,
    absl::FunctionRef<void(Summary& summary, client::Event& change)> add,
    absl::FunctionRef<bool(std::deque<Summary>& summaries, Position reached)> take) {
  const std::uint64_t gaps = history.gaps();
  for (Position width = kWindowSummariesMax / 4;
       revisions.first <= revisions.last && history.gaps() == gaps;) {
    Position reached = revisions.last - std::min(width, revisions.last - revisions.first);
    std::deque<Summary> summaries;
    const auto visit = [&](client::Event& change) {
      if (summaries.empty() || summaries.front().revision != change.position) {
        summaries.emplace_front().revision = change.position;
      }
      add(summaries.front(), change);
      if (summaries.size() > kWindowSummariesMax) {
        reached = summaries.back().revision + 1;
        summaries.pop_back();
      }
      return Status();
    };
    Status status = history.review_rest(range, {reached, revisions.last}, visit, filter);
    width = (revisions.last - reached) *
            std::clamp<Position>(kWindowSummariesMax / (summaries.size() + 1), 1, kWindowGrowthMax);
    if (!status.ok() || !take(summaries, reached)) return status;
    revisions.last = reached - 1;
  }
  return {};
}

}  // namespace rkv::cli
