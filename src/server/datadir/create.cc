#include "server/datadir/create.h"

#include <string>
#include <utility>

#include "base/failpoint.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "replication/paxos/paxos_records.h"
#include "server/datadir/join.h"
#include "server/datadir/restore_notes.h"
#include "server/datadir/restore_option.h"
#include "store/files/state_folder.h"

namespace rkv::datadir {
namespace {

constexpr Duration kFirstWriteTime = seconds(30);  // for the first batch of a new log

// A new member may have the options of the first ones, whose cluster was restored since.
Status note_given_cluster(const DataOptions& options, ReplicaFiles& files) {
  const std::optional<ClusterId> given = ClusterId::parse(options.cluster_id);
  if (!given) return {};
  return files.store().put_metadata(kRestoredKey, restored_value(*given, files.identity().cluster));
}

// How the replica has come to be: it joins, or it is one of the first.
Status note_origin(const DataOptions& options, ReplicaFiles& files) {
  storage::RocksStore& store = files.store();
  const bool is_init = options.place && !options.place->joined;
  Status status = options.join.empty() ? Status() : note_given_cluster(options, files);
  if (status.ok() && is_init) status = store.put_metadata(kInitKey, "yes");
  if (!status.ok() || options.join.empty() || is_init) return status;
  const MembersAt joined = options.place ? options.place->joined->members : MembersAt();
  return store.put_metadata(kJoinedKey, xdr::encode(joined));
}

admission::Record first_record(const Identity& identity) {
  if (identity.single) return record_of_single(identity);
  admission::Record record;
  record.disk = *identity.disk;
  return record;
}

}  // namespace

Status begin_log(ReplicaFiles& files) {
  Status status = files.directory().make_log_folder();
  if (status.ok()) status = files.open_log();
  if (!status.ok()) return status;
  LogBatch batch;
  if (files.has_common_log()) batch.hard_state = paxos::encode_hard_state({});
  const env::LogDevice::BatchNumber first = files.log()->append(std::move(batch));
  const bool is_durable = files.loop().run_until(
      [&files, first] { return files.log()->durable() >= first || !files.failure().ok(); },
      net::EventLoop::read_clock() + kFirstWriteTime);
  if (!files.failure().ok()) return files.failure();
  if (is_durable) return files.open_log();  // opened again, as the next start will find it
  return Status::unavailable("data directory " + files.directory().name() +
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
  Status status = files.directory().begin_replica(options.restores());
  if (status.ok()) status = storage::remove_own_files(files.directory().store_path());
  if (status.ok()) status = storage::remove_own_files(files.directory().log_path());
  if (status.ok()) status = files.open_store(true, has_log);
  if (status.ok() && options.restores()) status = restore_from_option(options, files);
  if (status.ok() && has_log) status = begin_log(files);
  if (!status.ok()) return status;
  storage::RocksStore& store = files.store();
  status = store.put_metadata(kRecordKey, first_record(files.identity()).encode());
  if (status.ok()) status = note_origin(options, files);
  if (status.ok()) status = store.put_metadata(kIdentityKey, files.identity().encode());
  return status.ok() ? files.directory().finish_replica() : status;
}

}  // namespace rkv::datadir
