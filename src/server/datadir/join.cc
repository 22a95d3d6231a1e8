#include "server/datadir/join.h"

#include <cstddef>
#include <string>
#include <utility>

#include "os/net/host_list.h"
#include "os/net/listen_address.h"
#include "os/posix/system.h"
#include "server/peers/host_calls.h"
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

Identity identity_in(const peers::Joined& cluster, const DiskId& disk) {
  Identity identity;
  identity.cluster = cluster.cluster;
  identity.replica = cluster.id;
  identity.replication = cluster.replication;
  identity.has_members = true;
  identity.level = cluster.level;
  identity.disk = disk;
  return identity;
}

Result<Identity> identity_of_place(const DataOptions& options) {
  if (!options.place) return in_directory(options, " has an unfinished replica: empty it");
  const auto& [disk, joined] = *options.place;
  if (joined) return identity_in(*joined, disk);
  Result<Identity> founder = new_identity({});
  if (founder.ok()) founder.value().disk = disk;
  return founder;
}

// Asks all hosts at once, and each only once: all of them may be starting, as this one is.
void ask_all_for_members(const DataOptions& options, ReplicaFiles& files, const DiskId& disk,
                         StoredMembers& members) {
  const TimePoint deadline = net::EventLoop::read_clock() + kAskTime;
  rpc::ChannelOptions channel_options;
  channel_options.tls = options.join_tls;
  net::Resolver resolver(files.loop());
  std::size_t unanswered = 0;
  bool is_told = false;
  const auto take = [&](const Result<peers::Joined>& cluster) {
    --unanswered;
    if (!cluster.ok() || cluster.value().cluster != files.identity().cluster) return;
    members.learn(cluster.value().members);
    is_told = true;
  };
  const peers::HostCalls calls(members_to_ask(options.join).value(), channel_options, deadline,
                               files.loop(), resolver, [&](std::size_t number) {
                                 rpc::Channel* const channel = calls.hosts()[number].channel.get();
                                 if (channel == nullptr) return;
                                 ++unanswered;
                                 peers::ask_for_members(*channel, files.identity().replica, disk,
                                                        deadline, take);
                               });
  files.loop().run_until([&] { return is_told || (calls.is_complete() && unanswered == 0); },
                         deadline);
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
  if (options.name) return identity_of_place(options);
  const Result<peers::Joined> cluster =
      ask_to_join(options, {options.id.value_or(0)}, DiskId(), kJoinTime, files);
  if (!cluster.ok()) return cluster.status();
  DiskId disk;
  posix::fill_random(disk.bytes.data(), disk.bytes.size());
  const Identity identity = identity_in(cluster.value(), disk);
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
  if (options.join.empty() || options.place) return {};
  if (options.name) {
    ask_all_for_members(options, files, disk, members);
    return {};
  }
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
