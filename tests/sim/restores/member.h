#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/log.h"
#include "model/cluster/lineage.h"
#include "replication/restore/participant.h"
#include "sim/restores/world.h"
#include "sim/sim_timers.h"

namespace rkv::sim::restores {

// A member with the product's participant. Its disk and its replication are models: it acknowledges
// writes by itself whenever it does not hold, which is more than any protocol does.
class Member final : private restore::Host {
 public:
  Member(World& world, ReplicaId id, const restore::Configuration& configuration);

  void start();
  void crash();  // it starts again later
  // It comes back empty, with the id of this cluster in its options.
  void lose_disk(const ClusterId& cluster);
  // It comes back with the disk that it had at its first start, if a restore has come since.
  void go_back_to_image();
  // An admin removes it, if it is down and all others serve. Nobody tells it.
  void remove();
  // It asks a peer whether the cluster has left it behind.
  void meet(const Member& peer);
  // A client writes, or an admin changes the cluster.
  void write();
  void change_configuration();

  // Null while it is down.
  restore::Participant* participant() { return process_ ? process_->participant.get() : nullptr; }
  restore::MemberState state() const override { return state_; }
  enum class Disk { kCurrent, kEmpty, kOldImage, kRemoved };
  Disk disk() const { return disk_; }
  bool serves() const { return process_ && !process_->is_paused && disk_ == Disk::kCurrent; }
  bool is_left_behind() const { return is_left_behind_; }
  bool has_leftovers() const { return mark_ || staged_; }

 private:
  struct Staged {
    restore::Plan plan;
    std::string records = {};
    restore::StagingState state = {};
  };
  struct Process {
    SimTimers timers;
    bool is_paused = false;
    TimePoint disk_free_at = {};
    std::unique_ptr<restore::Participant> participant = nullptr;
  };

  bool is_admitted() const override { return disk_ != Disk::kOldImage; }
  std::uint64_t random_number() override { return world_.random.next(); }
  Result<Position> first_revision(Position known, Position wanted) const override;
  void begin_staging(const restore::Plan& plan) override;
  void stage(std::string records) override;
  void finish_staging() override;
  restore::StagingState staging() const override { return staged_->state; }
  void drop_staging() override;
  void pause(const std::string& reason) override;
  void resume() override;
  void write_mark(const std::optional<restore::Plan>& plan, std::function<void()> done) override;
  void write_decision(std::function<void()> done) override;
  void restart() override;
  void call(ReplicaId to, const restore::PeerMessage& message,
            std::function<void(const Result<restore::PeerMessage>& answer)> done) override;

  void on_disk(std::function<void()> task);
  void step(const std::string& name);
  void check_decision();
  void swap();
  Lineage lineage() const;

  World& world_;
  NullLogger logger_;
  // The disk.
  restore::MemberState state_;
  std::optional<restore::Plan> mark_;
  std::shared_ptr<Staged> staged_;
  bool is_decided_ = false;
  Disk disk_ = Disk::kCurrent;
  FormerIds former_;
  bool is_left_behind_ = false;
  restore::MemberState image_;
  TimePoint down_until_;
  std::shared_ptr<Process> process_;
};

}  // namespace rkv::sim::restores
