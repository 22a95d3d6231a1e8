#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "base/status.h"
#include "client/core/client.h"
#include "rkv/history/later_deletes.h"
#include "rkv/history/review.h"
#include "rkv/history/undo_key.h"
#include "rkv/history/undo_plan.h"
#include "rkv/history/undo_search.h"

namespace rkv::cli {

// The two steps of an undo. The first one reads all that the second one writes, because those
// writes may push the revisions out of the history. Every function blocks.
class UndoRun {
 public:
  // Gets each key of a step once.
  using Listener = absl::FunctionRef<void(const UndoKey& key, UndoKey::Verdict verdict)>;
  struct Settings {
    bool with_leases = false;
    bool is_dry = false;  // write() will not be called
  };

  // Both references must outlive the object.
  UndoRun(client::Client& client, UndoPlan& plan, Settings settings)
      : client_(client), plan_(plan), settings_(settings) {}

  // Judges the keys of a range, and adds their writes to the plan. Call it for ranges that do not
  // overlap.
  Status plan(const client::Range& range, const UndoSpan& span, Listener listener);
  // In its place: judges the keys of an earlier run's plan anew.
  Status plan_again(const LaterDeletes& deletes, Listener listener);
  // Makes the planned writes, and judges a key anew if it has changed meanwhile. `listener` gets
  // kPut, kOverwritten and kRemove once they are done. A stop signal ends it as kUnavailable.
  Status write(LaterDeletes& deletes, Listener listener);

  // From the first to the last of its writes; empty if there was none.
  Revisions written() const { return written_; }

 private:
  Status read_entries(std::span<UndoKey* const> keys);
  Result<bool> may_use(kv::LeaseId lease);
  Status judge(UndoBatch& batch, bool reads_all, Listener listener);
  Status plan_batch(UndoBatch batch, Listener listener);
  Status write_batch(UndoBatch batch, LaterDeletes& deletes, Listener listener);

  client::Client& client_;
  UndoPlan& plan_;
  const Settings settings_;
  std::map<kv::LeaseId, bool> usable_leases_;  // of one batch
  std::vector<bool> is_dropped_;               // by plan_again(), for each number of a key
  Revisions written_{1, 0};
};

}  // namespace rkv::cli
