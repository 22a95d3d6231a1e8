#include "store/machine/queued_changes.h"

#include <algorithm>

#include "store/machine/evaluation.h"

namespace rkv::kv {
namespace {

// With more different ranges, all reads wait: the search would cost them too much.
constexpr std::size_t kQueuedRangesMax = 256;

}  // namespace

template <typename Item>
void QueuedChanges::Named<Item>::add(Position position, Item item) {
  const auto row = counts.try_emplace(std::move(item)).first;
  ++row->second;
  in_order.emplace_back(position, row);
}

template <typename Item>
void QueuedChanges::Named<Item>::forget_up_to(Position applied) {
  for (; !in_order.empty() && in_order.front().first <= applied; in_order.pop_front()) {
    const auto row = in_order.front().second;
    if (--row->second == 0) counts.erase(row);
  }
}

void QueuedChanges::add(Position position, const Command& command) {
  if (!command.key.empty()) keys_.add(position, command.key);
  if (command.kind == Command::Kind::kRevoke || command.kind == Command::Kind::kExpire)
    ending_leases_.add(position, command.lease->ids.front());
  if (command.transaction == nullptr) return;
  for (const auto* steps : {&command.transaction->then, &command.transaction->otherwise}) {
    for (const Step& step : *steps) {
      if (step.kind != Step::Kind::kGet && step.kind != Step::Kind::kDelRange)
        keys_.add(position, step.key);
    }
    for (const Range& range : removed_ranges(*steps))
      ranges_.add(position, {range.first, range.end});
  }
}

void QueuedChanges::forget_up_to(Position applied) {
  keys_.forget_up_to(applied);
  ranges_.forget_up_to(applied);
  ending_leases_.forget_up_to(applied);
}

// A key gets another lease only by a put, which names it.
bool QueuedChanges::may_change(std::string_view key, const Store& store) const {
  const auto has_key = [key](const auto& row) {
    const auto& [first, end] = row.first;
    return first <= key && (end.empty() || key < end);
  };
  if (keys_.counts.contains(key) || ranges_.counts.size() > kQueuedRangesMax ||
      std::ranges::any_of(ranges_.counts, has_key)) {
    return true;
  }
  if (ending_leases_.counts.empty()) return false;
  const auto [is_known, entry] = store.find(key);
  return entry ? ending_leases_.counts.contains(entry->lease) : !is_known;
}

}  // namespace rkv::kv
