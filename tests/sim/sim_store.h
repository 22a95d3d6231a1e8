#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/random.h"
#include "sim/host.h"
#include "sim/memory_store.h"
#include "sim/scheduler.h"

namespace rkv::sim {

class SimStore;
using SharedState = std::shared_ptr<const kv::SavedState>;

// A replica's state on disk, over all its starts: the last one that was written completely.
class StateImage final : public EventHandler {
 public:
  // The arguments passed by reference must outlive the object.
  StateImage(Scheduler& scheduler, Host& host, std::uint64_t seed)
      : scheduler_(scheduler), host_(host), random_(seed) {}

  // The position that a crash now would leave.
  Position position() const { return state_->position; }
  const MembersAt& members() const { return state_->members; }
  // A copy of the state on disk, without its history and its counts.
  SharedState copy() const;
  // Replaces the state by such a copy, or by an empty state (null). No process may run.
  void replace(const SharedState& copy) {
    state_ = std::make_shared<kv::SavedState>(copy == nullptr ? kv::SavedState() : *copy);
  }

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  friend class SimStore;
  // The last process has ended by a cut of the power.
  const std::shared_ptr<kv::SavedState>& power_on();

  Scheduler& scheduler_;
  Host& host_;
  Random random_;
  std::shared_ptr<kv::SavedState> state_ = std::make_shared<kv::SavedState>();
  SimStore* store_ = nullptr;  // of the running process
  std::uint64_t process_ = 0;  // number of the process, which tells its events from those of
                               // earlier ones
};

// A store whose image on disk lags behind. A write of the image takes time, and a crash
// meanwhile tears only the files beside the state. Reads take time too, and end in any order. Each
// start draws the size of the cache, and that of the history on disk.
class SimStore final : public kv::MemoryStore {
 public:
  // Sees every change of the state when it is made.
  using Watcher = std::function<void(Position position, const std::vector<kv::Change>& changes,
                                     const kv::OtherChanges& others)>;
  // Sees the position of the image, before durable() returns it.
  using SavedWatcher = std::function<void(Position position)>;

  // Starts with the state of the image. `image` must outlive the object, and must not be used by
  // another store.
  SimStore(StateImage& image, bool may_evict, Watcher watcher, SavedWatcher saved_watcher);
  ~SimStore() override;
  SimStore(const SimStore&) = delete;
  SimStore& operator=(const SimStore&) = delete;

  void apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) override;
  void write_frozen() override;
  // From now on no read ends, as in a store that has reported a failure. `failed` counts them.
  void fail_reads(std::uint64_t& failed) { failed_reads_ = &failed; }

 private:
  friend class StateImage;
  void later(std::function<void()> task) override;
  std::uint64_t clock_s() const override;
  void begin_write();
  void end_write();

  StateImage& image_;
  const Watcher watcher_;
  const SavedWatcher saved_watcher_;
  const double slow_share_;  // of the reads
  std::vector<std::function<void()>> late_tasks_;
  std::uint64_t* failed_reads_ = nullptr;  // null: reads work
  Position writing_ = 0;                   // position of the write under way; 0: there is none
  bool again_ = false;                     // another write was requested meanwhile
};

}  // namespace rkv::sim
