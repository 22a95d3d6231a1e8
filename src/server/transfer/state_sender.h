#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/env/state_files.h"
#include "base/env/timers.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"

namespace rkv::transfer {

// Sends the whole state of this replica to others, to one of them at a time. For one thread.
class StateSender {
 public:
  struct Options {
    std::uint64_t bytes_per_second = 0;  // 0: as fast as the other replica takes them
    // A copy that is not used for this long is dropped. Another replica gets its turn sooner.
    Duration copy_idle_max = seconds(60);
    Duration turn_idle_max = seconds(10);
    // The receiver needs the writes after the copy. They are kept for this long after its last
    // call, in which it starts with the state.
    Duration log_kept = seconds(120);
  };
  // `keep_log` keeps more of the log on disk until a time. Everything passed by reference must
  // outlive the object.
  using KeepLog = std::function<void(TimePoint until)>;
  StateSender(env::StateSource& source, KeepLog keep_log, env::Timers& timers, Logger& logger,
              const Options& options);
  ~StateSender();
  StateSender(const StateSender&) = delete;
  StateSender& operator=(const StateSender&) = delete;

  // Makes a copy for this replica. kBusy: another replica has its turn. kUnavailable: this state is
  // of no use, or cannot be copied now. The files of a large state take long to hash. If the
  // replica asks again meanwhile, the new call gets that copy, and the earlier one ends as kBusy.
  using FilesDone = std::move_only_function<void(Result<env::StateFiles> files)>;
  void files(ReplicaId to, const env::StateWanted& wanted, FilesDone done);
  // This replica has the whole state: another one may have its turn.
  void done_with(ReplicaId receiver);
  // Reads a part of the copy. kUnavailable: the copy is gone.
  using PartDone = std::move_only_function<void(Result<env::StatePart> part)>;
  void part(ReplicaId to, const env::StatePartWanted& wanted, PartDone done);

  std::uint64_t sent_bytes() const { return sent_bytes_; }  // since the start

 private:
  void copied(const Result<env::StateFiles>& copy);
  void used_by(ReplicaId receiver);
  void look_for_idle();
  void read(const env::StatePartWanted& wanted, PartDone done);
  TimePoint time_for(std::uint64_t bytes);

  env::StateSource& source_;
  const KeepLog keep_log_;
  env::Timers& timers_;
  Logger& logger_;
  const Options options_;
  ReplicaId receiver_;        // that has its turn, or had it last
  TimePoint used_at_;         // by the receiver
  std::uint64_t copies_ = 0;  // made since the start; the last one is the present one
  bool has_copy_ = false;     // the present copy is complete
  bool is_copying_ = false;   // it is being made
  FilesDone waiting_;         // for it
  Position above_ = 0;        // as that call wants it
  TimePoint next_part_at_;    // with a limited rate
  std::uint64_t sent_bytes_ = 0;
  env::Timers::Id idle_timer_ = 0;
  // Tasks of the source and the timers hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::transfer
