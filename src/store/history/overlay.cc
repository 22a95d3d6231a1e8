#include "store/history/overlay.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/thresholds.h"
#include "store/history/page_builder.h"

namespace rkv::kv {

Overlay::Overlay(const Scan& scan, Position wanted, Position base)
    : scan_(scan), wanted_(wanted), base_(base), order_{scan.reverse}, kept_(order_) {}

void Overlay::add(std::string_view records) {
  const auto [above, last] = std::minmax(wanted_, base_);
  visit_records(records, [&, above = above, last = last](const Record& record) {
    if (record.position() > above && record.position() <= last) add(record);
    return record.position() <= last;
  });
}

// Going back, only the record counts that has replaced the entry of the wanted state. Going
// forward, the last record of a key counts, also one that removes it.
void Overlay::add(const Record& record) {
  const std::string_view key = record.key();
  if (key < scan_.first || (!scan_.end.empty() && key >= scan_.end) || !is_covered(key)) return;
  if (wanted_ < base_) {
    const std::optional<EntryInRange> before = record.before();
    if (!before || before->modified > wanted_) return;
  }
  kept_.insert_or_assign(key, record);
  const std::size_t count_max =
      scan_.entries_max + (wanted_ < base_ ? 0 : thresholds().page_skipped_keys);
  if (kept_.size() > count_max) end_at(kept_.extract(std::prev(kept_.end())).key());
}

std::optional<ScanPage> Overlay::page(EntryCursor& entries, std::size_t read_max,
                                      SavedHistory* history) const {
  PageBuilder page(scan_, wanted_);
  const auto next = [&] {
    const EntryInRange* const entry = entries.next();
    page.note_tombstones(entries.take_tombstones());
    return entry;
  };
  entries.seek(scan_.range(), scan_.reverse);
  const EntryInRange* base = next();
  auto kept = kept_.begin();
  std::size_t read = 0;
  while (base != nullptr || kept != kept_.end()) {
    const bool is_kept_first =
        base == nullptr || (kept != kept_.end() && !order_(base->key, kept->first));
    const std::string_view key = is_kept_first ? kept->first : base->key;
    if (read > read_max || !is_covered(key)) return page.finish_early();
    std::optional<EntryInRange> entry;
    std::optional<Record> record;
    if (is_kept_first) {
      record = (kept++)->second;
      entry = wanted_ < base_ ? record->before() : record->entry();
    } else if (base->modified <= wanted_ || wanted_ >= base_) {
      entry = *base;
    }
    if (!(entry ? page.add(*entry) : page.skip(key))) return page.finish();
    if (entry && entry->missing_bytes != 0 && scan_.what == RangeWhat::kEntries) {
      if (!record || history == nullptr) return std::nullopt;
      if (!history->read_value(*record, Record::Side::kOld, page.last_value())) return std::nullopt;
    }
    if (base == nullptr || (is_kept_first && base->key != key)) continue;
    read += base->key.size() + base->value.size();
    base = next();
  }
  return end_ ? page.finish_early() : page.finish();
}

}  // namespace rkv::kv
