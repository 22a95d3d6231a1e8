#include "server/datadir/recover_alone.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/counted.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "os/net/event_loop.h"
#include "os/net/member_address.h"
#include "os/net/poster.h"
#include "os/posix/data_directory.h"
#include "os/posix/data_path.h"
#include "os/posix/posix_disk.h"
#include "os/posix/system.h"
#include "replication/admission/disk_record.h"
#include "replication/protocol/list_change.h"
#include "server/datadir/address_file.h"
#include "server/datadir/create.h"
#include "server/datadir/first_revision.h"
#include "server/datadir/identity.h"
#include "server/datadir/logged_writes.h"
#include "server/datadir/replica_files.h"
#include "server/datadir/restore_notes.h"
#include "server/datadir/swap.h"
#include "server/peers/running_members.h"
#include "store/files/format.h"
#include "store/files/state_folder.h"
#include "store/log/log_recovery.h"
#include "store/rocks/damaged_state.h"
#include "store/rocks/rocks_store.h"
#include "store/rocks/state_import.h"

namespace rkv::datadir {
namespace {

using KnownMetadata = storage::RocksDatabase::OwnMetadata;

// What a data directory holds.
struct Survivor {
  Identity identity;
  // An interrupted run has put the log into the state already. The log is not read then.
  bool is_raised = false;
  LoggedWrites writes;
  std::string log_damage;  // empty: none
  bool lacks_write_ahead_log = false;
  KnownMetadata known;
  std::vector<MembersAt> lists;  // all that it knows of, in force or not; the newest first
  std::optional<Member> self;    // in the newest list that has it
  std::uint64_t keys = 0;        // with the writes of the log
  Position last = 0;             // the highest position in state and log
};

// ---- Reading ----

Result<std::unique_ptr<storage::RocksStore>> open_for_reading(const posix::DataDirectory& directory,
                                                              const storage::StoreLimits& limits,
                                                              net::EventLoop& loop) {
  // A crash may have come while one state took the place of another. That is finished first.
  const Result<bool> installed = storage::install_received_state(state_folders_of(directory));
  if (!installed.ok()) return installed.status();
  const Status read_anew = directory.forget_cached_store();
  if (!read_anew.ok()) return read_anew;
  storage::RocksStore::Options options;
  options.directory = directory.store_path();
  options.is_read_only = true;
  posix::fill_random(&options.table_seed, sizeof options.table_seed);
  options.post = net::poster(loop);
  options.evicts = is_of_paxos;
  options.limits = limits;
  options.fatal = [](const Status& failure) {
    fmt::print(stderr, "rkvd: the disk failed: {}\n", failure.reason());
    std::quick_exit(EXIT_FAILURE);
  };
  return storage::RocksStore::open(options);
}

// Damage is no failure: the state, and the rest of the log, may be all that is left of the cluster.
Result<RecoveredLog> read_what_is_left(const posix::DataDirectory& directory, Survivor& survivor) {
  if (!directory.has_log_folder()) {
    survivor.log_damage = "it is gone";
    return RecoveredLog();
  }
  const Result<std::unique_ptr<posix::PosixDisk>> disk =
      posix::PosixDisk::open({directory.log_path(), [](const std::function<void()>&) {}});
  if (!disk.ok()) return disk.status();
  const Identity& identity = survivor.identity;
  Result<storage::LogRecovery> log = storage::recover_log(
      *disk.value(), {identity.log_cluster.value_or(identity.cluster), identity.replica});
  if (!log.ok()) {
    if (log.status().code() != StatusCode::kInternal) return log.status();
    survivor.log_damage = log.status().reason();
    return RecoveredLog();
  }
  if (log.value().sequence == 0) survivor.log_damage = "it is gone";
  if (log.value().recovered.lost_up_to) survivor.log_damage = log.value().damage.front();
  return std::move(log.value().recovered);
}

Status find_writes(const posix::DataDirectory& directory, Position applied, Survivor& survivor) {
  const Replication replication = survivor.identity.replication;
  survivor.writes.whole = survivor.writes.decided = applied;
  if (!keeps_log(replication) || survivor.is_raised) return {};
  const Result<RecoveredLog> log = read_what_is_left(directory, survivor);
  if (!log.ok()) return log.status();
  survivor.writes = replication == Replication::kPaxos ? writes_of_paxos(log.value(), applied)
                                                       : writes_of_twopc(log.value(), applied);
  return {};
}

// Leaves `value` as it is if there is no such record.
template <typename Value>
Status decode_known(const KnownMetadata& known, const char* name, Value& value) {
  const auto found = known.find(name);
  if (found == known.end() || found->second.empty()) return {};
  const Status decoded = xdr::decode(found->second, value);
  if (decoded.ok()) return {};
  return Status::internal("its member list is damaged: " + decoded.reason());
}

Status find_lists(const KnownMetadata& known, const MembersAt& of_state, Survivor& survivor) {
  MembersAt joined;
  MembersAt told;
  protocol::ListRecord record;
  Member self;
  Status status = decode_known(known, kJoinedKey, joined);
  if (status.ok()) status = decode_known(known, kNewestMembersKey, told);
  if (status.ok()) status = decode_known(known, kListKey, record);
  if (status.ok()) status = decode_known(known, kSelfKey, self);
  if (!status.ok()) return status;
  std::vector<MembersAt>& lists = survivor.lists;
  lists = survivor.writes.lists;
  lists.insert(lists.end(), {of_state, joined, told, record.members, record.next});
  std::erase_if(lists, [](const MembersAt& each) { return each.slot == 0; });
  std::ranges::stable_sort(lists,
                           [](const MembersAt& a, const MembersAt& b) { return a.slot > b.slot; });
  for (const MembersAt& each : lists) {
    const Member* const member = each.list.find(survivor.identity.replica);
    if (member != nullptr && !survivor.self) survivor.self = *member;
  }
  if (!survivor.self && !self.address.host.empty()) survivor.self = self;
  return {};
}

bool serves_alone_already(const Survivor& survivor) {
  const auto has_only_self = [&survivor](const MembersAt& each) {
    return each.list.members.size() == 1 && each.list.find(survivor.identity.replica) != nullptr;
  };
  return survivor.identity.single && survivor.identity.recovering_to == 0 &&
         survivor.log_damage.empty() && !survivor.lacks_write_ahead_log &&
         std::ranges::all_of(survivor.lists, has_only_self);
}

Result<Survivor> read_survivor(const DataOptions& options, const posix::DataDirectory& directory) {
  net::EventLoop loop;
  const Result<std::unique_ptr<storage::RocksStore>> opened =
      open_for_reading(directory, options.store_limits, loop);
  if (!opened.ok()) return opened.status();
  storage::RocksStore& store = *opened.value();
  const Result<KnownMetadata> known = store.database().own_metadata();
  if (!known.ok()) return known.status();
  if (!known.value().contains(kIdentityKey)) {
    return in_directory(options, " holds an unfinished replica");
  }
  if (known.value().contains(std::string(storage::kLostName))) {
    return in_directory(options,
                        " has lost its state: recover another replica. If none has a state, start "
                        "all with empty data directories, and run 'rkv restore' with a backup");
  }
  const Result<Identity> identity = Identity::decode(known.value().at(kIdentityKey));
  if (!identity.ok()) return identity.status();
  Survivor survivor;
  survivor.identity = identity.value();
  survivor.known = known.value();
  survivor.lacks_write_ahead_log = !storage::has_file_with(directory.store_path(), ".log");
  const Position raised_to = survivor.identity.recovering_to;
  survivor.is_raised = raised_to != 0 && store.applied() >= raised_to;
  Status status = find_writes(directory, store.applied(), survivor);
  if (status.ok()) status = find_lists(known.value(), store.members(), survivor);
  if (!status.ok()) return status;
  if (serves_alone_already(survivor)) {
    return in_directory(options, " holds a single replica already: start it without --replicas");
  }
  apply_logged(survivor.writes, survivor.identity.replication == Replication::kPaxos, store, loop);
  survivor.keys = store.keys();
  survivor.last = store.applied();
  return survivor;
}

// ---- Asking ----

// When any file of the replica was last written.
std::string last_written(const posix::DataDirectory& directory) {
  std::filesystem::file_time_type last = std::filesystem::file_time_type::min();
  for (const std::string& folder : {directory.store_path(), directory.log_path()}) {
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(folder, error)) {
      last = std::max(last, file.last_write_time(error));
    }
  }
  const auto time = std::chrono::file_clock::to_sys(last);
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC",
                     std::chrono::time_point_cast<std::chrono::seconds>(time));
}

void print_survivor(const Survivor& survivor, const std::string& written) {
  const Identity& identity = survivor.identity;
  const LoggedWrites& writes = survivor.writes;
  fmt::print("Replica {} of cluster {}, replication {}: {} at position {}, last written {}.\n",
             identity.replica.value, identity.cluster.to_string(), name_of(identity.replication),
             counted(survivor.keys, "key"), writes.whole, written);
  if (writes.promised) {
    fmt::print("It knows the outcomes up to position {}, and has promised ballot {}.{}.\n",
               writes.decided, writes.promised->round, writes.promised->replica.value);
  } else if (writes.whole > writes.decided) {
    fmt::print("It has {} in doubt, which will be committed.\n",
               counted(writes.whole - writes.decided, "write"));
  }
  if (survivor.last > writes.whole) {
    fmt::print("It lacks position {}, but has later writes up to {}. They are kept.\n",
               writes.whole + 1, survivor.last);
  }
  if (!survivor.log_damage.empty()) {
    fmt::print("Its log is damaged, and writes in it are lost: {}.\n", survivor.log_damage);
  }
  if (survivor.lacks_write_ahead_log && !keeps_log(identity.replication)) {
    fmt::print(
        "Its store/*.log is gone. After a crash, or a stop of a release before 0.5.0, that had "
        "writes.\n");
  }
  if (identity.held_for) {
    fmt::print("It holds for a restore, and knows of no decision. These are the old keys.\n");
  }
  if (identity.recovering_to != 0) {
    fmt::print("An earlier --recover-alone of it was interrupted. This one finishes it.\n");
    return;
  }
  fmt::print(
      "Take the directory with the highest position; the time says only when a replica last ran.\n"
      "Writes that only other replicas have are lost, and no other replica of the old cluster can\n"
      "be used with this one any more.\n");
}

bool is_confirmed() {
  fmt::print("Type yes to make it a cluster of its own: ");
  std::fflush(stdout);
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "yes";
}

// All that any list names, and the replicas file of the last start. An address that this replica
// has itself is left out: a service manager may listen there in its name.
std::vector<ReplicaAddress> other_members(const Survivor& survivor) {
  std::vector<ReplicaAddress> all;
  for (const MembersAt& each : survivor.lists) {
    for (const Member& member : each.list.members) all.push_back(member.address);
  }
  if (const auto file = survivor.known.find(kReplicasFileKey); file != survivor.known.end()) {
    const Result<std::vector<ReplicaAddress>> lines = parse_replicas(file->second, "");
    if (lines.ok()) all.append_range(lines.value());
  }
  const auto own = std::ranges::find(all, survivor.identity.replica, &ReplicaAddress::id);
  std::vector<ReplicaAddress> others;
  for (const ReplicaAddress& each : all) {
    const auto is_same = [&each](const ReplicaAddress& it) {
      return net::have_same_name(it, each);
    };
    if ((own == all.end() || !is_same(*own)) && std::ranges::none_of(others, is_same))
      others.push_back(each);
  }
  return others;
}

// Two clusters would answer for the same keys, and this one with old values.
Status check_no_member_serves(const Survivor& survivor, const DataOptions& options,
                              bool prints_findings) {
  if (options.ignores_running_members) return {};
  const std::vector<ReplicaAddress> others = other_members(survivor);
  if (others.empty() && !survivor.identity.single && survivor.lists.empty() && prints_findings) {
    fmt::print(
        "It has not stored the addresses of the other members, so rkvd could not check that "
        "none of them runs.\n");
  }
  Lineage own{survivor.identity.cluster};
  if (!decode_known(survivor.known, kFormerIdsKey, own.former).ok()) own.former = {};
  std::string running;
  for (const auto& [member, may_serve, text] :
       peers::find_running_members(own, others, options.join_tls)) {
    const std::string who = fmt::format("replica {} at {}", member.id.value,
                                        net::join_host_port(member.host, member.client_port));
    if (may_serve) running += fmt::format("{} may still serve ({}); ", who, text);
    if (!may_serve && prints_findings) fmt::print("Not serving: {} ({}).\n", who, text);
  }
  std::fflush(stdout);
  if (running.empty()) return {};
  return Status::unavailable(
      running +
      "nothing changed. If the cluster still has a quorum, just start or replace this replica. "
      "Otherwise stop the others first. For a drill on a copy, give --ignore-running-members");
}

// The question may wait for long, so the members are asked before and after it.
Status get_consent(const Survivor& survivor, const DataOptions& options) {
  Status status = check_no_member_serves(survivor, options, true);
  if (!status.ok() || options.yes) return status;
  if (!is_confirmed()) return Status::unavailable("not confirmed; nothing changed");
  return check_no_member_serves(survivor, options, false);
}

// ---- Changing ----

Identity identity_alone(const Survivor& survivor) {
  Identity identity;
  identity.replica = survivor.identity.replica;
  identity.replication = survivor.identity.replication;
  identity.single = true;
  identity.level = survivor.identity.level;
  identity.has_members = !survivor.lists.empty();
  identity.disk.emplace();
  posix::fill_random(identity.cluster.bytes.data(), identity.cluster.bytes.size());
  posix::fill_random(identity.disk->bytes.data(), identity.disk->bytes.size());
  return identity;
}

// The list of the new cluster, which has this replica at its present address. None: the members
// never changed. `position`: that of the raised state.
std::optional<MembersAt> list_alone(const Survivor& survivor, const Identity& identity,
                                    Position position) {
  if (survivor.lists.empty()) return std::nullopt;
  const MembersAt& newest = survivor.lists.front();
  Member alone;
  alone.address =
      survivor.self ? survivor.self->address : ReplicaAddress{identity.replica, "localhost"};
  alone.disk = *identity.disk;
  alone.votes = true;
  // Under paxos, a change is finished when the state is above its slot.
  const bool has_common_log = identity.replication == Replication::kPaxos;
  const Position slot = has_common_log ? position - 1 : newest.slot + 1;
  return MembersAt{slot, {0, std::max(newest.list.last_id, identity.replica), {}, {alone}}};
}

// Marks the directory, and then writes the log's writes and the jump as one batch. The mark comes
// first: in its old cluster, the raised state would replace the states of all others.
Status raise_state(const Survivor& survivor, const Identity& identity, ReplicaFiles& files) {
  // Two more positions: that of the member list, and that of the raised state.
  const Result<Position> first =
      posix::first_revision(survivor.last + 2, posix::revision_by_clock());
  if (!first.ok()) return first.status();
  Identity marked = survivor.identity;
  marked.recovering_to = first.value() - 1;
  storage::RocksStore& store = files.store();
  // That copy has the old identity. The next start makes a new one.
  Status status = storage::remove_own_files(own_copy_path_of(files.directory()));
  if (status.ok()) status = store.put_metadata(kIdentityKey, marked.encode());
  if (!status.ok()) return status;
  apply_logged(survivor.writes, files.has_common_log(), store, files.loop());
  begin_at_revision(
      store, first.value(),
      {.members = files.has_common_log() ? list_alone(survivor, identity, first.value() - 1)
                                         : std::nullopt});
  return write_applied(store, files.loop());
}

// A damaged log is kept, because a person may still get writes out of it.
Status replace_log(const Survivor& survivor, ReplicaFiles& files) {
  const std::string path = files.directory().log_path();
  Status status;
  if (!survivor.log_damage.empty() && files.directory().has_log_folder()) {
    status = storage::remove_own_files(path + ".damaged");
    if (status.ok()) status = storage::rename_path(path, path + ".damaged");
  }
  if (status.ok()) status = storage::remove_own_files(path);
  return status.ok() ? begin_log(files) : status;
}

// Replaces all that the replica knows of itself, and so removes the mark. The options of its
// service stay valid: --replicas, --cluster-id and --restore.
Status finish_alone(const Survivor& survivor, const std::optional<MembersAt>& list,
                    ReplicaFiles& files) {
  KnownMetadata old = survivor.known;
  KnownMetadata known;
  for (const char* name : {kRestoredFromKey, kRestoredFileKey}) known.insert(old.extract(name));
  const ClusterId given = restored_cluster(survivor.identity.cluster, old[kRestoredKey]);
  known[kRestoredKey] = restored_value(given, files.identity().cluster);
  known[kRecoveredKey] = "yes";
  known[kIdentityKey] = files.identity().encode();
  known[kRecordKey] = record_of_single(files.identity()).encode();
  known[std::string(storage::kReceivedName)] = storage::encode_number(files.store().applied());
  if (list) known[kJoinedKey] = known[kNewestMembersKey] = xdr::encode(*list);
  return files.store().database().replace_own_metadata(known);
}

}  // namespace

Status recover_alone(const DataOptions& options, Logger& logger) {
  if (Status status = posix::act_as_owner_of(options.data_dir + "/store"); !status.ok())
    return status;
  if (Status status = posix::DataPath(options.data_dir).enter(false); !status.ok()) return status;
  Result<posix::DataDirectory> directory = posix::DataDirectory::open_current(options.data_dir);
  if (!directory.ok()) return directory.status();
  if (directory.value().content() != posix::DataDirectory::Content::kReplica) {
    return in_directory(options, " holds no replica");
  }
  const Result<bool> swapped = swap_in_restored(directory.value());
  if (!swapped.ok()) return swapped.status();
  if (swapped.value())
    fmt::print("A decided restore is finished now. These are the restored keys.\n");
  const Result<Survivor> read = read_survivor(options, directory.value());
  if (!read.ok()) return read.status();
  const Survivor& survivor = read.value();
  print_survivor(survivor, last_written(directory.value()));
  const AddressFile last_addresses(directory.value().path());  // in case the name server is down
  if (Status status = get_consent(survivor, options); !status.ok()) return status;

  net::EventLoop loop;
  ReplicaFiles files(std::move(directory).value(), loop, logger);
  const Identity identity = identity_alone(survivor);
  files.set_identity(identity);
  files.set_store_limits(options.store_limits);
  const bool has_log = keeps_log(identity.replication);
  Status status = files.open_store(false, has_log);
  if (status.ok()) status = raise_state(survivor, identity, files);
  if (status.ok() && has_log) status = replace_log(survivor, files);
  if (!status.ok()) return status;
  const Position position = files.store().applied();
  const std::optional<MembersAt> list = list_alone(survivor, identity, position);
  status = finish_alone(survivor, list, files);
  if (!status.ok()) return status;
  const ReplicaAddress address =
      list ? list->list.members.front().address : ReplicaAddress{identity.replica, "localhost"};
  fmt::print(
      "It is the only replica of cluster {} now. Start it: rkvd --data-dir {}\n"
      "Without --listen it serves at port {} of {}. Its revisions begin at {}.\n"
      "Or start its service: the options that it had still work.\n",
      identity.cluster.to_string(), options.data_dir, address.client_port, address.host,
      position + 1);
  return {};
}

}  // namespace rkv::datadir
