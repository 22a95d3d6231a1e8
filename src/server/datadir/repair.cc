#include "server/datadir/repair.h"

#include <memory>
#include <utility>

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
  std::optional<Metadata> own = read_own(files.directory().store_path());
  if (!own) own = storage::read_metadata_copy(own_copy_path_of(files.directory()));
  if (!own || !own->contains(kIdentityKey)) {
    return Status::internal(
        lost.reason +
        ". What the replica knew of itself is gone too. 'rkv member replace' gives its place to a "
        "new replica; under 2pc and forward, add --lost");
  }
  const Result<Identity> identity = Identity::decode((*own)[kIdentityKey]);
  if (!identity.ok()) return identity.status();
  files.set_identity(identity.value());
  MembersAt members;
  if (const auto newest = own->find(kNewestMembersKey); newest != own->end()) {
    const Status decoded = xdr::decode(newest->second, members);
    if (!decoded.ok()) return decoded;
  }
  const std::string advice = way_out(files.identity(), members);
  const bool is_alone = files.identity().single && members.list.members.size() < 2;
  if (!files.has_common_log() || is_alone) return Status::internal(lost.reason + advice);
  // Without its votes, a replica must not take part any more.
  if (const std::string damage = damage_of_log(files); !damage.empty()) {
    return Status::internal(lost.reason + "; its log has lost votes too: " + damage + advice);
  }
  files.logger().note(Logger::Tone::kTrouble, kRepairHappening);
  files.logger().error("{}; the replica keeps its log, and gets the state of another one",
                       lost.reason);
  (*own)[std::string(storage::kLostName)] = xdr::encode(lost);
  const Status replaced = storage::replace_by_no_state(files.state_folders(), *own);
  return replaced.ok() ? files.open_store(false, true) : replaced;
}

std::string way_out(const Identity& identity, const MembersAt& members) {
  const std::string id = std::to_string(identity.replica.value);
  if (identity.single && members.list.members.size() < 2) {
    return ". There is no other replica: restore a backup with rkvd --restore FILE and an empty "
           "data directory";
  }
  if (identity.replication == Replication::kPaxos) {
    return ". The others go on without it: 'rkv member replace " + id +
           " HOST' gives its place to a new replica";
  }
  return ". 'rkv member replace " + id + " HOST --lost' gives its place to a new replica";
}

}  // namespace rkv::datadir
