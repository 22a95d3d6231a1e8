#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/status.h"
#include "model/restore/messages.h"

namespace rkv::restore {

// How far the staging of a restore has come.
struct StagingState {
  Status failure;
  std::uint64_t queued_bytes = 0;
  std::optional<Hash> hash;  // set when the new replica is complete and durable
};

// The replica in which a Participant runs: rkvd, or one of the simulator. No function blocks. Each
// callback runs in a later turn, and not after the participant is destroyed.
class Host {
 public:
  virtual ~Host() = default;

  virtual MemberState state() const = 0;
  // Why the files of this replica cannot be replaced, whatever the new data is.
  virtual Status check_files() const { return {}; }
  // False while its disk may be an old copy, which could have forgotten a restore.
  virtual bool is_admitted() const = 0;
  virtual std::uint64_t random_number() = 0;
  // As posix::first_revision(). If `wanted` is 0, the clock gives it.
  virtual Result<Position> first_revision(Position known, Position wanted) const = 0;

  // These build the new replica beside the present one, in the order of the calls.
  virtual void begin_staging(const Plan& plan) = 0;
  virtual void stage(std::string records) = 0;
  virtual void finish_staging() = 0;
  virtual StagingState staging() const = 0;
  virtual void drop_staging() = 0;

  // The replica stops serving and voting at once, and hangs up on its clients.
  virtual void pause(const std::string& reason) = 0;
  virtual void resume() = 0;
  // Writes the mark of a hold, or removes it. `done` runs when that is durable, in the order of the
  // calls.
  virtual void write_mark(const std::optional<Plan>& plan, std::function<void()> done) = 0;
  // When `done` runs, each later start puts the new replica in place.
  virtual void write_decision(std::function<void()> done) = 0;
  virtual void restart() = 0;

  // Calls a member, in whichever cluster it is. The call ends within a few seconds.
  virtual void call(ReplicaId to, const PeerMessage& message,
                    std::function<void(const Result<PeerMessage>& answer)> done) = 0;
};

}  // namespace rkv::restore
