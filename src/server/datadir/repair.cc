#include "server/datadir/repair.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "model/cluster/reasons.h"
#include "store/files/format.h"
#include "store/rocks/damaged_state.h"

namespace rkv::datadir {
namespace {

using Metadata = storage::RocksDatabase::OwnMetadata;

// From the database if that is possible, as it is the newest. With the member list of the state in
// place of an older one.
std::optional<Metadata> read_own(const std::string& folder) {
  storage::RocksDatabase::Options options;
  options.directory = folder;
  options.durability = storage::Durability::kFlush;
  options.compacts = false;
  options.is_read_only = true;
  const Result<std::unique_ptr<storage::RocksDatabase>> database =
      storage::RocksDatabase::open(options);
  if (!database.ok()) return std::nullopt;
  Result<Metadata> own = database.value()->own_metadata();
  const Result<std::optional<std::string>> list = database.value()->metadata(storage::kMembersName);
  if (!own.ok() || !list.ok() || !own.value().contains(kIdentityKey)) return std::nullopt;
  MembersAt newest;
  MembersAt members;
  const auto found = own.value().find(kNewestMembersKey);
  if (found != own.value().end() && !xdr::decode(found->second, newest).ok()) return std::nullopt;
  if (list.value() && !xdr::decode(*list.value(), members).ok()) return std::nullopt;
  if (members.slot > newest.slot) own.value()[kNewestMembersKey] = *list.value();
  return std::move(own).value();
}

// Why the log does not have all votes; empty: it has.
std::string damage_of_log(ReplicaFiles& files) {
  if (!files.directory().has_log_folder()) return "it is gone";
  const Status opened = files.open_log();
  std::string damage;
  if (!opened.ok()) {
    damage = opened.reason();
  } else if (!files.log()->has_batches()) {
    damage = "it is gone";
  } else if (files.log()->has_lost_records()) {
    damage = files.log()->damage().front();
  }
  files.close_log();
  return damage;
}

bool has_peers(Metadata own) {
  MembersAt members;
  if (xdr::decode(own[kNewestMembersKey], members).ok()) return members.list.members.size() > 1;
  const Result<admission::Record> record = admission::Record::decode(own[kRecordKey]);
  if (record.ok() && !record.value().is_upgraded) return record.value().disks.size() != 1;
  const Result<Identity> identity = Identity::decode(own[kIdentityKey]);
  return !identity.ok() || !identity.value().single;
}

// The way that loses least comes first.
std::string way_out(const ReplicaFiles& files, const Metadata& own, bool has_state) {
  const std::string last_way =
      has_state ? "'rkvd --recover-alone --data-dir " + files.directory().name() +
                      "' keeps the keys of its state"
                : "start with an empty data directory, and run 'rkv restore' with a backup";
  if (!has_peers(own)) return ". There is no other replica: " + last_way;
  return fmt::format(
      ". {}'rkv member replace {} HOST{}' gives its place to a new replica. If no other replica "
      "can start, {}",
      files.has_common_log() ? "The others go on without it: " : "", files.identity().replica.value,
      files.has_common_log() ? "" : " --lost", last_way);
}

// Sets the identity of the files, or fails with `reason` and a way out.
Status take_identity(const Metadata& own, const std::string& reason, ReplicaFiles& files) {
  if (!own.contains(kIdentityKey)) {
    return Status::internal(
        reason +
        ". What the replica knew of itself is gone too. 'rkv member replace' gives its place to a "
        "new replica; under 2pc and forward, add --lost. Without other replicas, start with an "
        "empty data directory, and run 'rkv restore' with a backup");
  }
  const Result<Identity> identity = Identity::decode(own.at(kIdentityKey));
  if (identity.ok()) files.set_identity(identity.value());
  return identity.status();
}

}  // namespace

void lose_state(ReplicaFiles& files, const LostState& lost, std::function<void()> done) {
  files.store().put_metadata(std::string(storage::kLostName), xdr::encode(lost), std::move(done));
}

Result<std::optional<LostState>> find_lost_state(ReplicaFiles& files) {
  const Result<std::optional<std::string>> mark = files.store().metadata(storage::kLostName);
  if (!mark.ok()) return mark.status();
  std::optional<LostState> lost;
  const Status decoded = mark.value() ? xdr::decode(*mark.value(), lost.emplace()) : Status();
  if (!decoded.ok()) return decoded;
  return lost;
}

Status repair(ReplicaFiles& files, const LostState& lost) {
  files.close_store();
  const std::string folder = files.directory().store_path();
  std::optional<Metadata> found =
      storage::has_file_with(folder, ".log") ? read_own(folder) : std::nullopt;
  if (!found) found = storage::read_metadata_copy(own_copy_path_of(files.directory()));
  Metadata own = std::move(found).value_or(Metadata());
  if (Status status = take_identity(own, lost.reason, files); !status.ok()) return status;
  const std::string advice = way_out(files, own, false);
  if (!files.has_common_log() || !has_peers(own)) return Status::internal(lost.reason + advice);
  // Without its votes, a replica must not take part any more.
  if (const std::string damage = damage_of_log(files); !damage.empty()) {
    return Status::internal(lost.reason + "; its log has lost votes too: " + damage + advice);
  }
  files.logger().note(Logger::Tone::kTrouble, kRepairHappening);
  files.logger().error("{}; the replica keeps its log, and gets the state of another one",
                       lost.reason);
  own[std::string(storage::kLostName)] = xdr::encode(lost);
  const Status replaced = storage::replace_by_no_state(files.state_folders(), own);
  return replaced.ok() ? files.open_store(false, true) : replaced;
}

Status check_store_folder(const ReplicaFiles& files) {
  const posix::DataDirectory& directory = files.directory();
  const std::string folder = directory.store_path();
  const Result<bool> replaced = storage::replace_lost_current(folder);
  if (!replaced.ok()) return replaced.status();
  if (replaced.value()) {
    files.logger().note(Logger::Tone::kTrouble, kFileWasRemoved + std::string("store/CURRENT"));
    files.logger().error("{}{}/CURRENT, and rkvd has written it again", kFileWasRemoved, folder);
  }
  if (directory.has_store() || !directory.has_started()) return {};
  return {StatusCode::kInternal, folder + " is gone or empty", Cause::kStateDamaged};
}

// A start writes what it has received or lost into a table, and only later into the copy.
Status replace_write_ahead_log(ReplicaFiles& files) {
  const std::string folder = files.directory().store_path();
  const std::string reason = "another program has removed " + folder + "/*.log";
  std::optional<Metadata> copy = storage::read_metadata_copy(own_copy_path_of(files.directory()));
  if (!copy) {
    const Metadata own = read_own(folder).value_or(Metadata());
    const std::string loss = reason + ", which may have had writes";
    const Status status = take_identity(own, loss, files);
    return status.ok() ? Status::internal(loss + way_out(files, own, true)) : status;
  }
  const auto database = storage::RocksDatabase::open({.directory = folder, .compacts = false});
  if (!database.ok()) return database.status();
  Result<Metadata> older = database.value()->own_metadata();
  if (!older.ok()) return older.status();
  for (const std::string_view name : {storage::kReceivedName, storage::kLostName}) {
    if (older.value().contains(kIdentityKey)) copy->erase(std::string(name));
  }
  copy->merge(older.value());
  files.logger().note(Logger::Tone::kTrouble, "another program has removed store/*.log");
  files.logger().error("{}; the file 'own' has a copy of its data", reason);
  return database.value()->replace_own_metadata(*copy);
}

std::string way_out_without_log(const ReplicaFiles& files) {
  const Result<Metadata> own = files.store().database().own_metadata();
  if (!own.ok()) return {};
  return way_out(files, own.value(), !own.value().contains(std::string(storage::kLostName)));
}

}  // namespace rkv::datadir
