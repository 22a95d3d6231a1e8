#include "datadir/create.h"

#include <string>
#include <utility>

#include "base/failpoint.h"
#include "base/member_list.h"
#include "base/xdr.h"
#include "datadir/join.h"
#include "datadir/restore.h"
#include "paxos/paxos_records.h"
#include "storage/format.h"

namespace rkv::datadir {
namespace {

constexpr Duration kFirstWriteTime = seconds(30);  // for the first batch of a new log

// Like a state that came from another replica, it has writes that are not in the log.
Status restore_state(const DataOptions& options, ReplicaFiles& files) {
  storage::RocksStore& store = files.store();
  const Result<std::string> hash = restore(options, store, files.loop(), files.logger());
  if (!hash.ok()) return hash.status();
  Identity identity = files.identity();
  identity.cluster = restored_cluster(identity.cluster, hash.value());
  identity.level = store.coordination().marks().level;
  files.set_identity(identity);
  const Status status = store.put_metadata(kRestoredKey, hash.value());
  if (!status.ok()) return status;
  return store.put_metadata(storage::kReceivedName, storage::encode_number(store.applied()));
}

admission::Record first_record(const Identity& identity) {
  if (identity.single) return record_of_single(identity);
  admission::Record record;
  record.disk = *identity.disk;
  return record;
}

}  // namespace

Status begin_log(const DataOptions& options, ReplicaFiles& files) {
  Status status = files.directory().make_log_folder();
  if (status.ok()) status = files.open_log();
  if (!status.ok()) return status;
  LogBatch batch;
  if (files.has_common_log()) batch.hard_state = paxos::encode_hard_state({});
  const env::LogDevice::BatchNumber first = files.log()->append(std::move(batch));
  const bool is_durable =
      files.loop().run_until([&files, first] { return files.log()->durable() >= first; },
                             net::EventLoop::read_clock() + kFirstWriteTime);
  if (is_durable) return files.open_log();  // opened again, as the next start will find it
  return Status::unavailable("data directory " + options.data_dir +
                             ": the disk has not taken the first write of the log in " +
                             std::to_string(kFirstWriteTime.ms() / 1000) + " s");
}

// The identity is written last: a replica that has one is complete.
Status create_replica(const DataOptions& options, ReplicaFiles& files) {
  const Result<Identity> identity =
      options.join.empty() ? new_identity(options) : identity_to_join(options, files);
  if (!identity.ok()) return identity.status();
  files.set_identity(identity.value());
  const bool has_log = keeps_log(files.identity().replication);
  Status status = files.directory().begin_replica();
  if (status.ok()) status = files.open_store(true, has_log);
  if (status.ok() && !options.restore_file.empty()) status = restore_state(options, files);
  if (status.ok() && has_log) status = begin_log(options, files);
  if (!status.ok()) return status;
  storage::RocksStore& store = files.store();
  status = store.put_metadata(kRecordKey, first_record(files.identity()).encode());
  if (status.ok() && !options.join.empty()) {
    status = store.put_metadata(kJoinedKey, xdr::encode(MembersAt()));
  } else if (status.ok() && files.has_common_log() &&
             !RKV_FAILPOINT_FAILS(members_before_founding)) {
    status = store.put_metadata(kFounderKey, "yes");
  }
  if (status.ok()) status = store.put_metadata(kIdentityKey, files.identity().encode());
  return status.ok() ? files.directory().finish_replica() : status;
}

}  // namespace rkv::datadir
