#include "rkv/history/undo_search.h"

#include <iterator>
#include <map>
#include <string>
#include <utility>

namespace rkv::cli {
namespace {

// The first changed keys of a range, as many as fit the memory.
class UndoWindow {
 public:
  explicit UndoWindow(client::Range range) : range_(std::move(range)) {}

  Status read(client::Client& client, Revisions revisions, Position present,
              FunctionRef<Status(UndoKey key)> take);
  // The part of the range that it has covered.
  const client::Range& range() const { return range_; }

 private:
  static std::size_t cost_of(const std::string& key) {
    constexpr std::size_t kOfNode = 112;
    return kOfNode + sizeof(UndoKey) + 2 * key.size();
  }
  Status add(const client::Event& change);
  Status add_later(const client::Event& change);
  Status hand_over(client::Event& change, FunctionRef<Status(UndoKey key)> take);

  client::Range range_;
  std::map<std::string, UndoKey> keys_;
  std::size_t bytes_ = 0;
};

// The values come last, in the order of the history, so that none of them stays in memory.
Status UndoWindow::read(client::Client& client, Revisions revisions, Position present,
                        FunctionRef<Status(UndoKey key)> take) {
  Status status = review_changes(client, range_, revisions, [&](auto& it) { return add(it); });
  if (!status.ok() || keys_.empty()) return status;
  const client::Range found{keys_.begin()->first, client::Range::of_key(keys_.rbegin()->first).end};
  status = review_changes(client, found, {revisions.last + 1, present},
                          [&](auto& it) { return add_later(it); });
  if (!status.ok()) return status;
  return review_changes(client, found, revisions, [&](auto& it) { return hand_over(it, take); },
                        {.values_below = revisions.first});
}

Status UndoWindow::add(const client::Event& change) {
  if (!range_.contains(change.key)) return {};
  const auto [row, is_new] = keys_.try_emplace(change.key);
  if (is_new) {
    row->second = UndoKey::before(change);
    bytes_ += cost_of(change.key);
  }
  row->second.see_change(change, false);
  while (bytes_ > kUndoWindowBytes) {
    range_.end = keys_.extract(std::prev(keys_.end())).key();
    bytes_ -= cost_of(range_.end);
  }
  return {};
}

Status UndoWindow::add_later(const client::Event& change) {
  const auto row = keys_.find(change.key);
  if (row != keys_.end()) row->second.see_change(change, true);
  return {};
}

Status UndoWindow::hand_over(client::Event& change, FunctionRef<Status(UndoKey key)> take) {
  auto row = keys_.extract(change.key);
  if (row.empty()) return {};
  if (change.previous) row.mapped().value = std::move(change.previous->value);
  return take(std::move(row.mapped()));
}

}  // namespace

Status find_undo_keys(client::Client& client, client::Range range, Revisions revisions,
                      Position present, FunctionRef<Status(UndoKey key)> take) {
  while (true) {
    UndoWindow window(range);
    Status status = window.read(client, revisions, present, take);
    if (!status.ok() || window.range().end == range.end) return status;
    range.first = window.range().end;
  }
}

}  // namespace rkv::cli
