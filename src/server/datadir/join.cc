#include "server/datadir/join.h"

#include <string>
#include <utility>

#include "os/net/host_list.h"
#include "os/net/listen_address.h"
#include "os/posix/system.h"
#include "server/peers/join_call.h"

namespace rkv::datadir {
namespace {

constexpr Duration kJoinTime = seconds(10);
constexpr Duration kAskTime = seconds(2);  // for the members, at a start that can do without

Result<peers::Joined> ask_to_join(const DataOptions& options, ReplicaId id, const DiskId& disk,
                                  Duration time_max, ReplicaFiles& files) {
  const Result<std::vector<net::HostPort>> members = members_to_ask(options.join);
  if (!members.ok()) return members.status();
  Result<peers::Joined> joined = peers::join(members.value(), id, disk, time_max, options.join_tls,
                                             files.loop(), files.logger());
  const bool has_lease = joined.ok() && joined.value().replication == Replication::kPaxos;
  if (has_lease && joined.value().lease_ms != options.paxos.lease.ms()) {
    const std::string lease = std::to_string(joined.value().lease_ms);
    return Status::invalid("the cluster runs with --election-ms " + lease +
                           ": start this replica with it too");
  }
  return joined;
}

Status join(const DataOptions& options, ReplicaFiles& files, const DiskId& disk,
            StoredMembers& members) {
  if (options.join.empty()) {
    return in_directory(options,
                        " holds a replica that has not joined its cluster yet: start it with "
                        "--join HOST:PORT, the address of a member");
  }
  const Result<peers::Joined> cluster =
      ask_to_join(options, files.identity().replica, disk, kJoinTime, files);
  if (!cluster.ok()) return cluster.status();
  if (cluster.value().cluster != files.identity().cluster) {
    return in_directory(options,
                        " holds a replica of another cluster than the one at " + options.join);
  }
  return members.note_joined(cluster.value().members);
}

}  // namespace

Result<std::vector<net::HostPort>> members_to_ask(const std::string& option) {
  std::vector<net::HostPort> members;
  for (const std::string_view item : net::list_items(option)) {
    Result<net::HostPort> member = net::split_listen_option(std::string(item), kDefaultClientPort);
    if (!member.ok()) return Status::invalid("--join " + member.status().reason());
    if (member.value().host == net::kEveryHost) member.value().host = "localhost";
    members.push_back(std::move(member).value());
  }
  return members;
}

Result<Identity> identity_to_join(const DataOptions& options, ReplicaFiles& files) {
  const Result<peers::Joined> cluster =
      ask_to_join(options, {options.id.value_or(0)}, DiskId(), kJoinTime, files);
  if (!cluster.ok()) return cluster.status();
  Identity identity;
  identity.cluster = cluster.value().cluster;
  identity.replica = cluster.value().id;
  identity.replication = cluster.value().replication;
  identity.has_members = true;
  identity.level = cluster.value().level;
  identity.disk.emplace();
  posix::fill_random(identity.disk->bytes.data(), identity.disk->bytes.size());
  const Member* const member = cluster.value().members.list.find(identity.replica);
  if (member == nullptr || !member->has_joined()) return identity;
  // The cluster refuses a second disk. Asking now keeps the directory free for a new member.
  const Status shown =
      ask_to_join(options, identity.replica, *identity.disk, kJoinTime, files).status();
  if (!shown.ok()) return shown;
  return identity;
}

Status meet_cluster(const DataOptions& options, ReplicaFiles& files, const DiskId& disk,
                    StoredMembers& members) {
  if (members.must_join()) return join(options, files, disk, members);
  if (options.join.empty()) return {};
  const Result<peers::Joined> cluster =
      ask_to_join(options, files.identity().replica, disk, kAskTime, files);
  if (!cluster.ok()) {
    files.logger().warning("{}; it starts with the members that it knows",
                           cluster.status().reason());
  } else if (cluster.value().cluster == files.identity().cluster) {
    members.learn(cluster.value().members);
  }
  return {};
}

}  // namespace rkv::datadir
