#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "base/env/timers.h"
#include "base/time.h"
#include "client/core/cluster_survey.h"
#include "client/core/known_cluster.h"
#include "rpc/call_channel.h"

namespace rkv::client {

class ServerPool;

// Keeps a client with one cluster, by the rules of witness.h. Each new connection is asked for its
// cluster with LINEAGE and STATUS.
//
// A new client takes the cluster of its first server, if that accounts for all given servers. Else
// all are asked first. The client then passes over those that do not work, and refuses all while
// two clusters serve. Servers that have not answered are asked again while the client makes calls.
// Later, a server of another cluster is followed only if no known server still serves the old one.
// A server that names no cluster is trusted: it is an rkvd in front of Redis, or it refuses this
// client anyway. For the loop's thread.
class ClusterGuard {
 public:
  using Index = std::size_t;
  // kAnswered: the connection is trusted. Otherwise kNotSent, with the reason.
  using Checked = std::function<void(const rpc::CallOutcome& outcome)>;
  static constexpr Duration kSurveyTimeMax = seconds(1);
  static constexpr Duration kRefusalTime = milliseconds(200);  // then the servers are asked again
  // Servers that were not heard are asked again after the first time, beside the calls. After the
  // second time, as in a client that was idle, calls wait for that.
  static constexpr Duration kDoubtInterval = seconds(3);
  static constexpr Duration kDoubtAgeMax = seconds(7);

  // Unless `is_on`, it trusts every server.
  ClusterGuard(env::Timers& timers, ServerPool& pool, KnownCluster& known, bool is_on)
      : timers_(timers), pool_(pool), known_(known), is_on_(is_on) {}
  // Fails the checks under way. Must be called before the pool's channels are destroyed.
  void close();

  bool is_on() const { return is_on_; }
  // Asks a server for its cluster, unless that is known for the present connection. A call that is
  // sent right after this is answered after it. For TCP only.
  void identify(Index index, TimePoint until);
  // The cluster at the other end of the present connection; all 0: not known.
  ClusterId cluster(Index index);
  // Whether the server there is known not to work.
  bool is_odd(Index index) { return has_answered(index) && links_[index].witness.is_odd(); }
  // Whether calls may go over the present connection, and its answers count.
  bool trusts(Index index);
  // Finds that out. `done` runs once, in a later turn and by `until`.
  void check(Index index, TimePoint until, Checked done);
  // How long a check that has begun at `since` has gone on after its own server had answered.
  Duration time_for_others(Index index, TimePoint since);
  // The outcome of a check that has lasted this long in vain.
  rpc::CallOutcome unchecked_within(Index index, Duration time);
  // Whether the client has found two clusters, and so trusts no server.
  bool is_torn() const { return !known_.why_torn.empty(); }
  // Whether the client may learn the members that this server names. The guard still checks each
  // connection to them.
  bool trusts_members(Index index);
  // The pool replaces the channel of this server.
  void forget(Index index);

 private:
  // Connections are told apart by CallChannel::connections_lost().
  static constexpr std::uint64_t kNoConnection = UINT64_MAX;
  struct Waiter {
    Checked done;
    TimePoint until;
    std::uint64_t connection = 0;
    env::Timers::Id timer = 0;
  };
  struct Link {
    Witness witness;
    std::uint64_t connection = kNoConnection;  // over which the witness has answered
    bool has_status = false;                   // false: it has refused STATUS
    bool is_asking = false;
    TimePoint answered_at;
    // KnownCluster::choices, when the witness last fitted.
    std::optional<std::uint64_t> fits_choice;
    std::string refusal;
    TimePoint refused_until = kLongAgo;
    std::list<Waiter> waiters;  // one for each copy of an operation
  };

  Link& link_of(Index index);
  bool has_answered(Index index);
  bool is_of_cluster(Index index);
  void ask_status(Index index, TimePoint until);
  void take_status(Index index, const rpc::CallOutcome& outcome,
                   const Result<ReplicaStatus>& status);
  void settle_soon();
  void settle(Index index);
  void release(Index index, const rpc::CallOutcome& outcome);
  void begin_survey(Index index);
  void survey(const std::vector<Index>& servers, Duration time,
              std::function<void(const ClusterSurvey& ended)> take);
  void choose_first(Index index, const Witness& candidate, const Witnesses& all);
  std::string why_not_follow(const Witness& candidate, const Witnesses& all) const;
  void tear(const Witness& one, const Witness& other);
  void refuse(Index index, std::string reason);
  void choose(const Witness& witness, const Witnesses& all);
  bool is_doubt_old() const;
  void ask_unheard(bool is_awaited);
  void hear(Index index, const Witness& late);

  env::Timers& timers_;
  ServerPool& pool_;
  KnownCluster& known_;
  const bool is_on_;
  bool is_closed_ = false;
  std::deque<Link> links_;  // by the index of the server
  std::optional<ClusterSurvey> survey_;
  bool is_survey_awaited_ = false;
  Duration greeting_time_;  // that the last new connection took to name its cluster
  env::Timers::Id settle_timer_ = 0;
};

}  // namespace rkv::client
