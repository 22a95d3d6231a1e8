#include "rkv/history/delete_rounds.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "base/limits.h"

namespace rkv::cli {

void Deletion::add(const Deletion& other) {
  if (other.keys == 0) return;
  if (keys == 0) return void(*this = other);
  revisions = {std::min(revisions.first, other.revisions.first),
               std::max(revisions.last, other.revisions.last)};
  keys += other.keys;
  if (other.first_key < first_key) first_key = other.first_key;
  if (other.last_key > last_key) last_key = other.last_key;
}

std::string Deletion::folder() const {
  std::string common(first_key.begin(), std::ranges::mismatch(first_key, last_key).in1);
  common.resize(std::min(common.size(), common.find('\0')));  // an argument cannot have one
  while (!common.empty() && std::ispunct(static_cast<unsigned char>(common.back())) == 0) {
    common.pop_back();
  }
  return common;
}

void DeleteRound::add(const kv::Event& change, bool is_wanted) {
  const Deletion one{{change.position, change.position}, 1, change.key, change.key};
  all.add(one);
  if (all.keys == kDelRangeMax / 2) half_key = change.key;
  if (is_wanted) wanted.add(one);
  if (change.previous) first_created = std::min(first_created, change.previous->created);
}

// Only a full round has a successor. That removes the next keys that were there, and perhaps some
// new ones before them. Thousands of those show a second delete after an undo. A delete of a single
// key in between is more likely that of another client.
void join_round(DeleteRound round, std::deque<DeleteRound>& later,
                absl::FunctionRef<bool(Position revision)> is_near) {
  if (round.all.keys != kDelRangeMax) return later.push_back(std::move(round));
  const std::string folder = round.all.folder();
  const auto rank_of = [&round](const DeleteRound& it) {
    return std::pair(it.all.keys == 1,
                     std::string_view(std::max(it.all.first_key, round.all.last_key)));
  };
  auto best = later.end();
  for (auto each = later.end(); each != later.begin();) {
    --each;
    if (each->all.last_key <= round.all.last_key || each->first_created >= round.revision) continue;
    if (!each->half_key.empty() && each->half_key <= round.all.last_key) continue;
    if (!rank_of(*each).second.starts_with(folder)) continue;
    if (best != later.end() && rank_of(*each) >= rank_of(*best)) continue;
    if (!is_near(each->revision)) break;
    best = each;
  }
  if (best != later.end()) {
    round.wanted.add(best->wanted);
    later.erase(best);
  }
  later.push_back(std::move(round));
}

}  // namespace rkv::cli
