#pragma once

#include <absl/functional/function_ref.h>

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/manager.h"
#include "sim/gateways/etcd_model.h"
#include "sim/gateways/world.h"

namespace rkv::sim::gateways {

// Three replicas with the product's manager, state machine and store. One shared log stands in for
// paxos, which the other simulator tests. The first replica leads, and the others may lag.
class RkvCluster {
 public:
  static constexpr int kReplicas = 3;

  // `ordinal` counts the clusters of a run from 0. `on_revision` runs when there is a new one.
  RkvCluster(World& world, std::size_t ordinal, std::function<void()> on_revision);
  ~RkvCluster();
  RkvCluster(const RkvCluster&) = delete;
  RkvCluster& operator=(const RkvCluster&) = delete;

  replica::Manager& manager(int replica);
  // The replica applies nothing for this long.
  void hold_back(int replica, Duration duration);
  void lose_majority(Duration duration);
  bool has_majority() const { return world_.now() >= majority_from_; }
  // Adds a command to the log, as another client of rkv would.
  void append(const kv::Command& command);

  std::int64_t present() const { return std::ssize(revisions) - 1; }

  const std::size_t number;
  ClusterId id;
  bool is_gone = false;  // another cluster has taken its place
  Revisions revisions{1};
  // The rest of each listing, with its replica. A token is an index.
  std::vector<std::pair<int, kv::Scan>> listings;

 private:
  class Follower;
  class Node;
  struct LogEntry {
    SharedBytes command;
    int replica = -1;  // where its client waits
    protocol::ProposalId proposal = 0;
  };

  void wake_all();
  void record(std::vector<kv::Change> changes, const kv::OtherChanges& others);

  World& world_;
  const std::function<void()> on_revision_;
  std::vector<LogEntry> log_;
  TimePoint majority_from_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

// The clusters that have served at the same addresses, one after the other.
class Clusters {
 public:
  // A point in their common history.
  struct Moment {
    std::size_t cluster = 0;
    std::int64_t revision = 0;
  };

  explicit Clusters(World& world) : world_(world) { replace(); }

  // An empty cluster takes the place of the present one.
  void replace();
  RkvCluster& present() { return all_.back(); }
  Moment now() { return {present().number, present().present()}; }
  // The cluster that a header names. Null, and a violation, unless the header has a revision that
  // this cluster has reached, and that is not before `least`.
  const RkvCluster* check_header(const pb::ResponseHeader& header, const Moment& least);
  // Whether `test` holds for some revision from `begun` up to now.
  bool any_since(const Moment& begun,
                 absl::FunctionRef<bool(const Revisions&, std::int64_t)> test) const;

  std::function<void()> on_revision;
  // What the gateways cannot know, because answers were lost.
  std::set<std::string> keys_in_doubt;
  std::set<Position> repeated_compactions;
  std::set<std::int64_t> physical_compactions;  // they may take the events of their own revision

 private:
  World& world_;
  std::deque<RkvCluster> all_;
};

}  // namespace rkv::sim::gateways
