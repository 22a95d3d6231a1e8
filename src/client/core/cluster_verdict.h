#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"
#include "client/core/results.h"

namespace rkv::client {

// One replica with its status, or the reason why it did not answer.
struct StatusRow {
  ReplicaAddress replica;
  std::string address;
  Result<ReplicaStatus> status;
};

// A counter by its name; nothing if the answer lacks it.
std::optional<std::uint64_t> counter_of(const ReplicaStatus& status, std::string_view name);

// Whether the replica that has answered STATUS sees this peer down. A replica that does not serve
// also calls the peers down that it reaches; that does not count.
bool is_seen_down(const PeerStatus& peer);

// The roles that --fail has stopped. Over UDP, a server does not name them.
// One entry "unknown" then stands for all.
std::vector<std::string> stopped_roles_of(const ReplicaStatus& status);
// "--fail has stopped the acceptor and the learner of replica 3"; empty if all roles run.
std::string describe_stopped_roles(const ReplicaStatus& status);

// Returns advice if this replica sees too many members down to remove one; else "". A removal needs
// a majority under paxos, and else all other members. `also_down` counts as down. A replica that
// does not serve sees all others down, so it gives no advice.
std::string advice_without_quorum(const ReplicaStatus& status, ReplicaId also_down = {});
// Returns that advice if each replica that serves gives it, and one of them has keys.
std::string advice_without_quorum(const std::vector<StatusRow>& rows);

// A line with advice if the rows name two clusters; else empty. A former self is no second cluster.
std::string why_two_clusters(const std::vector<StatusRow>& rows);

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
  // Not empty: the reports leave the present unclear. A write at each of these replicas would tell.
  std::vector<ReplicaId> try_at = {};
};
// `read` is the result of a linearizable read. `without_vote`: the members that no write needs.
Verdict judge_cluster(const std::vector<StatusRow>& rows, const Status& read,
                      const std::vector<ReplicaId>& without_vote = {});

// A write that was tried at a replica of Verdict::try_at.
struct WriteTrial {
  ReplicaId replica;
  Result<HealthTrial> result;
};
// The verdict after these trials. It stays as it was if the access rules have prevented one.
Verdict judge_trials(const Verdict& before, const std::vector<WriteTrial>& trials);

// Why puts are refused for a full disk or memory, as the replicas report it; empty if they do not.
std::string why_no_room(const std::vector<StatusRow>& rows);

// The size of the data and its limit, as the replica that has applied most reports them.
struct SizeReport {
  std::uint64_t bytes = 0;
  std::uint64_t limit_bytes = 0;  // 0: none
  // One line from kSizeWarningPercent of the limit on; else empty.
  std::string warning() const;
};
// Nothing if no replica reports a size.
std::optional<SizeReport> size_report_of(const std::vector<StatusRow>& rows);

}  // namespace rkv::client
