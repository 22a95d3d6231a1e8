#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "client/core/members.h"

namespace rkv::cli {

// The changes of `rkv member`, without servers, clock and output.

// Parses "add HOST", "remove ID", "replace ID HOST", "move ID HOST" or "move-leader [ID]". kInvalid
// with a reason for the user.
Result<client::MemberChange> parse_change(const std::vector<std::string>& arguments);

// How far a change is.
struct ChangeStage {
  enum class Kind { kUnderWay, kDone, kFailed };
  Kind kind = Kind::kUnderWay;
  std::string text;  // a line for a person
};

// `id`: of the member that was added, removed or moved. `now`: a list that has the change, or a
// later one.
ChangeStage stage_of(const client::MemberChange& change, ReplicaId id, const client::Members& now);

// What wait_for_change() needs from outside.
class ChangeWatch {
 public:
  virtual ~ChangeWatch() = default;
  // The newest list of any member.
  virtual Result<client::Members> ask() = 0;
  // Is called with each new stage.
  virtual void show(const std::string& text) = 0;
  // Waits a moment. False: the time is over.
  virtual bool pause() = 0;
};

// Waits until the change is finished. kUnknown if the time is over before: the change goes on.
// kUnavailable if another change has undone it, or it can never be finished.
Status wait_for_change(const client::MemberChange& change, const client::ChangedMembers& changed,
                       ChangeWatch& watch);

}  // namespace rkv::cli
