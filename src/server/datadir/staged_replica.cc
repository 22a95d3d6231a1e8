#include "server/datadir/staged_replica.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/failpoint.h"
#include "model/cluster/lineage.h"
#include "model/kv/state_hash.h"
#include "replication/protocol/list_change.h"
#include "server/datadir/create.h"
#include "server/datadir/restore_notes.h"
#include "server/datadir/swap.h"
#include "store/files/format.h"
#include "store/files/state_folder.h"

namespace rkv::datadir {
namespace {

// A batch is in memory about four times, so staging takes a sixteenth of --memory-mb.
constexpr std::size_t kMemoryPerBatch = 64;
constexpr storage::StoreLimits kStagedLimits = {.cache_bytes = std::size_t{1} << 20,
                                                .block_cache_bytes = std::size_t{1} << 20,
                                                .open_files_max = 32};

// The metadata that outlasts a restore.
constexpr std::array kKeptKeys = {kIncarnationKey, kRestoredFromKey, kRestoredFileKey,
                                  kLastBackupKey,  kRecoveredKey,    kInitKey,
                                  kReplicasFileKey};

Identity identity_after(const StagedReplica::Options& options) {
  Identity identity;
  identity.cluster = options.plan.id;
  identity.replica = options.identity.replica;
  identity.replication = options.identity.replication;
  identity.single = options.identity.single;
  identity.has_members = options.members.slot != 0;
  identity.disk = options.plan.old.disks.at(identity.replica);
  identity.level = std::max(options.plan.level, options.identity.level);
  return identity;
}

}  // namespace

std::uint64_t StagedReplica::room_beside(const ReplicaFiles& present) {
  const std::uint64_t free = storage::room_on_disk_of(present.directory().path());
  return free - std::min(free, present.store().database().reserve());
}

Status StagedReplica::begin() {
  if (Status status = loop_.status(); !status.ok()) return status;
  auto directory = posix::DataDirectory::create(free_staged_path(present_.directory()));
  if (!directory.ok()) return directory.status();
  files_ = std::make_unique<ReplicaFiles>(std::move(directory).value(), loop_, present_.logger());
  files_->use_for_staging();
  files_->set_identity(identity_after(options_));
  files_->set_store_limits(kStagedLimits);
  Status status = keeps_log(options_.identity.replication) ? begin_log(*files_) : Status();
  files_->close_log();
  // As with a log under each protocol: the batches need no write-ahead log.
  if (status.ok()) status = files_->open_store(true, true);
  if (!status.ok()) return status;
  const restore::Plan& plan = options_.plan;
  StateBuilder::Options building{plan.contents.is_snapshot, plan.revision};
  building.beginning.epoch = plan.epoch;
  building.beginning.marks = {.level = plan.level, .size_limit = plan.old.size_limit_bytes};
  if (files_->has_common_log() && options_.members.slot != 0) {
    building.beginning.members = options_.members;
  }
  building.batch_bytes = std::min(building.batch_bytes, options_.memory_bytes / kMemoryPerBatch);
  building.check = [this] { return check(); };
  builder_ = std::make_unique<StateBuilder>(*files_, std::move(building));
  return {};
}

Status StagedReplica::check() const {
  if (is_canceled_) return Status::unavailable("the restore is dropped");
  if (!files_->failure().ok()) return Status::unavailable(files_->failure().reason());
  if (room_beside(present_) > files_->store().unwritten_bytes()) return {};
  return {StatusCode::kOverLimit, "its disk has no more room for the new data beside the old"};
}

// The limits of size and memory were checked against the plan.
Status StagedReplica::check_contents() const {
  const storage::RocksStore& store = files_->store();
  const restore::Contents& planned = options_.plan.contents;
  const bool is_within = keys_ <= planned.keys && store.bytes() <= planned.bytes &&
                         store.coordination().leases().bytes() <= planned.lease_memory_bytes &&
                         store.coordination().marks().level == options_.plan.level;
  return is_within ? Status() : Status::invalid("the records have more than the plan says");
}

Status StagedReplica::add(std::string_view records) {
  if (RKV_FAILPOINT_FAILS(restore_before_part)) return Status::unavailable("a failpoint");
  xdr::Reader reader(records);
  while (reader.position() < records.size()) {
    restore::Record record;
    reader(record);
    if (!reader.ok()) return Status::invalid("a record cannot be decoded");
    if (!record.key.empty()) ++keys_;
    if (Status status = builder_->add(record); !status.ok()) return status;
  }
  return check_contents();
}

// The new cluster is founded already. Its starts, and all that it knows of peers, begin empty.
Status StagedReplica::write_metadata() {
  auto old = present_.store().database().own_metadata();
  if (!old.ok()) return old.status();
  storage::RocksDatabase::OwnMetadata known;
  for (const char* name : kKeptKeys) known.insert(old.value().extract(name));
  const restore::Plan& plan = options_.plan;
  admission::Record record = record_of_single(files_->identity());
  record.disks = plan.old.disks;
  const ClusterId given = options_.given_cluster.value_or(
      restored_cluster(plan.old.cluster, old.value()[kRestoredKey]));
  FormerIds former;
  if (!xdr::decode(old.value()[kFormerIdsKey], former).ok()) former = {};
  former.add(plan.old.cluster);
  known[kFormerIdsKey] = xdr::encode(former);
  known[kIdentityKey] = files_->identity().encode();
  known[kRecordKey] = record.encode();
  known[kRestoredKey] = restored_value(given, plan.id);
  known[kLastRestoreKey] = xdr::encode(LastRestore::just_now(plan.source));
  known[std::string(storage::kReceivedName)] = storage::encode_number(files_->store().applied());
  if (options_.members.slot != 0) {
    known[kNewestMembersKey] = xdr::encode(options_.members);
    if (!files_->has_common_log()) {
      known[kListKey] = xdr::encode(protocol::with_decided({}, options_.members));
    }
  }
  return files_->store().database().replace_own_metadata(known);
}

Result<restore::Hash> StagedReplica::finish() {
  Status status = builder_->finish();
  if (status.ok()) status = check_contents();
  if (status.ok()) status = write_metadata();
  if (status.ok()) status = storage::sync_folder(files_->directory().path());
  if (!status.ok()) return status;
  storage::RocksStore& store = files_->store();
  const auto hashed = store.database().hash([this] { return !is_canceled_; });
  if (!hashed.ok()) return hashed.status();
  const std::optional<kv::StateHash>& state = hashed.value();
  if (!state || state->keys != store.keys() || keys_ != options_.plan.contents.keys) {
    return Status::invalid("a key is missing in the records, or comes twice");
  }
  RKV_FAILPOINT(restore_after_staging);
  kv::StateHasher both;
  both.add(state->to_string(), state->position, xdr::encode(options_.plan));
  return both.finish(0).hash;
}

}  // namespace rkv::datadir
