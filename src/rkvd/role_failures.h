#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/random.h"
#include "base/status.h"
#include "base/time.h"

namespace rkv::daemon {

// A role that fails repeatedly, to test how the cluster deals with it.
struct RoleFailure {
  std::string role;
  Duration between;  // mean time that it runs (MTBF)
  Duration repair;   // mean time that it is stopped (MTTR)
};

// Parses "ROLE:MTBF:MTTR", for example "acceptor:10:1". The times are in seconds, from 0.001 to
// 1,000,000, and may have a fraction. Fails with kInvalid and a reason for people.
Result<RoleFailure> parse_role_failure(std::string_view text);

// kInvalid if a failure names none of these roles, or two failures name the same.
Status check_roles(const std::vector<RoleFailure>& failures,
                   const std::vector<std::string_view>& roles);

// Stops roles of a replica and starts them again, after times that are exponentially distributed.
// Logs each stop and each start. For one thread.
class RoleFailures {
 public:
  // Everything that it uses; must outlive the object. `stop` and `start` are those of
  // replica::Manager.
  struct Environment {
    std::function<bool(std::string_view role)> stop;
    std::function<bool(std::string_view role)> start;
    std::function<TimePoint()> now;
    // Runs a task once at this time, never from within the call.
    std::function<void(TimePoint when, std::function<void()> task)> add_timer;
    Logger& logger;
  };

  // Begins. `roles` are those that the replica has. Fails as check_roles() does. With one seed,
  // each replica still draws times of its own.
  static Result<std::unique_ptr<RoleFailures>> begin(const std::vector<RoleFailure>& failures,
                                                     const std::vector<std::string_view>& roles,
                                                     std::uint64_t seed, ReplicaId replica,
                                                     Environment environment);
  RoleFailures(const RoleFailures&) = delete;
  RoleFailures& operator=(const RoleFailures&) = delete;

  // Number of times that a role was stopped.
  std::uint64_t stops() const { return stops_; }

 private:
  RoleFailures(std::uint64_t seed, ReplicaId replica, Environment environment);

  void run(const RoleFailure& failure);
  void stop(const RoleFailure& failure);
  void start(const RoleFailure& failure);
  void after(Duration delay, std::function<void()> task);
  Duration draw(Duration mean);

  const Environment environment_;
  const ReplicaId replica_;
  Random random_;
  std::uint64_t stops_ = 0;
  // Timers hold a weak pointer to it, so that none does anything after the object is gone.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::daemon
