#include "rkvd/make_protocol.h"

#include <utility>

#include "model/kv/command.h"
#include "os/posix/system.h"
#include "replication/forward/forward.h"

namespace rkv::daemon {
namespace {

MadeProtocol make_twopc(twopc::Options options, const Cluster& cluster,
                        const datadir::ReplicaData& data) {
  options.frees_space = kv::frees_space;
  options.self = cluster.self;
  options.coordinator = cluster.coordinator;
  options.commits_in_doubt = !data.members.knows_outcomes();
  posix::fill_random(&options.hash_seed, sizeof options.hash_seed);
  auto made = std::make_unique<twopc::TwoPc>(options);
  const twopc::TwoPc* const twopc = made.get();
  return {std::move(made), nullptr, twopc};
}

MadeProtocol make_paxos(paxos::Options options, const Cluster& cluster,
                        const datadir::ReplicaData& data) {
  options.frees_space = kv::frees_space;
  options.self = cluster.self;
  options.members = data.members.at_start();
  options.members_in = kv::members_in;
  options.earlier_lease = data.record.lease;
  posix::fill_random(&options.seed, sizeof options.seed);
  auto made = std::make_unique<paxos::Paxos>(options);
  const paxos::Paxos* const paxos = made.get();
  return {std::move(made), paxos, nullptr};
}

}  // namespace

MadeProtocol make_protocol(const Options& options, const Cluster& cluster,
                           const datadir::ReplicaData& data, const std::vector<Member>& in_force) {
  std::vector<ReplicaId> replicas;
  for (const Member& member : in_force) {
    // Without a common log, a new replica takes part only when it has the whole state.
    const bool takes_part = member.votes || data.files.has_common_log();
    if (member.address.id != cluster.self && takes_part) replicas.push_back(member.address.id);
  }
  if (cluster.replication == Replication::kForward) {
    forward::Forward::Options forward;
    forward.self = cluster.self;
    forward.answer_timeout = options.answer_timeout;
    forward.frees_space = kv::frees_space;
    forward.peers = std::move(replicas);
    return {std::make_unique<forward::Forward>(forward)};
  }
  replicas.push_back(cluster.self);
  if (cluster.replication == Replication::kTwoPc) {
    twopc::Options twopc = options.twopc;
    twopc.replicas = std::move(replicas);
    return make_twopc(std::move(twopc), cluster, data);
  }
  paxos::Options paxos = options.paxos;
  paxos.replicas = std::move(replicas);
  return make_paxos(std::move(paxos), cluster, data);
}

}  // namespace rkv::daemon
