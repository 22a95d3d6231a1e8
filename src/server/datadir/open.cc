#include "server/datadir/open.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "os/net/address.h"
#include "os/posix/system.h"
#include "server/datadir/create.h"
#include "server/datadir/join.h"
#include "server/datadir/named_start.h"
#include "server/datadir/restore_option.h"
#include "server/datadir/swap.h"
#include "store/files/format.h"
#include "store/files/state_folder.h"
#include "store/rocks/damaged_state.h"

namespace rkv::datadir {
namespace {

Result<bool> is_unused(ReplicaFiles& files) {
  if (files.is_store_open() && (files.store().applied() > 0 || files.store().keys() > 0)) {
    return false;
  }
  if (!files.directory().has_log_folder()) return true;
  const Result<std::unique_ptr<posix::PosixDisk>> disk =
      posix::PosixDisk::open({files.directory().log_path(), [](const std::function<void()>&) {}});
  if (!disk.ok()) return disk.status();
  return storage::has_only_first_batch(*disk.value());
}

// Reads the identity of the open store, and checks the options against it. False: it has none.
Result<bool> load_identity(const DataOptions& options, ReplicaFiles& files) {
  const Result<std::optional<std::string>> record = files.store().metadata(kIdentityKey);
  if (!record.ok()) return record.status();
  if (!record.value()) return false;
  const Result<Identity> identity = Identity::decode(*record.value());
  if (!identity.ok()) return identity.status();
  files.set_identity(identity.value());
  auto known = files.store().database().own_metadata();
  if (!known.ok()) return known.status();
  const Status fits = check_identity(identity.value(), options, known.value()[kRestoredKey],
                                     known.value().contains(kRecoveredKey));
  return fits.ok() ? Result<bool>(true) : fits;
}

// Opens the store and reads its identity. False: the directory has none, because the first 0.1.0
// was interrupted in its first start. No replica has relied on such a directory.
Result<bool> open_store(const DataOptions& options, ReplicaFiles& files) {
  const Result<bool> installed = storage::install_received_state(files.state_folders());
  if (!installed.ok()) return installed.status();
  if (Status status = check_store_folder(files); !status.ok()) return status;
  const std::string folder = files.directory().store_path();
  if (files.directory().has_store()) {
    if (const auto reason = storage::read_damage_mark(folder)) {
      return Status(StatusCode::kInternal, *reason, Cause::kStateDamaged);
    }
    // The identity tells whether there must be a log, but it is in the store.
    Status status = files.directory().forget_cached_store();
    if (status.ok() && !storage::has_file_with(folder, ".log"))
      status = replace_write_ahead_log(files);
    if (status.ok()) status = files.open_store(false, files.directory().has_log_folder());
    if (!status.ok()) return status;
    const Result<bool> found = load_identity(options, files);
    if (!found.ok() || found.value()) return found;
  }
  const Result<bool> unused = is_unused(files);
  files.close_store();
  if (!unused.ok()) return unused.status();
  if (unused.value() && storage::has_foreign_file(folder))
    return in_directory(options, ": holds files, but not those of a replica");
  if (unused.value()) return false;
  return in_directory(options, " is damaged: it has writes, but not the identity of its replica");
}

Result<bool> open_repaired(const DataOptions& options, LostState lost, ReplicaData& data) {
  const Status repaired = repair(data.files, lost);
  if (!repaired.ok()) return repaired;
  data.lost = std::move(lost);
  return load_identity(options, data.files);
}

// As open_store(), but it repairs a state that is damaged, or is known to be wrong.
Result<bool> open_state(const DataOptions& options, ReplicaData& data) {
  ReplicaFiles& files = data.files;
  const Result<bool> found = open_store(options, files);
  if (!found.ok()) {
    files.close_store();
    // Not for what only looks like damage: a disk that does not answer, or a newer release.
    if (found.status().cause() != Cause::kStateDamaged &&
        !storage::is_damaged(files.directory().store_path())) {
      return found;
    }
    return open_repaired(options, {found.status().reason(), {}}, data);
  }
  if (!found.value()) return false;
  const Result<std::optional<LostState>> lost = find_lost_state(files);
  if (!lost.ok()) return lost.status();
  if (!lost.value()) {
    const Status removed = storage::remove_damaged_state(files.state_folders());
    if (!removed.ok()) files.logger().warning("{}", removed.reason());
    return true;
  }
  if (files.store().applied() != 0) return open_repaired(options, *lost.value(), data);
  data.lost = lost.value();
  return true;
}

Status load_members(const DataOptions& options, StoredMembers& members) {
  const Status loaded = members.load();
  if (loaded.code() != StatusCode::kInvalid) return loaded;
  return in_directory(options, " is damaged: " + loaded.reason());
}

Status open_log(const DataOptions& options, ReplicaFiles& files, const std::string& advice) {
  if (!keeps_log(files.identity().replication)) return {};
  const bool has_log = files.directory().has_log_folder();
  Status status;
  if (has_log) status = files.open_log();
  if (status.code() == StatusCode::kInternal) {
    return Status::internal(status.reason() + advice);
  }
  if (!status.ok()) return status;
  if (!has_log || !files.log()->has_batches()) {
    return in_directory(options,
                        ": its log is gone; without it the replica does not know what it has "
                        "promised the others, and must not take part any more" +
                            advice);
  }
  // Under 2pc, other replicas may not know the lost votes and decisions.
  const bool is_twopc = files.identity().replication == Replication::kTwoPc;
  if (is_twopc && files.log()->has_lost_records()) {
    return in_directory(
        options, ": its log has lost votes or decisions of two-phase commit (" +
                     files.log()->damage().front() +
                     "), which no other replica may know: put the file back as it was if you can" +
                     advice);
  }
  for (const std::string& damage : files.log()->damage()) {
    files.logger().error("the log is damaged: {}; {}", damage,
                         is_twopc ? "no vote and no decision is lost"
                                  : "what it held is fetched from the other replicas");
  }
  return {};
}

// A directory of the first 0.1.0 has no record yet. Its log and state are complete, so it gets a
// new record.
Status load_record(const DataOptions& options, ReplicaFiles& files, admission::Record& record) {
  const Result<std::optional<std::string>> found = files.store().metadata(kRecordKey);
  if (!found.ok()) return found.status();
  if (found.value()) {
    Result<admission::Record> decoded = admission::Record::decode(*found.value());
    if (!decoded.ok()) return in_directory(options, ": " + decoded.status().reason());
    record = std::move(decoded).value();
    if (!files.identity().disk || record.disk == *files.identity().disk) return {};
  }
  if (files.identity().disk) {
    return in_directory(options, " is damaged: the record of its disks and starts is missing");
  }
  posix::fill_random(record.disk.bytes.data(), record.disk.bytes.size());
  record.is_upgraded = true;
  record.is_founded = true;
  record.disks = {{files.identity().replica, record.disk}};
  return {};
}

Status load_received(const DataOptions& options, ReplicaFiles& files, Position& received) {
  const Result<std::optional<std::string>> found = files.store().metadata(storage::kReceivedName);
  if (!found.ok() || !found.value()) return found.status();
  const std::optional<std::uint64_t> position = storage::decode_number(*found.value());
  if (!position) {
    return in_directory(options, " is damaged: the position of its received state is no number");
  }
  received = *position;
  return {};
}

Status load_lease_times(ReplicaData& data) {
  const Result<std::optional<std::string>> found = data.files.store().metadata(kLeaseTimesKey);
  if (found.ok()) data.lease_times = found.value().value_or("");
  return found.status();
}

Status load_restore_notes(ReplicaData& data) {
  auto known = data.files.store().database().own_metadata();
  if (!known.ok()) return known.status();
  if (!xdr::decode(known.value()[kLastRestoreKey], data.last_restore).ok()) data.last_restore = {};
  if (!xdr::decode(known.value()[kFormerIdsKey], data.former_ids).ok()) data.former_ids = {};
  if (!data.restore_warning.empty()) data.files.logger().warning("{}", data.restore_warning);
  return {};
}

Status check_replicas(const DataOptions& options, const std::vector<ReplicaAddress>& replicas,
                      const ReplicaData& data) {
  if (data.files.identity().single) return {};
  std::vector<ReplicaId> ids = ids_of(replicas);
  const std::string why = data.record.why_unfit(ids);
  if (why.empty()) return {};
  return Status::invalid(
      options.replicas_file + " does not fit the cluster of this replica: " + why +
      "; put the file back as it was, and add or remove replicas with 'rkv member'");
}

// The members come first. The earlier file counts too: it may stay as it is when a host gets a new
// replica. A new member has no earlier file, and may get a copy of that one.
Status check_bare_file(const DataOptions& options, const std::vector<ReplicaAddress>& replicas,
                       const ReplicaData& data) {
  const MemberList& list = data.members.newest().list;
  // Until the cluster is founded, the earlier file may be the wrong one.
  if (!options.is_file_bare || (list.members.empty() && !data.record.is_founded)) return {};
  const Result<std::optional<std::string>> noted = data.files.store().metadata(kReplicasFileKey);
  if (!noted.ok()) return noted.status();
  std::vector<ReplicaAddress> known =
      list.members | std::views::transform(&Member::address) | std::ranges::to<std::vector>();
  if (const auto earlier = parse_replicas(noted.value().value_or(""), ""); earlier.ok()) {
    known.insert(known.end(), earlier.value().begin(), earlier.value().end());
  } else {
    std::ranges::copy_if(replicas, std::back_inserter(known), [&list](const ReplicaAddress& it) {
      return it.id <= list.last_id && list.find(it.id) == nullptr;
    });
  }
  return check_bare_ids(replicas, known, options.replicas_file);
}

// A file with ids is noted too, because a bare one may follow it.
Status note_replicas_file(const DataOptions& options, const std::vector<ReplicaAddress>& replicas,
                          storage::RocksStore& store) {
  if (options.replicas_file.empty()) return {};
  std::string text;
  for (const ReplicaAddress& each : replicas) {
    text +=
        fmt::format("{} {} {} {}\n", each.id.value, each.host, each.client_port, each.peer_port);
  }
  const Result<std::optional<std::string>> noted = store.metadata(kReplicasFileKey);
  if (!noted.ok() || noted.value() == text) return noted.status();
  return store.put_metadata(kReplicasFileKey, text);
}

Status check_named_start(const DataOptions& options, const std::vector<ReplicaAddress>& replicas,
                         const ReplicaData& data) {
  auto known = data.files.store().database().own_metadata();
  if (!known.ok()) return known.status();
  const Identity& identity = data.files.identity();
  StoredReplica stored{identity.replica, identity.replication, std::nullopt};
  if (data.members.newest().slot != 0) {
    const Member* const member = data.members.newest().list.find(stored.id);
    if (member != nullptr) stored.row = member->address;
  } else if (identity.single) {
    stored.is_stray = !known.value().contains(kInitKey) && !known.value().contains(kRecoveredKey);
  } else {
    const auto row = std::ranges::find(replicas, stored.id, &ReplicaAddress::id);
    if (row == replicas.end()) {
      return in_directory(options, " holds " + rkv::name_of(stored.id) + ", which is not in " +
                                       options.replicas_file);
    }
    stored.row = *row;
  }
  const Status fits = check_name(*options.name, stored);
  return fits.ok() ? fits : in_directory(options, fits.reason());
}

// Once there is a member list, the replicas file does not count.
void warn_of_other_addresses(const DataOptions& options,
                             const std::vector<ReplicaAddress>& replicas, const ReplicaData& data) {
  if (options.replicas_file.empty()) return;
  for (const ReplicaAddress& in_file : replicas) {
    const Member* const member = data.members.newest().list.find(in_file.id);
    if (member == nullptr || member->address == in_file) continue;
    const auto text = [](const ReplicaAddress& it) {
      return net::join_host_port(it.host, it.client_port) + ":" + std::to_string(it.peer_port);
    };
    data.files.logger().warning(
        "{} is ignored: the member list has {} at {}, not at {}. To move it, stop it and run: rkv "
        "member move {} {}",
        options.replicas_file, name_of(in_file.id), text(member->address), text(in_file),
        in_file.id.value, text(in_file));
  }
}

Status count_start(const DataOptions& options, ReplicaData& data) {
  storage::RocksStore& store = data.files.store();
  admission::StartId start = 0;
  while (start == 0) posix::fill_random(&start, sizeof start);
  data.record.begin(start, data.files.batches());
  data.record.lease = std::max(data.record.lease, options.paxos.lease);
  const Status recorded = store.put_metadata(kRecordKey, data.record.encode());
  if (!recorded.ok()) return recorded;
  const Result<std::optional<std::string>> starts = store.metadata(kIncarnationKey);
  if (!starts.ok()) return starts.status();
  data.incarnation = starts.value() ? XdrReader(*starts.value()).read_uint64() + 1 : 1;
  std::string counted;
  append_uint64(counted, data.incarnation);
  return store.put_metadata(kIncarnationKey, counted);
}

Status create_files(const DataOptions& options, const Status& fits, ReplicaData& data) {
  if (data.files.directory().content() == posix::DataDirectory::Content::kUnfinishedRestore &&
      options.restore_file.empty() && options.join.empty()) {
    return in_directory(options,
                        " holds a restore that has failed: repeat it with --restore FILE, or empty "
                        "the directory to start without data");
  }
  if (!options.may_create()) {
    return in_directory(options,
                        " is empty: a replica that has lost its data cannot come back without it; "
                        "--create is only for the replicas of a new cluster");
  }
  if (!fits.ok() && options.join.empty()) return fits;
  data.is_just_restored = options.restores();
  if (options.restores()) data.restore_warning = warning_of_old_revision(options);
  const Status created = create_replica(options, data.files);
  return created.ok() ? load_members(options, data.members) : created;
}

// Opens the replica that the directory has, or creates one.
Status open_files(const DataOptions& options, const Status& fits, ReplicaData& data) {
  const Result<bool> swapped = swap_in_restored(data.files.directory());
  if (!swapped.ok()) return swapped.status();
  data.is_just_restored = swapped.value();
  const bool has_files =
      data.files.directory().content() == posix::DataDirectory::Content::kReplica;
  const Result<bool> is_replica = has_files ? open_state(options, data) : Result<bool>(false);
  if (!is_replica.ok()) return is_replica.status();
  if (!is_replica.value()) return create_files(options, fits, data);
  if (!options.restore_file.empty()) {
    const Result<std::string> warning = check_restored_before(options, data.files);
    if (!warning.ok()) return warning.status();
    data.restore_warning = warning.value();
  }
  const Status loaded = load_members(options, data.members);
  if (!loaded.ok()) return loaded;
  return open_log(options, data.files, way_out_without_log(data.files));
}

Result<std::unique_ptr<ReplicaData>> try_to_open(const DataOptions& options,
                                                 const std::vector<ReplicaAddress>& replicas,
                                                 const Status& fits, net::EventLoop& loop,
                                                 Logger& logger) {
  Result<posix::DataDirectory> directory = posix::DataDirectory::open_current(options.data_dir);
  if (!directory.ok()) return directory.status();
  if (Status status = check_store_is_inside(directory.value()); !status.ok()) return status;
  auto data = std::make_unique<ReplicaData>(std::move(directory).value(), loop, logger);
  data->files.set_store_limits(options.store_limits);
  Status status = open_files(options, fits, *data);
  if (status.ok()) status = load_record(options, data->files, data->record);
  if (status.ok()) status = load_received(options, data->files, data->received);
  if (status.ok()) status = load_lease_times(*data);
  if (status.ok()) status = load_restore_notes(*data);
  // After a restore all members start at once, and would wait for each other's answers.
  if (status.ok() && !data->is_just_restored) {
    status = meet_cluster(options, data->files, data->record.disk, data->members);
  }
  if (status.ok()) status = check_bare_file(options, replicas, *data);
  if (status.ok() && options.name) status = check_named_start(options, replicas, *data);
  if (status.ok() && data->members.newest().slot == 0) {
    status = fits.ok() ? check_replicas(options, replicas, *data) : fits;
  }
  if (status.ok()) warn_of_other_addresses(options, replicas, *data);
  if (status.ok()) status = note_replicas_file(options, replicas, data->files.store());
  if (status.ok()) status = count_start(options, *data);
  if (status.ok()) status = data->files.directory().note_start();
  if (status.ok()) status = data->metadata.begin_copy(data->record);
  if (status.ok()) return data;
  if (status.cause() != Cause::kStateDamaged) return status;
  const bool has_peers = replicas.size() > 1 || data->members.newest().list.members.size() > 1;
  const bool is_marked =
      data->files.has_common_log() && has_peers &&
      storage::mark_as_damaged(data->files.directory().store_path(), status.reason()).ok();
  return is_marked ? status : Status::internal(status.reason());
}

}  // namespace

// A merge may find damage after the store was opened, and so fail the writes of this start. The
// second attempt then finds the mark.
Result<std::unique_ptr<ReplicaData>> open_replica(const DataOptions& options,
                                                  const std::vector<ReplicaAddress>& replicas,
                                                  const Status& fits, net::EventLoop& loop,
                                                  Logger& logger) {
  Result<std::unique_ptr<ReplicaData>> data = try_to_open(options, replicas, fits, loop, logger);
  if (data.status().cause() != Cause::kStateDamaged) return data;
  return try_to_open(options, replicas, fits, loop, logger);
}

}  // namespace rkv::datadir
