#pragma once

#include <memory>
#include <string>

#include "base/time.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/value.h"

namespace rkv::paxos {

inline constexpr ReplicaId kSelf{1};
inline constexpr ReplicaId kSecond{2};
inline constexpr ReplicaId kThird{3};
inline constexpr Ballot kOld{1, kSelf};
inline constexpr Ballot kNew{2, kSecond};
inline constexpr TimePoint kStart{1'000'000'000};

inline Value value_of(const std::string& command) {
  return {ReplicaId{9}, 1, 1, std::make_shared<const std::string>(command)};
}

inline std::string text_of(const Value& value) {
  return value.is_no_op() ? "no-op" : *value.command;
}

}  // namespace rkv::paxos
