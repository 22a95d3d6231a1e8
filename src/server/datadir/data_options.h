#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "replication/paxos/paxos_options.h"
#include "rpc/channel.h"
#include "server/peers/join_call.h"
#include "store/rocks/store_limits.h"

namespace rkv::datadir {

// The place that a host with --name has found while its directory was empty.
struct Place {
  DiskId disk;
  std::optional<peers::Joined> joined;  // the answer to its JOIN; none: it founds a cluster
};

// The options of rkvd that decide how a data directory is opened, created or recovered.
struct DataOptions {
  std::optional<std::uint32_t> id;
  std::string replicas_file;  // empty: a single replica on this host
  bool is_file_bare = false;  // that file has hosts without ids
  std::string data_dir;       // for messages: the files are in the working directory
  bool create = false;
  std::string cluster_id;         // empty: not given
  std::string restore_file;       // a dump to create the replica from; empty: none
  Position restore_revision = 0;  // the first revision of that replica; 0: not given
  bool keeps_leases = false;      // those in a gateway's snapshot keep their ids
  std::string join;               // HOST:PORT,... of members of the cluster to join; empty: none
  rpc::ChannelTls join_tls;       // of the calls to them
  std::optional<ReplicaAddress> name;    // --name, without an id
  std::string reset_command;             // for advice; may be empty
  std::optional<Place> place;            // only for the start that creates that replica
  bool yes = false;                      // do not ask for confirmation
  bool ignores_running_members = false;  // --recover-alone does not call them
  std::string replication;  // empty: not given; then that of the data directory, or paxos for a
                            // new one
  // 2pc: the replica that coordinates all writes. Not given: each replica coordinates those that it
  // is asked for.
  std::optional<std::uint32_t> coordinator;
  paxos::Options paxos;  // only its times; the replicas are not set
  storage::StoreLimits store_limits;

  // What becomes of an empty directory. --join has precedence over --create and --restore.
  bool may_create() const { return create || replicas_file.empty() || !join.empty(); }
  bool restores() const { return !restore_file.empty() && join.empty(); }
};

// kInvalid, with a reason that begins with the name of the directory and goes on with `what`.
inline Status in_directory(const DataOptions& options, const std::string& what) {
  return Status::invalid("data directory " + options.data_dir + what);
}

}  // namespace rkv::datadir
