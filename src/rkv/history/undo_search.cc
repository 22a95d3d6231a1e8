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
  UndoWindow(client::Range range, const UndoSpan& span) : range_(std::move(range)), span_(span) {}

  Status read(client::Client& client, absl::FunctionRef<Status(UndoKey key)> take);
  // The part of the range that it has covered.
  const client::Range& range() const { return range_; }

 private:
  static std::size_t cost_of(const std::string& key) {
    constexpr std::size_t kOfNode = 112;
    return kOfNode + sizeof(UndoKey) + 2 * key.size();
  }
  Status add(const client::Event& change);
  Status add_later(const client::Event& change);
  Status hand_over(client::Event& change, absl::FunctionRef<Status(UndoKey key)> take);

  client::Range range_;
  const UndoSpan span_;
  std::map<std::string, UndoKey> keys_;
  std::size_t bytes_ = 0;
};

// The values come last, in the order of the history, so that none of them stays in memory.
Status UndoWindow::read(client::Client& client, absl::FunctionRef<Status(UndoKey key)> take) {
  const Revisions revisions = span_.revisions;
  Status status = review_changes(client, range_, revisions, [&](auto& it) { return add(it); });
  if (!status.ok() || keys_.empty()) return status;
  const client::Range found{keys_.begin()->first, client::Range::of_key(keys_.rbegin()->first).end};
  status = review_changes(client, found, {revisions.last + 1, span_.present},
                          [&](auto& it) { return add_later(it); });
  if (!status.ok()) return status;
  return review_changes(
      client, found, revisions, [&](auto& it) { return hand_over(it, take); },
      {span_.only_deletes, span_.only_deletes ? revisions.last : revisions.first});
}

Status UndoWindow::add(const client::Event& change) {
  if (!range_.contains(change.key)) return {};
  if (span_.only_deletes && change.entry) return add_later(change);
  const auto [row, is_new] = keys_.try_emplace(change.key);
  if (is_new) bytes_ += cost_of(change.key);
  if (is_new || span_.only_deletes) row->second.take_back(change);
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

Status UndoWindow::hand_over(client::Event& change, absl::FunctionRef<Status(UndoKey key)> take) {
  const auto found = keys_.find(change.key);
  const Position replaced = change.previous ? change.previous->modified : 0;
  if (found == keys_.end() || found->second.wanted.modified != replaced) return {};
  auto row = keys_.extract(found);
  if (change.previous) row.mapped().value = std::move(change.previous->value);
  return take(std::move(row.mapped()));
}

}  // namespace

Status find_undo_keys(client::Client& client, client::Range range, const UndoSpan& span,
                      absl::FunctionRef<Status(UndoKey key)> take) {
  while (true) {
    UndoWindow window(range, span);
    Status status = window.read(client, take);
    if (!status.ok() || window.range().end == range.end) return status;
    range.first = window.range().end;
  }
}

}  // namespace rkv::cli
