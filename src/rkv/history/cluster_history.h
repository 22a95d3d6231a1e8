#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "client/core/client.h"
#include "rkv/history/review.h"
#include "rkv/io/session.h"
#include "rkv/syntax/moment.h"

namespace rkv::cli {

// The history of a cluster at one moment: how far it reaches, and which revision has which time.
// Where one replica knows a time only within bounds, it asks the others. Every function blocks.
class ClusterHistory {
 public:
  // kInvalid without paxos or TCP. kUnavailable if no replica of 0.4.0 or later serves.
  static Result<ClusterHistory> open(const Options& options, Session& session);

  // It knows all replicas, and retries for its whole timeout.
  client::Client& client() { return *client_; }
  std::vector<client::AtReplica> replicas() const;
  // As of open().
  Position present() const { return opened_.position; }
  // kInvalid if the revision is above that.
  Status check_is_past(Position revision) const;
  // Fails if a restore has replaced the cluster since then.
  Status check_is_same_cluster();

  // The state at a moment, and the first revision since it. Both include the moment's own second.
  // The result is exact for these ranges. kUnavailable: a change of them may be on either side.
  Result<Position> revision_at(const Moment& moment, const std::vector<client::Range>& ranges);
  Result<Position> first_since(const Moment& moment, const std::vector<client::Range>& ranges);
  // For reports: all revisions that the caller can read, and that may be since the moment, if there
  // is one. Warns if the history ends before. `command` begins that line.
  Result<Revisions> readable_since(const std::optional<Moment>& moment, const std::string& command);

  // When a revision was written. Cheap for revisions in ascending order.
  kv::TimeSpan time_of(Position revision);
  // That time, or its upper bound behind a "~".
  std::string text_of_time(Position revision);
  // "revision 1041 (2026-03-01T14:05:30+01:00)"
  std::string describe(Position revision);
  // The time of a moment that is no revision. An age counts back from the clock of a replica.
  std::uint64_t seconds_of(const Moment& moment) const;
  // Adds how far the history reaches to a failure of kRevisionGone.
  Status with_reach(const Status& failure);

 private:
  struct Replica {
    client::AtReplica at;
    kv::TimePage page = {};  // its latest answer
    bool has_failed = false;
  };
  // The last revision up to a time is one from `sure` to `possible`.
  struct Bracket {
    Position sure = 0;
    Position possible = 0;
  };

  ClusterHistory(std::unique_ptr<client::Client> client, client::TimesOutcome opened)
      : client_(std::move(client)), opened_(std::move(opened)) {}
  bool ask(Replica& replica, const kv::TimeQuery& query);
  Position oldest();
  void narrow(Replica& replica, std::uint64_t time_s, Bracket& bracket);
  Result<Bracket> bracket_of(std::uint64_t time_s);
  Result<Position> last_up_to(std::uint64_t time_s, const std::vector<client::Range>& ranges);

  std::unique_ptr<client::Client> client_;
  client::TimesOutcome opened_;
  std::vector<Replica> replicas_;
};

// Where and how a command with --at reads.
struct ReadPoint {
  client::Client* client = nullptr;  // of the session, or of `history`
  client::CallOptions call = {};
  Position revision = 0;                       // 0: the present
  std::optional<ClusterHistory> history = {};  // if --at names a time

  Status explain(const Status& failure) { return history ? history->with_reach(failure) : failure; }
};
// For a time, it names the revision on standard error, and reads behind a compaction too.
Result<ReadPoint> find_read_point(const Options& options, const client::Range& range,
                                  Session& session);

}  // namespace rkv::cli
