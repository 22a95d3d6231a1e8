#include "store/cache/disk_page.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/thresholds.h"
#include "store/history/overlay.h"

namespace rkv::kv {
namespace {

// Reads only some parts of a range, and jumps over the rest.
class PartsCursor final : public EntryCursor {
 public:
  // `parts` are in ascending order. Both must outlive the object.
  PartsCursor(EntryCursor& entries, const std::vector<Range>& parts)
      : entries_(entries), parts_(parts) {}

  void seek(const Range& range, bool reverse) override {
    left_.clear();
    for (const Range& part : parts_) {
      if (Range common = part.common_with(range); !common.is_empty()) {
        left_.push_back(std::move(common));
      }
    }
    if (!reverse) std::ranges::reverse(left_);
    reverse_ = reverse;
    is_in_part_ = false;
  }
  const EntryInRange* next() override {
    const EntryInRange* entry = is_in_part_ ? entries_.next() : nullptr;
    for (; entry == nullptr && !left_.empty(); left_.pop_back()) {
      entries_.seek(left_.back(), reverse_);
      entry = entries_.next();
    }
    is_in_part_ = entry != nullptr;
    return entry;
  }
  std::size_t take_tombstones() override { return entries_.take_tombstones(); }

  bool may_have(std::string_view key) const {
    const auto behind = std::ranges::upper_bound(parts_, key, std::less<>(), &Range::first);
    return behind != parts_.begin() && std::prev(behind)->contains(key);
  }

 private:
  EntryCursor& entries_;
  const std::vector<Range>& parts_;
  std::vector<Range> left_;  // the next one is the last
  bool reverse_ = false;
  bool is_in_part_ = false;
};

// Nothing if a record lacks a value.
std::optional<ScanPage> page_by_records(Overlay overlay, const PageRequest& request,
                                        PartsCursor& entries) {
  for (const RecordSlice& slice : request.records) {
    visit_records(slice.bytes, [&](const Record& record) {
      if (entries.may_have(record.key())) overlay.add(record.bytes());
      return true;
    });
  }
  return overlay.page(entries, thresholds().page_read_bytes);
}

// Whether the page is of one key, and its entry shows that no later record has changed it.
bool is_unchanged(const PageRequest& request, EntryCursor& entries) {
  if (!request.scan.is_of_one_key()) return false;
  entries.seek(request.scan.range(), false);
  const EntryInRange* const entry = entries.next();
  return entry != nullptr && entry->modified <= request.wanted;
}

// Nothing if the history lacks a record or a value.
std::optional<ScanPage> listed_page(const PageRequest& request, Position base, PartsCursor& entries,
                                    SavedHistory& history) {
  const Scan& scan = request.scan;
  const bool is_past = request.wanted < base;
  if (is_past && is_unchanged(request, entries)) {
    return Overlay(scan, request.wanted, base).page(entries);
  }
  if (is_past && request.past != nullptr && request.past->extend(history, scan, base)) {
    Overlay overlay(scan, request.wanted, base);
    request.past->fill(scan, overlay);
    if (auto page = overlay.page(entries, thresholds().page_read_bytes, &history)) return page;
  }
  if (is_past && (!request.has_history || request.wanted < request.records_above)) {
    return std::nullopt;
  }
  return page_by_records(Overlay(scan, request.wanted, base), request, entries);
}

// Counts the present state, and takes back the later records. Nothing if the history lacks some.
std::optional<ScanPage> counted_page(const PageRequest& request, const CountPlan& plan,
                                     Position base, PartsCursor& entries, SavedHistory& history) {
  Tally growth;
  const auto add = [&](const Record& record) {
    if (record.position() > request.wanted && plan.range.contains(record.key())) {
      growth += record.growth();
    }
    return true;
  };
  if (request.wanted < request.records_above &&
      !history.read(request.wanted + 1, request.records_above, plan.range, add)) {
    return std::nullopt;
  }
  for (const RecordSlice& slice : request.records) {
    if (slice.last > request.wanted) visit_records(slice.bytes, add);
  }
  return count_by_plan(request.scan, plan, growth, [&](const Scan& edge) {
    return page_by_records(Overlay(edge, request.applied, base), request, entries);
  });
}

}  // namespace

ScanPage count_by_plan(const Scan& scan, const CountPlan& plan, const Tally& growth,
                       absl::FunctionRef<std::optional<ScanPage>(const Scan& edge)> read_present) {
  ScanPage page;
  Tally tally = plan.inner - growth;
  for (const Range& edge : plan.edges) {
    for (Scan rest{edge.first, edge.end, false, RangeWhat::kCount};;) {
      const std::optional<ScanPage> read = read_present(rest);
      RKV_CHECK(read.has_value(), "a count needs no value");
      tally += {read->count, read->bytes};
      page.gaps.insert(page.gaps.end(), read->gaps.begin(), read->gaps.end());
      if (!read->more) break;
      rest = rest_of(rest, *read);
    }
  }
  page.count = tally.keys;
  page.bytes = tally.bytes;
  page.more = plan.range.end != scan.end;
  if (page.more) page.last = plan.range.end.substr(0, plan.range.end.size() - 1);
  return page;
}

std::optional<ScanPage> read_page(const PageRequest& request, Position base, EntryCursor& entries,
                                  SavedHistory& history) {
  if (base > request.applied) return std::nullopt;
  PartsCursor parts(entries, request.parts);
  std::optional<ScanPage> page = request.count
                                     ? counted_page(request, *request.count, base, parts, history)
                                     : listed_page(request, base, parts, history);
  if (!page) page.emplace().gone = true;
  page->position = request.wanted;
  return page;
}

}  // namespace rkv::kv
