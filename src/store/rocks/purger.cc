#include "store/rocks/purger.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace rkv::storage {

Result<bool> Purger::ask(const kv::Purge& purge) {
  const std::lock_guard lock(mutex_);
  const Position of_listings = purge.scope == kv::Purge::Scope::kAll ? purge.position : 0;
  bool is_done = true;
  for (const auto& [job, position] :
       {std::pair(&of_history_, purge.of_history()), std::pair(&of_state_, purge.of_state()),
        std::pair(&of_listings_, of_listings)}) {
    if (position <= job->done) continue;
    if (position <= std::exchange(job->failed, 0)) return job->failure;
    job->wanted = std::max(job->wanted, position);
    is_done = false;
  }
  return is_done;
}

Position Purger::history_purged() const {
  const std::lock_guard lock(mutex_);
  return of_history_.done;
}

void Purger::step(Position saved, std::uint64_t free_wanted) {
  if (const Position position = due(of_history_, saved); position != 0) {
    end(of_history_, position, history_.purge(position, free_wanted));
  }
  if (const Position position = due(of_listings_, saved); position != 0) {
    database_.snapshots().drop_all();
    end(of_listings_, position, {});
  }
  if (defragmenting_ == 0 && due(of_state_, saved) != 0) defragmenting_ = saved;
  if (defragmenting_ == 0) return;
  if (const std::optional<Status> outcome = database_.defragment()) {
    end(of_state_, std::exchange(defragmenting_, 0), *outcome);
  }
}

Position Purger::due(const Job& job, Position saved) const {
  const std::lock_guard lock(mutex_);
  return job.wanted > job.done && job.wanted <= saved ? job.wanted : 0;
}

void Purger::end(Job& job, Position position, const Status& outcome) {
  const std::lock_guard lock(mutex_);
  job.failure = outcome;
  if (outcome.ok()) {
    job.done = position;
  } else {
    job.failed = std::exchange(job.wanted, 0);
  }
}

}  // namespace rkv::storage
