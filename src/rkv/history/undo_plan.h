#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/cluster/lineage.h"
#include "rkv/history/review.h"
#include "rkv/history/undo_key.h"
#include "rkv/io/spool.h"

namespace rkv::cli {

// The writes of an undo, with their values. Its file lets a later run go on without the history.
// readme.txt here has the format.
class UndoPlan {
 public:
  struct Summary {
    Lineage lineage;
    Revisions revisions;
    Position present = 0;  // the keys were judged as of this revision, or a later one
    std::vector<client::Range> ranges;
    std::string range_words;  // the options that have named them, for the shell
    bool with_leases = false;
    std::uint64_t left_alone = 0;
  };

  // A new plan is add() for each key, and then keep(). If that fails, the plan works without a
  // file.
  Status add(const UndoKey& key);
  Status keep(const Summary& summary);
  // In their place: takes the file of an earlier run, and checks all of it. See Spool::open().
  Result<Summary> open(const std::string& path);
  // Empty without a file.
  const std::string& path() const { return spool_.path(); }

  // Hands over the keys in their order, with their numbers. It ends with the first failure.
  Status visit(absl::FunctionRef<Status(UndoKey key)> take) const;
  // The keys below this number need no further write. The note is not synced, and may fail: a later
  // run judges each key anyway.
  void note_finished(std::uint64_t count);
  std::uint64_t finished() const { return finished_; }  // as open() has found it
  Status remove_file() const;

 private:
  Spool spool_;
  std::uint64_t keys_end_ = 0;  // an offset in the spool
  std::uint64_t finished_ = 0;
};

}  // namespace rkv::cli
