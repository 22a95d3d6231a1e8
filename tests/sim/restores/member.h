#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/log.h"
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
  // A client writes, or an admin changes the cluster.
  void write();
  void change_configuration();

  // Null while it is down.
  restore::Participant* participant() { return process_ ? process_->participant.get() : nullptr; }
  restore::MemberState state() const override { return state_; }
  bool serves() const { return process_ && !process_->is_paused && !is_empty_; }
  bool is_empty() const { return is_empty_; }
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

  World& world_;
  NullLogger logger_;
  // The disk.
  restore::MemberState state_;
  std::optional<restore::Plan> mark_;
  std::shared_ptr<Staged> staged_;
  bool is_decided_ = false;
  bool is_empty_ = false;
  std::shared_ptr<Process> process_;
};

}  // namespace rkv::sim::restores
