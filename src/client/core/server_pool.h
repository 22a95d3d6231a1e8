#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/env/timers.h"
#include "base/ids.h"
#include "base/random.h"
#include "base/time.h"
#include "client/core/cluster_guard.h"
#include "client/core/environment.h"
#include "client/core/results.h"
#include "client/core/server.h"
#include "client/core/target.h"
#include "rpc/call_channel.h"

namespace rkv::client {

struct ServerPoolOptions {
  bool discover = true;
  Duration connect_timeout = seconds(5);     // over TCP, for one attempt
  Duration probe_first = milliseconds(500);  // pause before a server that failed is probed; doubled
                                             // each time
  Duration probe_max = seconds(15);  // the longest pause; each one is shortened at random by up to
                                     // half
  Duration ask_again = seconds(10);  // a server in use is asked for its replicas this often
  KnownCluster* known = nullptr;     // see ClientOptions
};

// The servers of one client, with a channel to each, in the order in which they are to be used:
// those given, then those learnt from REPLICAS. Servers that failed come last, the one that failed
// longest ago first. A server that failed is asked for its replicas from time to time, and counts
// as working again when it answers. Servers in use are asked too, so that the pool follows a
// cluster whose replicas are replaced. Learnt servers that the newest answer does not name come
// after all others. Each further address of a given name counts as a given server. For the loop's
// thread.
class ServerPool {
 public:
  // The number of a server. Another server gets it only after a learnt one has left the cluster and
  // has no calls any more.
  using Index = std::size_t;
  static constexpr std::size_t kLearntMax = 64;  // servers in addition to those given

  ServerPool(Environment& environment, Target target, const ServerPoolOptions& options);
  // Ends the calls under way, as ~Channel() or ~DatagramChannel() describes.
  ~ServerPool();
  ServerPool(const ServerPool&) = delete;
  ServerPool& operator=(const ServerPool&) = delete;

  std::size_t size() const { return entries_.size(); }
  std::vector<Server> servers() const;
  // The server to use, other than those in `tried`; nothing if all have been tried.
  std::optional<Index> choose(const std::vector<Index>& tried) const;
  std::optional<Index> find(const std::string& name) const;
  // A server of this replica that works: one of those given, or with `may_be_learnt` any.
  std::optional<Index> find(const ReplicaAddress& replica, bool may_be_learnt) const;
  bool works(Index index) const {
    return entries_[index]->is_listed && !entries_[index]->has_failed;
  }
  const Server& server(Index index) const { return entries_[index]->server; }

  rpc::CallChannel& channel(Index index);
  // Ends the calls under way at this server, without an answer. Not from within one of them.
  void hang_up(Index index);
  const std::string& name(Index index) const { return entries_[index]->name; }
  // 0: not known.
  ReplicaId replica(Index index) const { return entries_[index]->replica; }

  // Adds a server for each further address that the last look-up of this one has found.
  void add_addresses(Index index);

  ClusterGuard& guard() { return guard_; }
  // Adds the servers that other clients of the KnownCluster have learnt. `in_use` keeps its place.
  void learn_known(Index in_use);
  // A new channel to a server. It must not outlive the pool.
  std::unique_ptr<rpc::CallChannel> open_further_channel(Index index) {
    return open_channel(*entries_[index], true);
  }
  const std::vector<Server>& given() const { return target_.servers(); }
  bool is_given(Index index) const { return entries_[index]->is_given; }

  // These three report the result of a call. answered(): the server answered, with any status. A
  // little later it is asked for its replicas, unless it was asked lately and no server has failed
  // since. The delay spares that question to programs that make a single call.
  void answered(Index index);
  // The server executed the request. Its next failure counts as the first again.
  void served(Index index);
  // There was no answer, or the server is unavailable while others may not be.
  void failed(Index index);

  // Shortens it at random by up to half, so that many clients do not retry at the same moment.
  Duration jittered(Duration duration);

 private:
  struct Entry {
    Server server;
    std::string name;
    bool is_given = false;
    std::size_t number = 0;                     // among the servers of its host name
    std::size_t known_of_name = 1;              // for number 0: how many of those the pool has
    std::unique_ptr<rpc::CallChannel> channel;  // null until it is first needed
    ReplicaId replica;
    bool is_listed = true;   // it was given, or the newest answer names it
    bool is_asking = false;  // it is being asked for its replicas, or will be in a moment
    TimePoint ask_after;     // it need not be asked before
    bool has_failed = false;
    TimePoint failed_at;
    Duration pause;  // before the next probe; 0: it has not failed lately
    env::Timers::Id probe_timer = 0;
    env::Timers::Id learn_timer = 0;
  };

  Entry& add(Server server);
  std::unique_ptr<rpc::CallChannel> open_channel(const Entry& entry, bool keeps_unsent_calls);
  // Asks a server for its replicas. With `is_probe`, it counts as working again if it answers.
  void ask(Index index, bool is_probe = true);
  void take_replicas(Index index, const ReplicaList& list);
  void mark_listed(const ReplicaList& list);
  bool is_known(const ReplicaAddress& replica) const;
  void learn(Server server, ReplicaId replica, Index answering);

  Environment& environment_;
  env::Timers& timers_;
  const ServerPoolOptions options_;
  const Target target_;
  const std::size_t given_;  // the number of servers that were given; they come first
  Random random_;
  bool is_closing_ = false;
  std::vector<std::unique_ptr<Entry>> entries_;
  KnownCluster own_known_;
  KnownCluster& known_;
  ClusterGuard guard_;
};

}  // namespace rkv::client
