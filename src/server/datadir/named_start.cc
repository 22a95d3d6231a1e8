#include "server/datadir/named_start.h"

#include <fmt/format.h>

#include "os/net/member_address.h"

namespace rkv::datadir {

Status check_name(const ReplicaAddress& name, const StoredReplica& stored) {
  if (stored.replication != Replication::kPaxos) {
    return Status::invalid(" holds a replica of 2pc or forward, and --name is for paxos only");
  }
  const std::string move =
      fmt::format("rkv member move {} {}", stored.id.value, net::member_address_text(name));
  if (stored.is_stray) {
    return Status::invalid(
        " holds a single replica that --init has not made. To join or found a cluster, empty the "
        "directory. To keep its keys instead, start it without --name and --join, and first run: " +
        move);
  }
  const std::optional<ReplicaAddress>& row = stored.row;
  if (!row || (net::have_same_name(*row, name) && row->peer_port == name.peer_port)) return {};
  return Status::invalid(fmt::format(
      " holds {}, which its cluster knows as {}, not as {} (--name). If it has moved, first run: "
      "{}",
      name_of(stored.id), net::member_address_text(*row), net::member_address_text(name), move));
}

}  // namespace rkv::datadir
