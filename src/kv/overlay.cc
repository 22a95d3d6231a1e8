#include "kv/overlay.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/thresholds.h"
#include "kv/page_builder.h"

namespace rkv::kv {

Overlay::Overlay(const Scan& scan, Position wanted, Position base)
    : scan_(scan), wanted_(wanted), base_(base), order_{scan.reverse}, kept_(order_) {}

void Overlay::add(std::string_view records, bool copies) {
  const auto [above, last] = std::minmax(wanted_, base_);
  visit_records(records, [&, above = above, last = last](const Record& record) {
    if (record.position() > above && record.position() <= last) add(record, copies);
    return record.position() <= last;
  });
}

// Going back, only the record counts that has replaced the entry of the wanted state. Going
// forward, the last record of a key counts, also one that removes it.
void Overlay::add(const Record& record, bool copies) {
  const std::string_view key = record.key();
  if (key < scan_.first || (!scan_.end.empty() && key >= scan_.end) || !is_covered(key)) return;
  if (wanted_ < base_) {
    const std::optional<EntryInRange> before = record.before();
    if (!before || before->modified > wanted_) return;
  }
  Kept kept{record.bytes().data(), nullptr};
  if (copies) {
    kept.copy = std::make_unique_for_overwrite<char[]>(record.size());
    kept.record = kept.copy.get();
    std::ranges::copy(record.bytes(), kept.copy.get());
    copied_bytes_ += record.size();
  }
  const std::string_view kept_key = Record(kept.record).key();
  kept_.insert_or_assign(kept_key, std::move(kept));
  const std::size_t count_max =
      scan_.entries_max + (wanted_ < base_ ? 0 : thresholds().page_skipped_keys);
  while (kept_.size() > count_max ||
         (copied_bytes_ > thresholds().page_read_bytes && kept_.size() > 1)) {
    const auto last = std::prev(kept_.end());
    end_ = last->first;
    if (last->second.copy != nullptr) copied_bytes_ -= Record(last->second.record).size();
    kept_.erase(last);
  }
}

std::optional<ScanPage> Overlay::page(NextEntry next, std::size_t read_max) const {
  PageBuilder page(scan_, wanted_);
  const EntryInRange* base = next();
  auto kept = kept_.begin();
  std::size_t read = 0;
  while (base != nullptr || kept != kept_.end()) {
    const bool is_kept_first =
        base == nullptr || (kept != kept_.end() && !order_(base->key, kept->first));
    const std::string_view key = is_kept_first ? kept->first : base->key;
    if (read > read_max || !is_covered(key)) return page.finish_early();
    std::optional<EntryInRange> entry;
    if (is_kept_first) {
      const Record record((kept++)->second.record);
      entry = wanted_ < base_ ? record.before() : record.entry();
    } else if (base->modified <= wanted_ || wanted_ >= base_) {
      entry = *base;
    }
    if (!(entry ? page.add(*entry) : page.skip(key))) return page.finish();
    if (entry && entry->missing_bytes != 0 && scan_.what == RangeWhat::kEntries)
      return std::nullopt;
    if (base == nullptr || (is_kept_first && base->key != key)) continue;
    read += base->key.size() + base->value.size();
    base = next();
  }
  return end_ ? page.finish_early() : page.finish();
}

std::optional<ScanPage> read_page(const PageRequest& request, Position base, NextEntry next,
                                  ReadHistory read_history) {
  if (base > request.applied) return std::nullopt;
  ScanPage gone;
  gone.gone = true;
  gone.position = request.wanted;
  if (base > request.wanted && !request.has_history) return gone;
  Overlay overlay(request.scan, request.wanted, base);
  if (request.wanted < std::min(base, request.records_above)) {
    const bool is_whole = read_history(request.wanted + 1, [&](std::string_view records) {
      return visit_records(records, [&](const Record& record) {
        if (record.position() > request.records_above) return false;
        overlay.add(record.bytes(), true);
        return true;
      });
    });
    if (!is_whole) return gone;
  }
  for (const RecordSlice& slice : request.records) overlay.add(slice.bytes);
  std::optional<ScanPage> page = overlay.page(next, thresholds().page_read_bytes);
  return page ? page : gone;
}

}  // namespace rkv::kv
