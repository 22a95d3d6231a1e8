#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "replication/protocol/protocol.h"
#include "server/trace/phrase.h"

namespace rkv::scenario {

// The functions that a world needs for a replication protocol, in addition to its interface.
class Kind {
 public:
  virtual ~Kind() = default;

  virtual std::unique_ptr<protocol::Protocol> make(ReplicaId self,
                                                   const std::vector<ReplicaId>& all) const = 0;
  virtual const trace::Vocabulary& vocabulary() const = 0;
  // The text that the step "state" prints for a replica.
  virtual std::string state(const protocol::Protocol& replica, Position applied) const = 0;
  // Whether replicas must be told which peers they reach, and whether reads are of keys.
  virtual bool has_keys() const = 0;
};

std::unique_ptr<Kind> paxos_kind();
// `coordinator`: coordinates all writes; 0: each replica coordinates those that it is asked for.
std::unique_ptr<Kind> twopc_kind(ReplicaId coordinator);

}  // namespace rkv::scenario
