#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "base/env/log_device.h"
#include "base/ids.h"
#include "sim/invariants.h"

namespace rkv::sim {

// A log device that reports its contents to the invariants before it reports them to the replica.
class WatchedLog final : public env::LogDevice {
 public:
  // The position of the replica's state that would survive a crash.
  using Saved = std::function<Position()>;

  // `invariants` must outlive the object.
  WatchedLog(std::unique_ptr<env::LogDevice> device, ReplicaId self, Invariants& invariants,
             Saved saved);
  ~WatchedLog() override;
  WatchedLog(const WatchedLog&) = delete;
  WatchedLog& operator=(const WatchedLog&) = delete;

  Recovered take_recovered() override { return std::move(recovered_); }
  void read_again(ReadDone done) override;
  BatchNumber append(Batch batch) override;
  // The last batch that the invariants know to be durable. The device may have more, but has not
  // reported them yet.
  BatchNumber durable() const override { return durable_; }
  void set_durable_listener(DurableListener listener) override { listener_ = std::move(listener); }
  void truncate(Position slot) override;
  void set_live_records(LiveRecords live) override { device_->set_live_records(std::move(live)); }
  void keep_old(const OldLimits& limits) override { device_->keep_old(limits); }
  void read_settled(const SettledWanted& wanted, SettledDone done) override {
    device_->read_settled(wanted, std::move(done));
  }
  bool has_room() override { return device_->has_room(); }
  bool has_room_to_free() override { return device_->has_room_to_free(); }
  bool has_room_to_catch_up() override { return device_->has_room_to_catch_up(); }
  std::uint64_t size() const override { return device_->size(); }

 private:
  void became_durable(BatchNumber durable);

  const std::unique_ptr<env::LogDevice> device_;
  const ReplicaId self_;
  Invariants& invariants_;
  const Saved saved_;
  Recovered recovered_;
  DurableListener listener_;
  std::deque<Batch> appended_;  // appended and not durable yet
  BatchNumber durable_ = 0;
};

}  // namespace rkv::sim
