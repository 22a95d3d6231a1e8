#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"
#include "client/results.h"

namespace rkv::client {

// One replica with its status, or the reason why it did not answer.
struct StatusRow {
  ReplicaAddress replica;
  std::string address;
  Result<ReplicaStatus> status;
};

// A counter by its name; nothing if the answer lacks it.
std::optional<std::uint64_t> counter_of(const ReplicaStatus& status, std::string_view name);

// Whether a cluster serves, as `rkv status` and the status page say it.
struct Verdict {
  enum class Writes {
    kWork,  // a replica has just seen one work, and none reports anything against it
    kWorkAtSome,
    kFail,
    kNotSeen,
  };
  Writes writes = Writes::kNotSeen;
  std::string words;  // one line, about the reads too
};
// `read` is the result of a linearizable read.
Verdict judge_cluster(const std::vector<StatusRow>& rows, const Status& read);

// Why puts are refused for a full disk, as the replicas report it; empty if they do not.
std::string why_no_room(const std::vector<StatusRow>& rows);

}  // namespace rkv::client
