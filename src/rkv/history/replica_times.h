#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client.h"
#include "rkv/history/agreement.h"
#include "rkv/syntax/moment.h"

namespace rkv::cli {

// Asks each replica for the times of revisions, so that no single clock decides. Every function
// blocks. A replica that has failed is not asked again, because each call to it may take seconds.
class ReplicaTimes {
 public:
  // `client` must outlive the object. `opened` is an answer of just now. It sets the present.
  ReplicaTimes(client::Client& client, const client::ReplicaList& list, kv::TimePage opened);

  std::vector<client::AtReplica> replicas() const;
  // The first revision that any replica lets the caller read now.
  Position oldest();

  // The time of a moment that is no revision. An age counts back from the median of the clocks.
  std::uint64_t seconds_of(const Moment& moment);
  // The last revision up to such a moment is within these bounds.
  struct Bracket {
    Interval revisions;
    std::map<std::string, Interval> dissent = {};  // without a majority: the answer of each clock
  };
  // kInvalid for the future, and kUnavailable if no replica answers.
  Result<Bracket> last_up_to(const Moment& moment);

  // When a revision was written. Cheap for a neighbour of the last one.
  Interval time_of(Position revision);

 private:
  struct Replica {
    client::AtReplica at;
    kv::TimePage page = {};     // its latest answer
    std::uint64_t clock_s = 0;  // at the present
    bool has_failed = false;
    bool is_outvoted = false;   // its clock differs from that of a majority
    bool was_set_back = false;  // its last revision lies in its future, which only 0.4.0 allows
  };

  bool ask(Replica& replica, const kv::TimeQuery& query);
  void compare_clocks();
  std::optional<Opinion> ask_for_revision(Replica& replica, std::uint64_t time_s);
  std::optional<Interval> ask_for_time(Replica& replica, Position revision);

  client::Client* client_;
  kv::TimePage opened_;
  TimePoint opened_at_;
  std::uint64_t own_clock_s_;  // of this host, at the present
  std::vector<Replica> replicas_;
  // Set by compare_clocks():
  std::vector<std::uint64_t> clocks_s_;  // in ascending order
  bool do_clocks_agree_ = true;          // those of a majority
};

}  // namespace rkv::cli
