#pragma once

#include <memory>
#include <optional>

#include "base/ids.h"
#include "kv/past_entries.h"
#include "kv/records.h"
#include "kv/saved_history.h"
#include "kv/scan.h"

namespace rkv::kv {

// A page that must be read from disk, with all that a reading thread needs for it.
struct PageRequest {
  Scan scan;
  Position wanted = 0;
  Position applied = 0;  // of the store, when the request was made
  // The records up to `applied`, above this position. It is at most that of the state on disk.
  Position records_above = 0;
  RecordSlices records;
  bool has_history = false;  // the records above `wanted` have the replaced entries
  // Not null: a page of the past is made from the history on disk, and not from `records`.
  std::shared_ptr<PastEntries> past = {};
};

// Reads the page from a state on disk, at the position `base`. Nothing if that state is newer than
// the request; then a new request must be made. For any thread.
std::optional<ScanPage> read_page(const PageRequest& request, Position base, EntryCursor& entries,
                                  SavedHistory& history);

}  // namespace rkv::kv
