#include "kv/page_builder.h"

#include <string>
#include <utility>

#include "base/thresholds.h"

namespace rkv::kv {

PageBuilder::PageBuilder(const Scan& scan, Position position) : scan_(scan) {
  page_.position = position;
}

bool PageBuilder::add(const EntryInRange& entry) {
  const std::size_t size = size_of(entry);
  if (page_.count > 0 && (page_.count >= scan_.entries_max || size > scan_.size_max - size_)) {
    page_.more = true;
    return false;
  }
  size_ = size > scan_.size_max ? scan_.size_max : size_ + size;
  ++page_.count;
  page_.last = entry.key;
  last_skipped_.clear();
  if (scan_.what == RangeWhat::kCount) return true;
  page_.entries.push_back({std::string(entry.key),
                           std::string(scan_.what == RangeWhat::kKeys ? "" : entry.value),
                           entry.version, entry.created, entry.modified, entry.lease});
  return true;
}

bool PageBuilder::skip(std::string_view key) {
  last_skipped_ = key;
  if (++skipped_ < thresholds().page_skipped_keys) return true;
  page_.last = key;
  page_.more = true;
  return false;
}

ScanPage PageBuilder::finish() { return std::move(page_); }

ScanPage PageBuilder::finish_early() {
  const bool is_full = page_.count >= scan_.entries_max;
  if (!last_skipped_.empty() && !is_full) page_.last = std::move(last_skipped_);
  page_.more = true;
  return finish();
}

std::size_t PageBuilder::size_of(const EntryInRange& entry) const {
  switch (scan_.what) {
    case RangeWhat::kEntries:
      return entry.key.size() + entry.value_size();
    case RangeWhat::kKeys:
      return entry.key.size();
    case RangeWhat::kCount:
      break;
  }
  return 0;
}

}  // namespace rkv::kv
