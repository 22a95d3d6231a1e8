#pragma once

#include <cstdint>
#include <deque>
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

// A replica's state on disk, over all its starts: the last one that was written completely.
class StateImage final : public EventHandler {
 public:
  // The arguments passed by reference must outlive the object.
  StateImage(Scheduler& scheduler, Host& host, std::uint64_t seed)
      : scheduler_(scheduler), host_(host), random_(seed) {}

  // The position that a crash now would leave.
  Position position() const { return state_->applied(); }
  const MembersAt& members() const { return state_->members(); }
  // copy() returns a copy of the state on disk. The other function replaces the state by such a
  // copy, or by an empty state (null); no process may run.
  std::shared_ptr<const kv::MemoryStore> copy() const {
    return std::make_shared<kv::MemoryStore>(*state_);
  }
  void replace(const std::shared_ptr<const kv::MemoryStore>& copy) {
    state_ = copy == nullptr ? std::make_unique<kv::MemoryStore>()
                             : std::make_unique<kv::MemoryStore>(*copy);
  }

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  friend class SimStore;

  Scheduler& scheduler_;
  Host& host_;
  Random random_;
  std::unique_ptr<kv::MemoryStore> state_ = std::make_unique<kv::MemoryStore>();
  SimStore* store_ = nullptr;  // of the running process
  std::uint64_t process_ = 0;  // number of the process, which tells its events from those of
                               // earlier ones
};

// A store whose image on disk lags behind. A write of the image takes time, and has no effect
// unless it is complete.
class SimStore final : public kv::Store {
 public:
  // Sees every change of the state when it is made.
  using Watcher = std::function<void(Position position, const std::vector<kv::Change>& changes,
                                     const kv::OtherChanges& others)>;
  // Sees the position of the image, before durable() returns it.
  using SavedWatcher = std::function<void(Position position)>;

  // Starts with the state of the image. `image` must outlive the object, and must not be used by
  // another store.
  SimStore(StateImage& image, Watcher watcher, SavedWatcher saved_watcher);
  ~SimStore() override;
  SimStore(const SimStore&) = delete;
  SimStore& operator=(const SimStore&) = delete;

  void get(std::string_view key, GetDone done) override { state_.get(key, std::move(done)); }
  // In some starts the answer comes later, so that commands wait to be applied.
  void get_head(std::string_view key, GetDone done) override;
  std::optional<std::size_t> find_value_size(std::string_view key) const override {
    return state_.find_value_size(key);
  }
  void scan(const kv::Scan& scan, ScanDone done) override { state_.scan(scan, std::move(done)); }
  Position pin() override { return state_.pin(); }
  void unpin(Position at) override { state_.unpin(at); }
  void release_up_to(Position at, std::string_view bound, bool reverse) override {
    state_.release_up_to(at, bound, reverse);
  }
  void apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) override;
  void visit_replies(ReplyVisitor visitor) const override { state_.visit_replies(visitor); }
  std::uint64_t epoch() const override { return state_.epoch(); }
  const MembersAt& members() const override { return state_.members(); }
  const kv::Coordination& coordination() const override { return state_.coordination(); }
  void keep_history(std::size_t bytes_max) override { state_.keep_history(bytes_max); }
  kv::EventPage events(const kv::EventQuery& query) const override { return state_.events(query); }
  void freeze() override { frozen_ = applied(); }
  void write_frozen() override;
  void set_durable_listener(DurableListener listener) override { listener_ = std::move(listener); }
  void hash(HashDone done) override { state_.hash(std::move(done)); }
  Position applied() const override { return state_.applied(); }
  Position durable() const override { return durable_; }
  std::uint64_t keys() const override { return state_.keys(); }
  std::uint64_t bytes() const override { return state_.bytes(); }

 private:
  friend class StateImage;
  struct Unwritten {
    Position position = 0;
    std::vector<kv::Change> changes;
    kv::OtherChanges others;
  };
  void begin_write();
  void finish_write();

  StateImage& image_;
  const Watcher watcher_;
  const SavedWatcher saved_watcher_;
  kv::MemoryStore state_;
  DurableListener listener_;
  const double late_share_;  // of the calls of get_head()
  std::deque<std::function<void()>> late_answers_;
  std::deque<Unwritten> unwritten_;  // in the state but not in the image
  Position durable_ = 0;
  Position frozen_ = 0;
  Position writing_ = 0;  // position of the write under way; 0: there is none
  bool again_ = false;    // another write was requested meanwhile
};

}  // namespace rkv::sim
