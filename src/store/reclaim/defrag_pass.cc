#include "store/reclaim/defrag_pass.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/parse_number.h"
#include "store/files/state_folder.h"

namespace rkv::storage {
namespace {

// With 0, so that the set is never empty.
std::set<std::uint64_t> file_numbers(const FileLayout& files) {
  std::set<std::uint64_t> numbers = {0};
  for (const TableFile& each : files.tables) numbers.insert(each.number);
  for (const ValueFile& each : files.values) numbers.insert(each.number);
  return numbers;
}

std::uint64_t last_file_with_garbage(const FileLayout& files) {
  std::uint64_t last = 0;
  for (const ValueFile& each : files.values) {
    if (each.garbage > 0) last = each.number;
  }
  return last;
}

}  // namespace

DefragPass::DefragPass(rocksdb::DB& database)
    : database_(database), sequence_(database.GetLatestSequenceNumber()) {}

std::optional<Compaction> DefragPass::next(const FileLayout& files, std::uint64_t room) {
  if (outcome_) return std::nullopt;
  pass_waits(files);
  if (stage_ == Stage::kTables) {
    if (next_for_tables(files, UINT64_MAX)) return fail_without(next_for_tables(files, room));
    last_file_ = last_file_with_garbage(files);
    stage_ = Stage::kValues;
  }
  if (stage_ == Stage::kValues) {
    if (!files.values.empty() && files.values.front().number <= last_file_) {
      return fail_without(pick_copy(files, last_file_, room));
    }
    last_file_ = *file_numbers(files).rbegin();
    stage_ = Stage::kRemovals;
  }
  if (stage_ == Stage::kRemovals && !has_replaced_files(files)) {
    outcome_ = sync_folder(database_.GetName());
  }
  return std::nullopt;
}

void DefragPass::pass_waits(const FileLayout& files) {
  if (stage_ == Stage::kSnapshots) {
    std::uint64_t oldest = 0;  // there is none
    database_.GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest);
    if (oldest != 0 && oldest < sequence_) return;
    // `files` may be older than the end of the last snapshot.
    for (const TableFile& table : FileLayout::of(database_).tables) {
      if (table.is_being_compacted) awaited_.insert(table.number);
    }
    stage_ = Stage::kCompactions;
    return;
  }
  const auto is_awaited = [this](const TableFile& table) {
    return table.is_being_compacted && awaited_.contains(table.number);
  };
  if (stage_ != Stage::kCompactions || std::ranges::any_of(files.tables, is_awaited)) return;
  last_file_ = *file_numbers(files).rbegin();
  stage_ = Stage::kTables;
}

// A table that was written for a snapshot may have several values of one key.
std::optional<Compaction> DefragPass::next_for_tables(const FileLayout& files,
                                                      std::uint64_t room) const {
  if (std::optional<Compaction> merge = pick_merge(files, sequence_, room)) return merge;
  for (const TableFile& table : files.tables) {
    const bool is_old = table.number <= last_file_ && table.first_sequence <= sequence_;
    if (is_old && table.bytes <= room) return Compaction{{table.name}, table.level};
  }
  return std::nullopt;
}

bool DefragPass::has_replaced_files(const FileLayout& files) const {
  std::vector<std::string> names;
  if (!database_.GetEnv()->GetChildren(database_.GetName(), &names).ok()) return true;
  const std::set<std::uint64_t> in_use = file_numbers(files);
  return std::ranges::any_of(names, [&](const std::string& name) {
    const auto number = parse_number<std::uint64_t>(name.substr(0, name.find('.')));
    return (name.ends_with(".sst") || name.ends_with(".blob")) && number && *number <= last_file_ &&
           !in_use.contains(*number);
  });
}

std::optional<Compaction> DefragPass::fail_without(std::optional<Compaction> step) {
  if (!step) outcome_ = {StatusCode::kOverLimit, "its disk has no room to rewrite the state"};
  return step;
}

}  // namespace rkv::storage
