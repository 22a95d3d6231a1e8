#include "rkv/history/later_deletes.h"

#include <algorithm>
#include <cstdint>

#include "rkv/io/output.h"

namespace rkv::cli {

Status LaterDeletes::read_up_to(Position last) {
  if (last <= known_) return {};
  const Revisions later{std::max(known_ + 1, history_.times().oldest()), last};
  const std::uint64_t gaps_before = history_.gaps();
  bool is_whole = later.first == known_ + 1;
  known_ = last;
  std::vector<std::size_t> found;
  const auto add = [&](const client::Event& change) {
    const bool has_room = hashes_.size() + found.size() < kKeysMax;
    if (has_room) found.push_back(hash_of(change.key));
    is_whole = is_whole && has_room;
    return Status();
  };
  Status failure;
  for (const client::Range& range : ranges_) {
    const Status status = history_.review_rest(range, later, add, {.only_deletes = true});
    is_whole = is_whole && status.ok() && history_.gaps() == gaps_before;
    const StatusCode code = status.code();
    if (code != StatusCode::kRevisionGone && code != StatusCode::kDenied) failure = status;
    if (!failure.ok()) break;
  }
  hashes_.insert_range(found);
  if (!is_whole && !std::exchange(has_gap_, true)) {
    write_error(
        "undo: warning: not all changes since the plan are known, so a key that was put and "
        "deleted meanwhile may come back. Each missing key that is put from now on is named");
  }
  return failure;
}

}  // namespace rkv::cli
