#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/json.h"
#include "base/status.h"
#include "client/core/client.h"
#include "rkv/history/replica_times.h"
#include "rkv/history/review.h"
#include "rkv/io/session.h"
#include "rkv/syntax/moment.h"

namespace rkv::cli {

// The history of a cluster at one moment: how far it reaches, and which revision has which time.
// Every function blocks.
class ClusterHistory {
 public:
  // kInvalid without paxos or TCP. kUnavailable if no replica serves.
  static Result<ClusterHistory> open(const Options& options, Session& session);

  // It knows all replicas, and retries for its whole timeout.
  client::Client& client() { return *client_; }
  ReplicaTimes& times() { return times_; }
  // As of open().
  const ClusterId& cluster() const { return opened_.cluster; }
  Position present() const { return opened_.position; }
  // kInvalid if the revision is above that.
  Status check_is_past(Position revision) const;
  // The revision of the cluster now. Fails if a restore has replaced the cluster since open().
  Result<Position> ask_present();
  Status check_is_same_cluster() { return ask_present().status(); }

  // The state at a moment, and the first revision since it. Both include the moment's own second.
  // The result is exact for these ranges. kUnavailable: a change of them may be on either side.
  Result<Position> revision_at(const Moment& moment, const std::vector<client::Range>& ranges);
  Result<Position> first_since(const Moment& moment, const std::vector<client::Range>& ranges,
                               const ReviewFilter& filter);
  // For reports: all revisions that the caller can read, and that may be since the moment, if there
  // is one. Warns if the history ends before.
  Result<Revisions> readable_since(const std::optional<Moment>& moment);
  // For reports: review_changes(), which passes over the revisions that the history has lost
  // meanwhile. It warns of the first gap.
  Status review_rest(const client::Range& range, Revisions revisions, ChangeVisitor visit,
                     const ReviewFilter& filter = {});
  std::uint64_t gaps() const { return gaps_; }  // that it has met

  // When a revision was written, or an upper bound behind a "~".
  std::string text_of_time(Position revision);
  // The same as the fields time and time_is_exact.
  void add_time(Json& object, Position revision);
  // "revision 1041 (2026-03-01T14:05:30+01:00)"
  std::string describe(Position revision);
  // Adds how far the history reaches to a failure of kRevisionGone.
  Status with_reach(const Status& failure);

 private:
  ClusterHistory(std::string command, std::unique_ptr<client::Client> client,
                 const client::ReplicaList& list, client::TimesOutcome opened);
  Result<Position> find_revision(const Moment& moment, Position beyond,
                                 const std::vector<client::Range>& ranges,
                                 const ReviewFilter& filter);

  std::string command_;  // for warnings
  std::unique_ptr<client::Client> client_;
  client::TimesOutcome opened_;
  ReplicaTimes times_;
  std::uint64_t gaps_ = 0;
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
