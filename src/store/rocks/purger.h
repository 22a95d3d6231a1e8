#pragma once

#include <cstdint>
#include <mutex>

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/purge.h"
#include "store/files/history_files.h"
#include "store/rocks/rocks_database.h"

namespace rkv::storage {

// Runs the purges of a store. Concurrent purges share their work. Their progress is not durable, so
// a purge after a restart does the work again.
class Purger {
 public:
  // Both must outlive the object.
  Purger(RocksDatabase& database, HistoryFiles& history) : database_(database), history_(history) {}

  // These two are thread-safe. See kv::Store::purge().
  Result<bool> ask(const kv::Purge& purge);
  Position history_purged() const;

  // For the thread that saves the state, between two saves. It blocks while it copies a file of
  // the history. `saved`: the position of the state on disk. `free_wanted`: see HistoryFiles.
  void step(Position saved, std::uint64_t free_wanted);

 private:
  struct Job {
    Position wanted = 0;
    Position done = 0;
    Position failed = 0;  // of a failure that no caller has got yet
    Status failure;
  };

  // 0 if there is nothing to do yet.
  Position due(const Job& job, Position saved) const;
  void end(Job& job, Position position, const Status& outcome);

  RocksDatabase& database_;
  HistoryFiles& history_;
  Position defragmenting_ = 0;  // the position of the pass under way; 0: none
  mutable std::mutex mutex_;
  // Under mutex_:
  Job of_history_;
  Job of_state_;
  Job of_listings_;  // drops the states that are kept for them
};

}  // namespace rkv::storage
