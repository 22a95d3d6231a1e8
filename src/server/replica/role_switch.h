#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/log_device.h"
#include "replication/protocol/protocol.h"
#include "server/replica/observer.h"
#include "server/replica/turn_queue.h"

namespace rkv::replica {

// Stops roles of the protocol and starts them again while the others run, to test failures. For one
// thread.
class RoleSwitch {
 public:
  // All arguments must outlive the object; `log` is null for a protocol without roles.
  RoleSwitch(protocol::Protocol& protocol, env::LogDevice* log, Incarnation incarnation,
             TurnQueue& queue);

  // Stops a role in the next turn; the role forgets all data in memory. False if there is no such
  // role, or it is not running.
  bool stop(std::string_view role);
  // Starts a stopped role again when the log has been read, after the next turn. This thread is
  // blocked while the disk reads. False if there is no such role, or it is running or starting.
  bool start(std::string_view role);

  bool has_work() const { return !changes_.empty() || !unread_.empty(); }
  // Call this in a turn, before its events. `applied`: the last position that the state includes.
  void turn(Position applied, TimePoint now, protocol::Effects& effects,
            const std::vector<Observer*>& observers);
  // Call this when the records of the turn are appended to the log.
  void end_turn();

  // A role that is starting counts as stopped.
  bool is_stopped(std::string_view role) const;
  std::uint64_t failures() const { return failures_; }  // roles that were stopped
  std::uint64_t stopped() const { return stopped_; }    // of those, not running again, now

 private:
  enum class State { kRunning, kStopped, kStarting };
  struct Change {
    std::string role;
    std::optional<env::LogDevice::Recovered> log;  // to start from; none: the role stops
  };
  void add(Change change);

  protocol::Protocol& protocol_;
  env::LogDevice* const log_;
  const Incarnation incarnation_;
  TurnQueue& queue_;
  std::map<std::string, State, std::less<>> states_;
  std::vector<Change> changes_;      // for the next turn
  std::vector<std::string> unread_;  // starting roles for which the log is yet to be read
  std::uint64_t failures_ = 0;
  std::uint64_t stopped_ = 0;
  // Callbacks of the log hold this weakly: none runs after the object is gone.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::replica
