#include "replication/twopc/unfinished_commits.h"

#include <utility>

#include "base/failpoint.h"

namespace rkv::twopc {

void UnfinishedCommits::add(const TxnId& id, const Commit& commit) {
  context_.ledger.pin(commit.record);
  commits_[id.incarnation][id.number] = commit;
}

UnfinishedCommits::Commit* UnfinishedCommits::get(const TxnId& id) {
  const auto commits = commits_.find(id.incarnation);
  return commits == commits_.end() ? nullptr : commits->second.find(id.number);
}

std::size_t UnfinishedCommits::size() const {
  std::size_t size = 0;
  for (const auto& [incarnation, commits] : commits_) size += commits.size();
  return size;
}

std::optional<TxnMark> UnfinishedCommits::first() {
  if (commits_.empty()) return std::nullopt;
  auto& [incarnation, commits] = *commits_.begin();
  return TxnMark{incarnation, commits.front().first};
}

bool UnfinishedCommits::decided(const TxnId& id) {
  Commit* const commit = get(id);
  if (commit == nullptr) return false;
  commit->is_durable = true;
  finish_if_complete(id, *commit);
  return true;
}

void UnfinishedCommits::acknowledged(const TxnId& id, Members from) {
  Commit* const commit = get(id);
  if (commit == nullptr) return;
  commit->missing &= ~from;
  finish_if_complete(id, *commit);
}

void UnfinishedCommits::move_members(const std::vector<std::size_t>& places) {
  std::vector<TxnId> moved;
  for_each([&moved](const TxnId& id, const Commit& /*commit*/) { moved.push_back(id); });
  for (const TxnId& id : moved) {
    Commit& commit = *get(id);
    Members missing = 0;
    for (std::size_t i = 0; i < places.size(); ++i) {
      const bool has_left = places[i] >= context_.members.size();
      if ((commit.missing & (1U << i)) != 0 && !has_left) missing |= 1U << places[i];
    }
    commit.missing = missing;
    finish_if_complete(id, commit);
  }
}

void UnfinishedCommits::finish_if_complete(const TxnId& id, const Commit& commit) {
  if (commit.missing != 0 || !commit.is_durable) return;
  RKV_FAILPOINT(twopc_before_finish);
  context_.ledger.append_lazily(Record::Type::kFinished, id);
  context_.ledger.unpin(commit.record);
  const auto commits = commits_.find(id.incarnation);
  commits->second.erase(id.number);
  if (commits->second.empty()) commits_.erase(commits);
}

void UnfinishedCommits::stop() {
  for_each([this](const TxnId& /*id*/, const Commit& commit) {
    records_of_stopped_.push_back(commit.record);
  });
  commits_.clear();
}

void UnfinishedCommits::end_stop() {
  for (const std::uint64_t record : std::exchange(records_of_stopped_, {})) {
    context_.ledger.unpin(record);
  }
}

}  // namespace rkv::twopc
