#include "etcd/services/page_turns.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace rkv::etcd {
namespace {

constexpr std::size_t kMemoryPerTurn = 16 * kPageSizeMax;
constexpr std::size_t kTurnsMax = 32;  // at once; more would only queue at the replica
constexpr Duration kUnreadCheckInterval = milliseconds(5);

}  // namespace

PageTurns::Ticket PageTurns::ask(std::function<bool()> on_turn) {
  waiting_.emplace(++last_ticket_, std::move(on_turn));
  grant_after({});
  return last_ticket_;
}

void PageTurns::end_read() {
  --reads_;
  grant_after({});
}

void PageTurns::grant_after(Duration delay) {
  if (!waiting_.empty()) timer_.start(delay, [this] { grant(); });
}

void PageTurns::grant() {
  if (memory_.connections.used() > memory_.connections.limit() / 2)
    return grant_after(kUnreadCheckInterval);
  const auto reads_max =
      std::clamp<std::size_t>(memory_.replies.limit() / kMemoryPerTurn, 1, kTurnsMax);
  while (reads_ < reads_max && !waiting_.empty()) {
    if (waiting_.extract(waiting_.begin()).mapped()()) ++reads_;
  }
}

}  // namespace rkv::etcd
