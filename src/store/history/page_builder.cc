#include "store/history/page_builder.h"

#include <string>
#include <utility>

#include "base/thresholds.h"

namespace rkv::kv {

PageBuilder::PageBuilder(const Scan& scan, Position position)
    : scan_(scan),
      size_max_(scan.what == RangeWhat::kCount ? scan.counted_bytes_max : scan.size_max) {
  page_.position = position;
}

bool PageBuilder::add(const EntryInRange& entry) {
  if (has_gap()) end_gap(before(entry.key));
  passed_ = 0;
  const std::size_t size = size_of(entry);
  if (page_.count > 0 && (page_.count >= scan_.entries_max || size > size_max_ - size_)) {
    page_.more = true;
    return false;
  }
  size_ = size > size_max_ ? size_max_ : size_ + size;
  ++page_.count;
  page_.bytes += entry.key.size() + entry.value_size();
  page_.last = entry.key;
  last_skipped_.clear();
  if (scan_.what != RangeWhat::kCount) append(entry);
  return true;
}

void PageBuilder::append(const EntryInRange& entry) {
  const std::string_view value = scan_.what == RangeWhat::kEntries ? entry.value : "";
  page_.entries.push_back({std::string(entry.key), std::string(value), entry.version, entry.created,
                           entry.modified, entry.lease,
                           scan_.is_for_write ? entry.value_size() - value.size() : 0});
}

bool PageBuilder::skip(std::string_view key) {
  last_skipped_ = key;
  ++passed_;
  if (++skipped_ < thresholds().page_skipped_keys) return true;
  end_at_skipped_key();
  page_.more = true;
  return false;
}

ScanPage PageBuilder::finish() {
  if (!page_.more && has_gap()) end_gap(scan_.reverse ? scan_.first : scan_.end);
  return std::move(page_);
}

ScanPage PageBuilder::finish_early() {
  const bool is_full = page_.count >= scan_.entries_max;
  if (!last_skipped_.empty() && !is_full) end_at_skipped_key();
  page_.more = true;
  return finish();
}

void PageBuilder::end_at_skipped_key() {
  if (has_gap()) end_gap(behind(last_skipped_));
  page_.last = last_skipped_;
}

std::size_t PageBuilder::size_of(const EntryInRange& entry) const {
  return entry.key.size() + (scan_.what == RangeWhat::kKeys ? 0 : entry.value_size());
}

// ---- Gaps ----

std::string PageBuilder::before(std::string_view key) const {
  return scan_.reverse ? Range::of_key(key).end : std::string(key);
}

std::string PageBuilder::behind(std::string_view key) const {
  return scan_.reverse ? std::string(key) : Range::of_key(key).end;
}

bool PageBuilder::has_gap() const {
  constexpr std::size_t kOfPageMax = 8;
  return passed_ >= thresholds().gap_deleted_keys && page_.gaps.size() < kOfPageMax;
}

void PageBuilder::end_gap(std::string bound) {
  Range gap = scan_.range();
  if (page_.count > 0) (scan_.reverse ? gap.end : gap.first) = behind(page_.last);
  (scan_.reverse ? gap.first : gap.end) = std::move(bound);
  page_.gaps.push_back(std::move(gap));
}

}  // namespace rkv::kv
