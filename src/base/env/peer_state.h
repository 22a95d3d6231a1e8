#pragma once

#include <string>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"

namespace rkv::env {

// Another replica, as this one sees it.
struct PeerState {
  ReplicaId id;
  bool up = false;
  std::string reason;  // why it is down
  TimePoint since;     // when `up` last changed
};

// How a call of another replica ended.
template <typename Answer>
struct Called {
  // kUnavailable: no answer came, or the replica did nothing. kUnknown: it may have done something.
  Status status;
  Answer answer{};  // on success
};

}  // namespace rkv::env
