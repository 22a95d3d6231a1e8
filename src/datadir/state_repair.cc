// The part of ReplicaData that replaces a damaged state by none, so that the replica gets the state
// of another one.

#include <utility>

#include "base/xdr.h"
#include "datadir/replica_data.h"
#include "posix/system.h"
#include "storage/damaged_state.h"
#include "storage/format.h"

namespace rkv::datadir {
namespace {

using OwnMetadata = storage::RocksDatabase::OwnMetadata;

// The record without the progress of the other replicas, which is new each second under a load. Its
// loss would do no harm: an old copy of a peer's directory might be noticed later.
admission::Record without_progress(admission::Record record) {
  for (auto& [id, progress] : record.peers) progress.batch = 0;
  return record;
}

// From the database if that is possible, as it is the newest. With the member list of the state in
// place of an older one.
std::optional<OwnMetadata> read_own(const std::string& folder) {
  storage::RocksDatabase::Options options;
  options.directory = folder;
  options.durability = storage::Durability::kFlush;
  options.compacts = false;
  const Result<std::unique_ptr<storage::RocksDatabase>> database =
      storage::RocksDatabase::open(options);
  if (!database.ok()) return std::nullopt;
  Result<OwnMetadata> own = database.value()->own_metadata();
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

}  // namespace

// The store may be closed, because it is damaged.
std::string ReplicaData::way_out() const {
  const std::string id = std::to_string(identity_.replica.value);
  const MembersAt& members = store_ == nullptr ? newest_known_ : newest_members();
  if (identity_.single && members.list.members.size() < 2) {
    return ". There is no other replica: restore a backup with rkvd --restore FILE and an empty "
           "data directory";
  }
  if (identity_.replication == Replication::kPaxos) {
    return ". The others go on without it: 'rkv member replace " + id +
           " HOST' gives its place to a new replica";
  }
  return ". 'rkv member replace " + id + " HOST --lost' gives its place to a new replica";
}

Result<bool> ReplicaData::find_identity() {
  Result<bool> found = read_identity();
  if (!found.ok()) {
    store_.reset();
    // Not for what only looks like damage: a disk that does not answer, or a newer release.
    if (!storage::is_damaged(directory_.store_path())) return found;
    const Status repaired = repair({found.status().reason(), {}});
    return repaired.ok() ? Result<bool>(true) : repaired;
  }
  if (!found.value()) return found;
  const Result<std::optional<std::string>> mark = store_->metadata(storage::kLostName);
  if (!mark.ok()) return mark.status();
  if (!mark.value()) {
    const Status removed = storage::remove_damaged_state(state_folders());
    if (!removed.ok()) logger_.warning("{}", removed.reason());
    return true;
  }
  LostState lost;
  const Status decoded = xdr::decode(*mark.value(), lost);
  if (!decoded.ok()) return decoded;
  if (store_->applied() == 0) {
    lost_ = std::move(lost);
    return true;
  }
  store_.reset();
  const Status repaired = repair(lost);
  return repaired.ok() ? Result<bool>(true) : repaired;
}

Status ReplicaData::repair(const LostState& lost) {
  std::optional<OwnMetadata> own = read_own(directory_.store_path());
  if (!own) own = storage::read_metadata_copy(own_copy_path());
  if (!own || !own->contains(kIdentityKey)) {
    return Status::internal(
        lost.reason +
        ". What the replica knew of itself is gone too. 'rkv member replace' gives its place to a "
        "new replica; under 2pc and forward, add --lost");
  }
  const Result<Identity> identity = Identity::decode((*own)[kIdentityKey]);
  if (!identity.ok()) return identity.status();
  identity_ = identity.value();
  if (const auto newest = own->find(kNewestMembersKey); newest != own->end()) {
    const Status decoded = xdr::decode(newest->second, newest_known_);
    if (!decoded.ok()) return decoded;
  }
  const bool is_alone = identity_.single && newest_known_.list.members.size() < 2;
  if (!keeps_copy() || is_alone) return Status::internal(lost.reason + way_out());
  const Status whole = check_log(lost.reason);
  if (!whole.ok()) return whole;
  logger_.error("{}; the replica keeps its log, and gets the state of another one", lost.reason);
  (*own)[std::string(storage::kLostName)] = xdr::encode(lost);
  Status status = storage::replace_by_no_state(state_folders(), *own);
  if (status.ok()) status = open_store(false, true);
  if (status.ok()) status = load_identity((*own)[kIdentityKey]);
  lost_ = lost;
  return status;
}

// Without its votes, a replica must not take part any more.
Status ReplicaData::check_log(const std::string& reason) {
  const Status opened = directory_.has_log_folder() ? open_log() : Status::internal("it is gone");
  std::string damage;
  if (!opened.ok()) {
    damage = opened.reason();
  } else if (!log_->has_batches()) {
    damage = "it is gone";
  } else if (log_->has_lost_records()) {
    damage = log_->damage().front();
  }
  log_.reset();
  log_disk_.reset();
  if (damage.empty()) return {};
  return Status::internal(reason + "; its log has lost votes too: " + damage + way_out());
}

// ---- the copy of what the replica knows of itself -----------------------------------------------

Status ReplicaData::begin_copy() {
  if (!keeps_copy()) return {};
  const Result<OwnMetadata> own = store_->database().own_metadata();
  if (!own.ok()) return own.status();
  own_ = own.value();
  copied_record_ = without_progress(record_);
  const Status copied = storage::write_metadata_copy(own_copy_path(), copied_metadata());
  if (!copied.ok()) logger_.warning("{}", copied.reason());
  copier_ = std::make_unique<storage::TaskThread>();
  return {};
}

OwnMetadata ReplicaData::copied_metadata() const {
  OwnMetadata copied = own_;
  if (newest_members().slot != 0) copied[kNewestMembersKey] = xdr::encode(newest_members());
  return copied;
}

// `done` waits for the copy too. If that fails, for example because the disk is full, it only
// cannot help any more.
void ReplicaData::put(const char* name, std::string value, std::function<void()> done) {
  own_[name] = value;
  store_->put_metadata(name, std::move(value), [this, done = std::move(done)] {
    if (copier_ == nullptr) return done();
    copier_->run([this, done, copied = copied_metadata()] {
      const Status written = storage::write_metadata_copy(own_copy_path(), copied);
      loop_.post([this, done, written] {
        if (!written.ok()) logger_.warning("{}", written.reason());
        done();
      });
    });
  });
}

void ReplicaData::save(const admission::Record& record, std::function<void()> done) {
  admission::Record copied = without_progress(record);
  if (copied == copied_record_) {
    own_[kRecordKey] = record.encode();
    return store_->put_metadata(kRecordKey, record.encode(), std::move(done));
  }
  copied_record_ = std::move(copied);
  put(kRecordKey, record.encode(), std::move(done));
}

// ---- damage that is found later -----------------------------------------------------------------

void ReplicaData::lose_state(const LostState& lost, std::function<void()> done) {
  store_->put_metadata(std::string(storage::kLostName), xdr::encode(lost), std::move(done));
}

// On a thread of the store. If a read has found damage, the disk has still done what it reported.
void ReplicaData::store_failed(const Status& failure) {
  if (!keeps_copy() || !storage::is_damaged(directory_.store_path())) end_process(failure);
  loop_.post([this, failure] {
    if (!damaged_) end_process(failure);
    damaged_(failure.reason());
  });
}

}  // namespace rkv::datadir
