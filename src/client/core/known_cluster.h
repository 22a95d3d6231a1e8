#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "client/core/server.h"
#include "client/core/witness.h"

namespace rkv::client {

// The cluster that a client means. Clients of one thread and one target may share it.
struct KnownCluster {
  Witness witness;            // the one with the newest member list
  std::uint64_t choices = 0;  // grows whenever the client takes or drops a cluster
  std::string why_torn;       // not empty: two clusters serve, and the client has none
  Witness larger;  // of those two, if it works; its silence does not make the other one right
  std::vector<Server> members;  // all of them
  std::vector<Server> learnt;   // those other than the servers that were given

  // The names of the servers that may still speak against the choice. They were last asked at the
  // first time, and are asked again from the second one on.
  std::set<std::string> unheard;
  TimePoint asked_at;
  TimePoint ask_after;

  // Set by a gateway. The highest revision that its clients may have seen: see may_replace().
  std::function<Position()> seen;
  // The same. It runs when the client takes another cluster, which may have the same id.
  std::function<void(const ClusterId& id)> on_other_cluster;

  bool is_chosen() const { return witness.cluster != ClusterId(); }
};

}  // namespace rkv::client
