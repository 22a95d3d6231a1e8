#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "model/cluster/hello.h"
#include "model/cluster/member_list.h"
#include "model/cluster/release.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "rpc/channel.h"

namespace rkv::peers {

// What a cluster tells a new replica.
struct Joined {
  ClusterId cluster;
  ReplicaId id;
  Replication replication = Replication::kPaxos;
  std::uint32_t lease_ms = 0;  // the new replica must have the same
  MembersAt members;
  Level level = 0;  // of the member that has answered
};

// Asks members, at their client ports and one after the other, to let a replica with this disk
// join. All 0: only asks for the number and the cluster. `id`: the number of the replica; none: the
// only one that is to join. May be repeated. Runs turns of the loop, for at most `time_max`, and
// logs why it waits. Fails with a reason for people: kInvalid if a member refuses and no other one
// agrees.
Result<Joined> join(const std::vector<net::HostPort>& members, ReplicaId id, const DiskId& disk,
                    Duration time_max, const rpc::ChannelTls& tls, net::EventLoop& loop,
                    Logger& logger);

// Single calls, for a host with --name. `done` runs once, as for rpc::Channel::call(). A failure
// has a reason for people.

using JoinDone = std::function<void(Result<Joined> joined)>;
// Asks for the present members, as the member with this id and disk.
void ask_for_members(rpc::Channel& channel, ReplicaId id, const DiskId& disk, TimePoint deadline,
                     JoinDone done);

struct Application {  // kv_named_join
  ReplicaAddress name;
  DiskId disk;
  ClusterId cluster;
  Position slot = 0;
  std::uint32_t lease_ms = 0;
};
// Only for a server that has answered greet() as a replica.
void apply(rpc::Channel& channel, const Application& application, TimePoint deadline,
           JoinDone done);

void greet(rpc::Channel& channel, const Greeting& greeting, TimePoint deadline,
           std::function<void(Result<HostStanding> standing)> done);

}  // namespace rkv::peers
