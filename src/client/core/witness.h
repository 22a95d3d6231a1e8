#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "client/core/results.h"
#include "client/core/server.h"
#include "model/cluster/lineage.h"

namespace rkv::client {

// What one server has said of its cluster, and the rules by which a client chooses one. Pure.
struct Witness {
  std::string server;
  ClusterId cluster;  // all 0: it has named none
  ReplicaId replica;
  std::size_t members = 0;
  bool serves = false;      // it takes the calls of clients
  bool has_quorum = false;  // it knows a leader, or reaches a majority
  Position applied = 0;
  std::string problem;
  std::optional<Lineage> lineage;  // none from a server without data

  static Witness of(const ReplicaStatus& status);

  bool works() const { return serves && has_quorum && !(lineage && lineage->lacks_state); }
  // Whether it is known to refuse clients, or known not to work.
  bool is_closed() const { return lineage && !serves; }
  bool is_odd() const { return lineage && !works(); }
  // The client ports of its members; empty without a lineage.
  std::vector<Server> member_servers() const;
  // Whether its cluster was restored from that of `other`.
  bool succeeds(const Witness& other) const;
  // Whether it has the id of `other`, and a later member list that fits.
  bool continues(const Witness& other) const;
  // Whether a client with these servers has no reason to ask the others.
  bool accounts_for(const std::vector<Server>& given) const;
};
using Witnesses = std::vector<Witness>;

// Two clusters may have one id. Then a number has two disks. Or the member lists have no number in
// common, and the older list still has a quorum.
bool are_of_one_cluster(const Witness& one, const Witness& other);

// The results below point into `all`, or are null.

// A working server whose cluster was restored from that of `witness`.
const Witness* successor_of(const Witness& witness, const Witnesses& all);
// A server that speaks against the cluster of `candidate`. `meant`: the client's cluster, if it has
// one; only that one can be a rival then. A member without a quorum may be left over from a cluster
// that was replaced, so it counts only against a smaller cluster.
const Witness* rival_of(const Witness& candidate, const Witness& meant, const Witnesses& all);
// Whether a server that answers late speaks against the client's choice. A small, empty cluster
// does not.
bool outweighs(const Witness& late, const Witness& chosen);

// Whether the cluster of `candidate` has a majority of these addresses, or a revision above `seen`.
bool may_replace(const Witness& candidate, const Witnesses& all,
                 const std::vector<Server>& old_members, Position seen);

// A line that says that these two servers are of different clusters, with advice.
std::string two_clusters_text(const Witness& one, const Witness& other);

}  // namespace rkv::client
