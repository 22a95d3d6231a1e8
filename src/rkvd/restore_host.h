#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "os/net/loop_timers.h"
#include "replication/restore/participant.h"
#include "rkvd/node.h"
#include "server/datadir/replica_data.h"
#include "server/datadir/staging.h"
#include "server/members/changes.h"
#include "server/peers/meetings.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"

namespace rkv::daemon {

// Connects the participant of restores with the disk, the peers and the clients of a replica. For
// the loop's thread.
class RestoreHost final : private restore::Host {
 public:
  // All of them outlive the object.
  struct Parts {
    const Node::Environment& node;
    datadir::ReplicaData& data;
    const replica::Manager& manager;
    const members::Changes& changes;
    peers::Meetings& meetings;
    peers::Peers& peers;
    peers::PeerService& peer_service;
  };
  explicit RestoreHost(const Parts& parts);

  restore::Participant& participant() { return participant_; }

 private:
  restore::MemberState state() const override;
  Status check_files() const override;
  bool is_admitted() const override { return parts_.meetings.admission().problem().empty(); }
  std::uint64_t random_number() override;
  Result<Position> first_revision(Position known, Position wanted) const override;
  void begin_staging(const restore::Plan& plan) override;
  void stage(std::string records) override { staging_.add(std::move(records)); }
  void finish_staging() override { staging_.finish(); }
  restore::StagingState staging() const override { return staging_.state(); }
  void drop_staging() override { staging_.drop(); }
  void pause(const std::string& reason) override;
  void resume() override { parts_.meetings.hold({}); }
  void write_mark(const std::optional<restore::Plan>& plan, std::function<void()> done) override;
  void write_decision(std::function<void()> done) override;
  void restart() override { parts_.node.restart_at_once("to start again with the restored data"); }
  void call(ReplicaId to, const restore::PeerMessage& message,
            std::function<void(const Result<restore::PeerMessage>& answer)> done) override;

  std::string problem() const;

  const Parts parts_;
  net::LoopTimers timers_{parts_.node.loop};
  datadir::Staging staging_{parts_.data.files};
  std::list<std::unique_ptr<peers::PeerChannel>> channels_;  // one for each call under way
  restore::Participant participant_;
};

}  // namespace rkv::daemon
