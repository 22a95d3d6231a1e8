#include "server/replica/role_switch.h"

#include <utility>

#include "base/check.h"

namespace rkv::replica {

RoleSwitch::RoleSwitch(protocol::Protocol& protocol, env::LogDevice* log, Incarnation incarnation,
                       TurnQueue& queue)
    : protocol_(protocol), log_(log), incarnation_(incarnation), queue_(queue) {
  for (const std::string_view role : protocol_.roles()) {
    RKV_CHECK(log_ != nullptr, "a role needs a log to start again");
    states_.emplace(role, State::kRunning);
  }
}

bool RoleSwitch::stop(std::string_view role) {
  const auto found = states_.find(role);
  if (found == states_.end() || found->second != State::kRunning) return false;
  found->second = State::kStopped;
  ++failures_;
  ++stopped_;
  add({found->first, std::nullopt});
  return true;
}

bool RoleSwitch::start(std::string_view role) {
  const auto found = states_.find(role);
  if (found == states_.end() || found->second != State::kStopped) return false;
  found->second = State::kStarting;
  queue_.want_turn();
  unread_.push_back(found->first);
  return true;
}

// A role may still append records in the turn that stops it. Its start must find them.
void RoleSwitch::end_turn() {
  const std::weak_ptr<bool> alive = alive_;
  for (const std::string& role : std::exchange(unread_, {})) {
    log_->read_again([this, alive, role](env::LogDevice::Recovered log) {
      if (!alive.expired()) add({role, std::move(log)});
    });
  }
}

bool RoleSwitch::is_stopped(std::string_view role) const {
  const auto found = states_.find(role);
  return found != states_.end() && found->second != State::kRunning;
}

void RoleSwitch::add(Change change) {
  queue_.want_turn();
  changes_.push_back(std::move(change));
}

void RoleSwitch::turn(Position applied, TimePoint now, protocol::Effects& effects,
                      const std::vector<Observer*>& observers) {
  for (Change& change : std::exchange(changes_, {})) {
    for (Observer* each : observers) each->on_role_switch(change.role, change.log.has_value());
    if (!change.log) {
      protocol_.stop_role(change.role, now, effects);
      continue;
    }
    states_.at(change.role) = State::kRunning;
    --stopped_;
    for (Observer* each : observers) each->on_recover(change.log->hard_state);
    protocol_.start_role(change.role, {applied, incarnation_, std::move(*change.log)}, now,
                         effects);
  }
}

}  // namespace rkv::replica
