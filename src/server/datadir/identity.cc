#include "server/datadir/identity.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/check.h"
#include "os/posix/system.h"
#include "server/datadir/restore_notes.h"

namespace rkv::datadir {
namespace {

constexpr std::uint32_t kFormatWithoutDisk = 1;
constexpr std::uint32_t kFormatWithDisk = 2;
constexpr std::uint32_t kFormatRecovered = 3;    // also has log_cluster
constexpr std::uint32_t kFormatWithMembers = 4;  // says of both of them whether they are there
constexpr std::uint32_t kFormatRecovering = 5;   // recovering_to, and then one of the other formats
constexpr std::uint32_t kFormatWithLevel = 6;    // level, and then one of the other formats
constexpr std::uint32_t kFormatHeld = 7;         // held_for, and then one of the other formats
constexpr std::uint32_t kSingleReplicaId = 1;

Status wrong_directory(const DataOptions& options, const std::string& what) {
  return Status::invalid("data directory " + options.data_dir + " " + what);
}

bool read_id(XdrReader& reader, std::array<std::uint8_t, 16>& id) {
  const std::string_view bytes = reader.read_opaque(id.size());
  if (bytes.size() != id.size()) return false;
  std::copy(bytes.begin(), bytes.end(), id.begin());
  return true;
}

Status unreadable_identity() {
  return Status::internal("the record of its identity cannot be read by this version");
}

Result<Replication> wanted_replication(const DataOptions& options) {
  if (options.replication.empty()) return Replication::kPaxos;
  const std::optional<Replication> replication = replication_named(options.replication);
  if (replication) return *replication;
  return Status::invalid("--replication " + options.replication +
                         ": there is no such protocol; this version has: paxos, 2pc, forward");
}

// Checks that --coordinator fits the protocol and a single replica. In a cluster, the daemon looks
// for it in the replicas file.
Status check_coordinator(const Identity& identity, const DataOptions& options) {
  if (!options.coordinator) return {};
  const std::string given = "--coordinator " + std::to_string(*options.coordinator);
  if (identity.replication != Replication::kTwoPc) {
    return Status::invalid(given + " is for replication 2pc; this replica has replication " +
                           std::string(name_of(identity.replication)));
  }
  if (identity.single && *options.coordinator != identity.replica.value) {
    return Status::invalid(given + ": the only replica here is replica " +
                           std::to_string(identity.replica.value));
  }
  return {};
}

}  // namespace

std::string Identity::encode() const {
  std::string bytes;
  if (held_for) {
    append_uint32(bytes, kFormatHeld);
    append_opaque(bytes, xdr::encode(*held_for));
  }
  if (level != 0) {
    append_uint32(bytes, kFormatWithLevel);
    append_uint64(bytes, level);
  }
  if (recovering_to != 0) {
    append_uint32(bytes, kFormatRecovering);
    append_uint64(bytes, recovering_to);
  }
  const std::uint32_t format = has_members    ? kFormatWithMembers
                               : !disk        ? kFormatWithoutDisk
                               : !log_cluster ? kFormatWithDisk
                                              : kFormatRecovered;
  append_uint32(bytes, format);
  append_opaque(bytes, {reinterpret_cast<const char*>(cluster.bytes.data()), cluster.bytes.size()});
  append_uint32(bytes, replica.value);
  append_uint32(bytes, static_cast<std::uint32_t>(replication));
  append_uint32(bytes, single ? 1 : 0);
  if (has_members) append_uint32(bytes, disk ? 1 : 0);
  if (disk) {
    append_opaque(bytes, {reinterpret_cast<const char*>(disk->bytes.data()), disk->bytes.size()});
  }
  if (has_members) append_uint32(bytes, log_cluster ? 1 : 0);
  if (log_cluster) {
    append_opaque(bytes, {reinterpret_cast<const char*>(log_cluster->bytes.data()),
                          log_cluster->bytes.size()});
  }
  return bytes;
}

Result<Identity> Identity::decode(std::string_view bytes) {
  XdrReader reader(bytes);
  std::uint32_t format = reader.read_uint32();
  Identity identity;
  if (format == kFormatHeld) {
    restore::Plan& plan = identity.held_for.emplace();
    const Status decoded = xdr::decode(reader.read_opaque(bytes.size()), plan);
    if (!decoded.ok() || plan.old.disks.empty()) return unreadable_identity();
    format = reader.read_uint32();
  }
  if (format == kFormatWithLevel) {
    identity.level = reader.read_uint64();
    format = reader.read_uint32();
  }
  if (identity.level > kOwnRelease) {
    return Status::internal("its cluster has the level of a later release: upgrade rkvd");
  }
  if (format == kFormatRecovering) {
    identity.recovering_to = reader.read_uint64();
    format = reader.read_uint32();
  }
  const std::string_view cluster = reader.read_opaque(identity.cluster.bytes.size());
  identity.replica.value = reader.read_uint32();
  const std::uint32_t replication = reader.read_uint32();
  identity.single = reader.read_uint32() == 1;
  identity.has_members = format == kFormatWithMembers;
  const auto has = [&](bool in_earlier_format) {
    return identity.has_members ? reader.read_uint32() == 1 : in_earlier_format;
  };
  if (has(format == kFormatWithDisk || format == kFormatRecovered)) {
    if (!read_id(reader, identity.disk.emplace().bytes)) return unreadable_identity();
  }
  if (has(format == kFormatRecovered)) {
    if (!read_id(reader, identity.log_cluster.emplace().bytes)) return unreadable_identity();
  }
  if (!reader.done() || format < kFormatWithoutDisk || format > kFormatWithMembers ||
      cluster.size() != identity.cluster.bytes.size() ||
      replication < static_cast<std::uint32_t>(Replication::kForward) ||
      replication > static_cast<std::uint32_t>(Replication::kTwoPc)) {
    return unreadable_identity();
  }
  identity.replication = static_cast<Replication>(replication);
  std::copy(cluster.begin(), cluster.end(), identity.cluster.bytes.begin());
  return identity;
}

admission::Record record_of_single(const Identity& identity) {
  admission::Record record;
  record.disk = *identity.disk;
  record.disks = {{identity.replica, record.disk}};
  record.is_founded = true;
  return record;
}

Result<Identity> new_identity(const DataOptions& options) {
  Identity identity;
  const Result<Replication> replication = wanted_replication(options);
  if (!replication.ok()) return replication.status();
  identity.replication = replication.value();
  identity.single = options.replicas_file.empty();
  identity.replica.value = options.id.value_or(kSingleReplicaId);
  identity.disk.emplace();
  posix::fill_random(identity.disk->bytes.data(), identity.disk->bytes.size());
  const Status status = check_coordinator(identity, options);
  if (!status.ok()) return status;
  if (!options.cluster_id.empty()) {
    const std::optional<ClusterId> id = ClusterId::parse(options.cluster_id);
    if (!id) {
      return Status::invalid("--cluster-id " + options.cluster_id + ": not 32 hexadecimal digits");
    }
    identity.cluster = *id;
    return identity;
  }
  posix::fill_random(identity.cluster.bytes.data(), identity.cluster.bytes.size());
  if (!identity.single) {
    return Status::invalid("--create needs --cluster-id, the same for all replicas, such as " +
                           identity.cluster.to_string());
  }
  return identity;
}

Status check_identity(const Identity& identity, const DataOptions& options,
                      const std::string& restored, bool is_recovered) {
  if (identity.recovering_to != 0) {
    return wrong_directory(
        options, "is half recovered: repeat rkvd --recover-alone --data-dir " + options.data_dir);
  }
  const std::string replica = "replica " + std::to_string(identity.replica.value);
  const bool is_of_file = !options.replicas_file.empty() && !options.name;
  if (identity.single && !is_recovered && !identity.has_members && is_of_file) {
    return wrong_directory(options,
                           "holds a single replica, not one of a cluster: start it "
                           "without --replicas");
  }
  if (!identity.single && !identity.has_members && options.replicas_file.empty()) {
    return wrong_directory(options, "holds " + replica + " of cluster " +
                                        identity.cluster.to_string() +
                                        ": start it with --replicas FILE");
  }
  if (options.id && *options.id != identity.replica.value) {
    return wrong_directory(
        options, "holds " + replica + ", not replica " + std::to_string(*options.id) + " (--id)");
  }
  const std::optional<ClusterId> given = ClusterId::parse(options.cluster_id);
  const bool is_given = given && (*given == identity.cluster ||
                                  restored_cluster(*given, restored) == identity.cluster);
  if (!options.cluster_id.empty() && !is_given) {
    return wrong_directory(options, "belongs to cluster " + identity.cluster.to_string() +
                                        ", not to " + options.cluster_id + " (--cluster-id)");
  }
  const Result<Replication> replication = wanted_replication(options);
  if (!replication.ok()) return replication.status();
  if (!options.replication.empty() && replication.value() != identity.replication) {
    return wrong_directory(options, "was made with replication " +
                                        std::string(name_of(identity.replication)) + ", not " +
                                        options.replication + " (--replication)");
  }
  return check_coordinator(identity, options);
}

std::string_view name_of(Replication replication) {
  switch (replication) {
    case Replication::kForward:
      return "forward";
    case Replication::kPaxos:
      return "paxos";
    case Replication::kTwoPc:
      return "2pc";
    case Replication::kRedis:
      return "redis";
    case Replication::kRedisCluster:
      return "redis-cluster";
  }
  RKV_CHECK(false, "replication out of range");
}

std::optional<Replication> replication_named(std::string_view name) {
  if (name == "forward") return Replication::kForward;
  if (name == "paxos") return Replication::kPaxos;
  if (name == "2pc") return Replication::kTwoPc;
  return std::nullopt;
}

}  // namespace rkv::datadir
