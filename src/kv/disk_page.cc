#include "kv/disk_page.h"

#include "base/thresholds.h"
#include "kv/overlay.h"

namespace rkv::kv {
namespace {

// Nothing if the history lacks a record or a value.
std::optional<ScanPage> overlaid_page(const PageRequest& request, Position base,
                                      EntryCursor& entries, SavedHistory* history) {
  const Scan& scan = request.scan;
  Overlay overlay(scan, request.wanted, base);
  if (history != nullptr) {
    if (!request.past->extend(*history, scan, base)) return std::nullopt;
    request.past->fill(scan, overlay);
  } else {
    for (const RecordSlice& slice : request.records) overlay.add(slice.bytes);
  }
  entries.seek(scan.range(), scan.reverse);
  return overlay.page([&entries] { return entries.next(); }, thresholds().page_read_bytes, history);
}

}  // namespace

std::optional<ScanPage> read_page(const PageRequest& request, Position base, EntryCursor& entries,
                                  SavedHistory& history) {
  if (base > request.applied) return std::nullopt;
  const bool is_past = request.wanted < base;
  std::optional<ScanPage> page;
  if (is_past && request.past != nullptr) page = overlaid_page(request, base, entries, &history);
  if (!page && (!is_past || (request.has_history && request.wanted >= request.records_above))) {
    page = overlaid_page(request, base, entries, nullptr);
  }
  if (!page) page.emplace().gone = true;
  page->position = request.wanted;
  return page;
}

}  // namespace rkv::kv
