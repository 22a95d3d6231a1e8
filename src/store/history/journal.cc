#include "store/history/journal.h"

#include <utility>

#include "base/thresholds.h"

namespace rkv::kv {
namespace {

constexpr std::size_t kChunksMin = 16;  // memory is freed chunk by chunk

}  // namespace

void Journal::keep_history(std::size_t bytes_max, Position on_disk) {
  bytes_max_ = bytes_max;
  begun_ = first_ = last_ + 1;
  on_disk_ = has_history() && saved_ == last_ ? on_disk : 0;
  if (on_disk_ != 0) begun_ = on_disk_;
}

void Journal::begin(Position position) {
  last_ = position;
  if (!has_history()) begun_ = first_ = position + 1;
  replaced_bytes_ = 0;
}

std::size_t Journal::old_values_max() const {
  constexpr std::size_t kLeastWithoutDisk = std::size_t{32} << 20;
  if (on_disk_ == 0) return std::max(kLeastWithoutDisk, bytes_max_ / 2);
  return std::clamp(bytes_max_ / 4, thresholds().old_value_bytes / 4, thresholds().old_value_bytes);
}

Record Journal::add(const Change& change, const EntryInRange* before) {
  Record::Content content{last_,  change.key,    change.entry ? &*change.entry : nullptr,
                          before, has_history(), change.step};
  if (before != nullptr && has_history()) {
    replaced_bytes_ += before->value_size();
    content.keeps_old_value = before->missing_bytes == 0 &&
                              (replaced_bytes_ <= old_values_max() || before->modified > saved_);
    if (content.keeps_old_value) old_value_bytes_ += before->value.size();
    if (!content.keeps_old_value) lacks_values_at_ = last_;
  }
  char* const bytes = allocate(Record::size_of(content));
  Record::write(content, bytes);
  return Record(bytes);
}

char* Journal::allocate(std::size_t size) {
  if (chunks_.size() == hidden_ || chunks_.back().size - chunks_.back().used < size) {
    const std::size_t usual =
        has_history() ? std::min(bytes_max_ / kChunksMin, thresholds().journal_chunk_bytes)
                      : thresholds().journal_chunk_bytes;
    // Few long records would leave much of a usual chunk empty.
    const std::size_t chunk_size = size > usual / 4 ? size : usual;
    const std::size_t records = chunks_.empty() ? 0 : chunks_.back().starts.size();
    Chunk& chunk = chunks_.emplace_back();
    chunk.bytes = std::make_unique_for_overwrite<char[]>(chunk_size);
    chunk.size = chunk_size;
    chunk.starts.reserve(records);
    bytes_ += chunk_size;
  }
  Chunk& chunk = chunks_.back();
  chunk.last = changed_ = last_;
  chunk.starts.push_back(static_cast<std::uint32_t>(chunk.used));
  untaken_bytes_ += size;
  return chunk.bytes.get() + std::exchange(chunk.used, chunk.used + size);
}

RecordSlices Journal::take() {
  RecordSlices slices;
  for (auto chunk = chunks_.rbegin(); chunk != chunks_.rend() && chunk->taken < chunk->used;
       ++chunk) {
    slices.push_back(chunk->slice_from(std::exchange(chunk->taken, chunk->used)));
  }
  std::ranges::reverse(slices);
  untaken_bytes_ = 0;
  return slices;
}

void Journal::saved(Position position, Position on_disk) {
  saved_ = position;
  on_disk_ = on_disk == 0 ? 0 : std::max(on_disk, begun_);
  trim();
}

void Journal::purge(Position position) {
  purged_ = std::max(purged_, position);
  first_ = std::max(first_, position + 1);
}

bool Journal::expire(Position position) {
  position = std::min(position, saved_);
  if (position < begun_) return false;
  begun_ = position + 1;
  first_ = std::max(first_, begun_);
  for (; hidden_ < chunks_.size() && chunks_[hidden_].last <= position; ++hidden_) {
    bytes_ -= chunks_[hidden_].size;
  }
  saved(saved_, on_disk_);
  return true;
}

// With a history on disk, a chunk counts until it is saved, so that the history has no gap.
void Journal::trim() {
  const std::size_t bytes_max = has_history() ? bytes_max_ : thresholds().journal_chunk_bytes;
  while (bytes_ > bytes_max && (on_disk_ == 0 || chunks_[hidden_].last <= saved_)) {
    const Chunk& chunk = chunks_[hidden_++];
    bytes_ -= chunk.size;
    first_ = std::max(first_, chunk.last + 1);
  }
  for (; hidden_ > 0 && chunks_.front().last <= saved_; --hidden_) {
    dropped_ = chunks_.front().last;
    chunks_.pop_front();
  }
}

void Journal::visit_chunks_above(Position position, ChunkVisitor visit) const {
  if (chunks_.empty() || chunks_.back().last <= position) return;
  // Most readers are up to date.
  const bool is_in_last = chunks_.size() == 1 || chunks_[chunks_.size() - 2].last <= position;
  auto chunk = is_in_last ? chunks_.end() - 1
                          : std::ranges::upper_bound(chunks_, position, {}, &Chunk::last);
  const auto start = std::ranges::partition_point(chunk->starts, [&](std::uint32_t at) {
    return Record(chunk->bytes.get() + at).position() <= position;
  });
  auto first = static_cast<std::size_t>(start - chunk->starts.begin());
  while (chunk != chunks_.end() && visit(*chunk, std::exchange(first, 0))) ++chunk;
}

RecordSlices Journal::slices_above(Position position) const {
  RecordSlices slices;
  visit_chunks_above(position, [&slices](const Chunk& chunk, std::size_t first) {
    slices.push_back(chunk.slice_from(chunk.starts[first]));
    return true;
  });
  return slices;
}

void Journal::visit_above(Position position,
                          absl::FunctionRef<bool(std::string_view records)> visit) const {
  visit_chunks_above(position, [visit](const Chunk& chunk, std::size_t first) {
    return visit(std::string_view(chunk.bytes.get(), chunk.used).substr(chunk.starts[first]));
  });
}

std::size_t Journal::count_above(Position position) const {
  std::size_t count = 0;
  visit_chunks_above(position, [&count](const Chunk& chunk, std::size_t first) {
    count += chunk.starts.size() - first;
    return true;
  });
  return count;
}

Tally Journal::growth_above(Position position, const Range& range) const {
  Tally growth;
  visit_above(position, [&](std::string_view records) {
    return visit_records(records, [&](const Record& record) {
      if (range.contains(record.key())) growth += record.growth();
      return true;
    });
  });
  return growth;
}

}  // namespace rkv::kv
