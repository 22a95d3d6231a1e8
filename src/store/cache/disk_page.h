#pragma once

#include <absl/functional/function_ref.h>

#include <memory>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "model/kv/scan.h"
#include "store/cache/key_counts.h"
#include "store/history/past_entries.h"
#include "store/history/records.h"
#include "store/history/saved_history.h"

namespace rkv::kv {

// A page that must be read from disk, with all that a reading thread needs for it.
struct PageRequest {
  Scan scan;
  Position wanted = 0;
  Position applied = 0;  // of the store, when the request was made
  // The records up to `applied`, above this position. It is at most that of the state on disk.
  Position records_above = 0;
  RecordSlices records;
  bool has_history = false;  // the records above `wanted` have the replaced values
  // Not null: a page of the past is made from the history on disk, and not from `records`.
  std::shared_ptr<PastEntries> past = {};
  // The page is counted by this plan, which is of the position `applied`.
  std::optional<CountPlan> count = {};
  std::vector<Range> parts = {};  // of the scan's range: the rest has no keys at listed()

  // The state whose keys are listed. ScanPage::gaps are of that state too.
  Position listed() const { return count ? applied : wanted; }
};

// The page of a scan with Scan::counts_all, without its position. `growth`: of the plan's range,
// since that position.
ScanPage count_by_plan(const Scan& scan, const CountPlan& plan, const Tally& growth,
                       absl::FunctionRef<std::optional<ScanPage>(const Scan& edge)> read_present);

// Reads the page from a state on disk, at the position `base`. Nothing if that state is newer than
// the request; then a new request must be made. For any thread.
std::optional<ScanPage> read_page(const PageRequest& request, Position base, EntryCursor& entries,
                                  SavedHistory& history);

}  // namespace rkv::kv
