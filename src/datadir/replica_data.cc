#include "datadir/replica_data.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/xdr.h"
#include "datadir/restore.h"
#include "net/listen_address.h"
#include "paxos/paxos_records.h"
#include "peers/join_call.h"
#include "posix/system.h"
#include "storage/format.h"

namespace rkv::datadir {
namespace {

constexpr const char* kIncarnationKey = "incarnation";
constexpr Duration kJoinTime = seconds(10);
constexpr Duration kAskTime = seconds(2);  // for the members, at a start that can do without
constexpr Duration kFirstWriteTime = seconds(30);  // for the first batch of a new log

Result<peers::Joined> ask_to_join(const daemon::Options& options, ReplicaId id, const DiskId& disk,
                                  Duration time_max, net::EventLoop& loop, Logger& logger) {
  const Result<net::HostPort> member = net::split_listen_option(options.join, kDefaultClientPort);
  if (!member.ok()) return member.status();
  Result<peers::Joined> joined =
      peers::join(member.value().host, member.value().port, id, disk, time_max, loop, logger);
  const bool has_lease = joined.ok() && joined.value().replication == Replication::kPaxos;
  if (has_lease && joined.value().lease_ms != options.paxos.lease.ms()) {
    const std::string lease = std::to_string(joined.value().lease_ms);
    return Status::invalid("the cluster runs with --election-ms " + lease +
                           ": start this replica with it too");
  }
  return joined;
}

Status in_directory(const daemon::Options& options, const std::string& what) {
  return Status::invalid("data directory " + options.data_dir + what);
}

}  // namespace

storage::StateFolders state_folders_of(const posix::DataDirectory& directory) {
  return {directory.store_path(), directory.received_state_path(), directory.next_store_path()};
}

std::string own_copy_path_of(const posix::DataDirectory& directory) {
  return directory.path() + "/own";
}

Result<std::unique_ptr<ReplicaData>> ReplicaData::open(const daemon::Options& options,
                                                       const std::vector<ReplicaAddress>& replicas,
                                                       const Status& fits, net::EventLoop& loop,
                                                       Logger& logger) {
  const bool single = options.replicas_file.empty();
  Result<posix::DataDirectory> directory =
      posix::DataDirectory::open(options.data_dir, options.create || single);
  if (!directory.ok()) return directory.status();
  const bool has_files = directory.value().content() == posix::DataDirectory::Content::kReplica;
  std::unique_ptr<ReplicaData> data(
      new ReplicaData(options, loop, logger, std::move(directory).value()));
  const Result<bool> is_replica = has_files ? data->find_identity() : Result<bool>(false);
  if (!is_replica.ok()) return is_replica.status();
  if (!is_replica.value() && !options.create && !single) {
    return in_directory(options,
                        " is empty: a replica that has lost its data cannot come back without it; "
                        "--create is only for the replicas of a new cluster");
  }
  if (!is_replica.value() && !fits.ok()) return fits;
  if (is_replica.value() && !options.restore_file.empty()) {
    return in_directory(options,
                        " has data, and --restore is only for a new replica: name an empty "
                        "directory, or leave --restore out");
  }
  Status status = is_replica.value() ? data->open_existing() : data->create();
  if (status.ok()) status = data->load_record();
  if (status.ok()) status = data->load_received();
  if (status.ok()) status = data->load_members();
  if (status.ok() && data->newest_members().slot == 0) {
    status = fits.ok() ? data->check_members(replicas) : fits;
  }
  if (status.ok()) status = data->count_start();
  if (status.ok()) status = data->begin_copy();
  if (!status.ok()) return status;
  return data;
}

ReplicaData::ReplicaData(const daemon::Options& options, net::EventLoop& loop, Logger& logger,
                         posix::DataDirectory directory)
    : options_(options), loop_(loop), logger_(logger), directory_(std::move(directory)) {}

// The identity is written last: a replica that has one is complete.
Status ReplicaData::create() {
  Result<Identity> identity = options_.join.empty() ? new_identity(options_) : identity_to_join();
  if (!identity.ok()) return identity.status();
  identity_ = identity.value();
  const bool has_log = keeps_log(identity_.replication);
  Status status = directory_.begin_replica();
  if (status.ok()) status = open_store(true, has_log);
  if (status.ok() && !options_.restore_file.empty()) status = restore_state();
  if (!status.ok()) return status;
  if (has_log) {
    status = directory_.make_log_folder();
    if (status.ok()) status = open_log();
    if (status.ok()) status = begin_log();
    if (!status.ok()) return status;
  }
  if (identity_.single) {
    record_ = record_of_single(identity_);
  } else {
    record_.disk = *identity_.disk;
  }
  status = store_->put_metadata(kRecordKey, record_.encode());
  if (status.ok() && !options_.join.empty()) {
    status = store_->put_metadata(kJoinedKey, xdr::encode(MembersAt()));
  }
  if (status.ok()) status = store_->put_metadata(kIdentityKey, identity_.encode());
  return status.ok() ? directory_.finish_replica() : status;
}

// The cluster knows the number of a replica that is to join. The disk gets an id here, and is shown
// only when the directory is complete: so an interrupted start can be repeated.
Result<Identity> ReplicaData::identity_to_join() {
  const Result<peers::Joined> cluster =
      ask_to_join(options_, {options_.id.value_or(0)}, DiskId(), kJoinTime, loop_, logger_);
  if (!cluster.ok()) return cluster.status();
  Identity identity;
  identity.cluster = cluster.value().cluster;
  identity.replica = cluster.value().id;
  identity.replication = cluster.value().replication;
  identity.has_members = true;
  identity.disk.emplace();
  posix::fill_random(identity.disk->bytes.data(), identity.disk->bytes.size());
  return identity;
}

Status ReplicaData::load_members() {
  Result<std::optional<std::string>> found = store_->metadata(kNewestMembersKey);
  if (!found.ok()) return found.status();
  Status decoded = found.value() ? xdr::decode(*found.value(), newest_known_) : Status();
  found = store_->metadata(kSelfKey);
  if (!found.ok()) return found.status();
  if (decoded.ok() && found.value()) decoded = xdr::decode(*found.value(), self_.emplace());
  found = store_->metadata(kJoinedKey);
  if (!found.ok()) return found.status();
  if (decoded.ok() && found.value()) decoded = xdr::decode(*found.value(), joined_.emplace());
  if (!decoded.ok()) return in_directory(options_, " is damaged: its copy of the member list");
  const bool joins = joined_ && joined_->slot == 0;
  Status status = joins ? join() : Status();
  if (status.ok() && !has_common_log()) status = load_list();
  if (status.ok() && !joins && !options_.join.empty()) ask_for_members();
  return status;
}

Status ReplicaData::join() {
  if (options_.join.empty()) {
    return in_directory(options_,
                        " holds a replica that has not joined its cluster yet: start it with "
                        "--join HOST:PORT, the address of a member");
  }
  Result<peers::Joined> cluster =
      ask_to_join(options_, identity_.replica, *identity_.disk, kJoinTime, loop_, logger_);
  if (!cluster.ok()) return cluster.status();
  if (cluster.value().cluster != identity_.cluster) {
    return in_directory(options_,
                        " holds a replica of another cluster than the one at " + options_.join);
  }
  joined_ = std::move(cluster.value().members);
  return store_->put_metadata(kJoinedKey, xdr::encode(*joined_));
}

// All members may have changed while this replica was away, and its own address too.
void ReplicaData::ask_for_members() {
  const DiskId disk = identity_.disk.value_or(record_.disk);
  const Result<peers::Joined> cluster =
      ask_to_join(options_, identity_.replica, disk, kAskTime, loop_, logger_);
  if (!cluster.ok()) {
    logger_.warning("{}; it starts with the members that it knows", cluster.status().reason());
  } else if (cluster.value().cluster == identity_.cluster) {
    learn_members(cluster.value().members);
  }
}

// The newer one: the list in the state may be older while a new replica receives the writes.
const MembersAt& ReplicaData::members() const {
  if (!has_common_log()) return list_.members;
  const MembersAt& stored = store_->members();
  return joined_ && joined_->slot > stored.slot ? *joined_ : stored;
}

const MembersAt& ReplicaData::newest_members() const {
  return newest_known_.slot > members().slot ? newest_known_ : members();
}

// A list that the state has is kept too, in case that the state gets lost.
void ReplicaData::keep_newest_members(const MembersAt& newest) {
  if (newest.slot <= newest_known_.slot) return;
  newest_known_ = newest;
  put(kNewestMembersKey, xdr::encode(newest_known_), [] {});
}

void ReplicaData::note_self(const Member& self) {
  if (self_ == self) return;
  self_ = self;
  put(kSelfKey, xdr::encode(self), [] {});
}

// Once the members have changed, the replicas file may be a newer one. Until this replica has
// learned of the change, those count whose disks it has written down.
std::vector<Member> ReplicaData::members_in_force(const std::vector<ReplicaAddress>& file) const {
  std::vector<Member> members;
  for (const Member& member : this->members().list.members) {
    if (member.has_joined()) members.push_back(member);
  }
  if (!members.empty()) {
    const bool is_member = this->members().list.find(identity_.replica) != nullptr;
    if (!is_member && self_) members.push_back(*self_);
    return members;
  }
  const auto disk_of = [this](ReplicaId id) {
    const auto known = record_.disks.find(id);
    return known == record_.disks.end() ? DiskId() : known->second;
  };
  if (newest_known_.slot == 0 || record_.disks.size() < 2) {
    for (const ReplicaAddress& each : file) members.push_back({each, disk_of(each.id), true, {}});
    return members;
  }
  for (const auto& [id, disk] : record_.disks) {
    Member member{{id, ""}, disk, true, {}};
    for (const ReplicaAddress& each : file) {
      if (each.id == id) member.address = each;
    }
    if (const Member* const newer = newest_known_.list.find(id)) member.address = newer->address;
    members.push_back(std::move(member));
  }
  return members;
}

void ReplicaData::note_members() {
  if (identity_.has_members) return;
  identity_.has_members = true;
  put(kIdentityKey, identity_.encode(), [] {});
}

// Like a state that came from another replica, it has writes that are not in the log.
Status ReplicaData::restore_state() {
  const Result<std::string> hash = restore(options_.restore_file, *store_, loop_, logger_);
  if (!hash.ok()) return hash.status();
  identity_.cluster = restored_cluster(identity_.cluster, hash.value());
  const Status status = store_->put_metadata(kRestoredKey, hash.value());
  if (!status.ok()) return status;
  return store_->put_metadata(storage::kReceivedName, storage::encode_number(store_->applied()));
}

Result<bool> ReplicaData::read_identity() {
  const Result<bool> installed = storage::install_received_state(state_folders_of(directory_));
  if (!installed.ok()) return installed.status();
  if (directory_.has_store()) {
    // The identity tells whether there must be a log, but it is in the store.
    Status status = directory_.forget_cached_store();
    if (status.ok()) status = open_store(false, directory_.has_log_folder());
    if (!status.ok()) return status;
    const Result<std::optional<std::string>> record = store_->metadata(kIdentityKey);
    if (!record.ok()) return record.status();
    if (record.value()) {
      status = load_identity(*record.value());
      return status.ok() ? Result<bool>(true) : status;
    }
  }
  const Result<bool> unused = is_unused();
  store_.reset();
  if (!unused.ok()) return unused.status();
  if (unused.value()) return false;
  return in_directory(options_, " is damaged: it has writes, but not the identity of its replica");
}

Result<bool> ReplicaData::is_unused() const {
  if (store_ != nullptr && (store_->applied() > 0 || store_->keys() > 0)) return false;
  if (!directory_.has_log_folder()) return true;
  const Result<std::unique_ptr<posix::PosixDisk>> disk =
      posix::PosixDisk::open({directory_.log_path(), [](const std::function<void()>&) {}});
  if (!disk.ok()) return disk.status();
  return storage::has_only_first_batch(*disk.value());
}

Status ReplicaData::open_existing() {
  if (!keeps_log(identity_.replication)) return {};
  const bool has_log = directory_.has_log_folder();
  Status status;
  if (has_log) status = open_log();
  if (status.code() == StatusCode::kInternal) {
    return Status::internal(status.reason() + way_out());
  }
  if (!status.ok()) return status;
  if (!has_log || !log_->has_batches()) {
    return in_directory(options_,
                        ": its log is gone; without it the replica does not know what it has "
                        "promised the others, and must not take part any more" +
                            way_out());
  }
  // Under 2pc, other replicas may not know the lost votes and decisions.
  const bool is_twopc = identity_.replication == Replication::kTwoPc;
  if (is_twopc && log_->has_lost_records()) {
    return in_directory(options_,
                        ": its log has lost votes or decisions of two-phase commit (" +
                            log_->damage().front() +
                            "), which no other replica may know: put the file back as it "
                            "was, or create the cluster again with the data of another replica");
  }
  for (const std::string& damage : log_->damage()) {
    logger_.error("the log is damaged: {}; {}", damage,
                  is_twopc ? "no vote and no decision is lost"
                           : "what it held is fetched from the other replicas");
  }
  return {};
}

Status ReplicaData::open_store(bool create, bool has_log) {
  storage::RocksStore::Options options;
  options.durability = has_log ? storage::Durability::kFlush : storage::Durability::kWriteAheadLog;
  options.directory = directory_.store_path();
  options.create = create;
  posix::fill_random(&options.table_seed, sizeof options.table_seed);
  options.post = [this](std::function<void()> task) { loop_.post(std::move(task)); };
  options.fatal = [this](const Status& failure) { store_failed(failure); };
  Result<std::unique_ptr<storage::RocksStore>> store = storage::RocksStore::open(options);
  if (!store.ok()) return store.status();
  store_ = std::move(store).value();
  return {};
}

Status ReplicaData::load_identity(const std::string& record) {
  const Result<Identity> identity = Identity::decode(record);
  if (!identity.ok()) return identity.status();
  identity_ = identity.value();
  const Result<std::optional<std::string>> restored = store_->metadata(kRestoredKey);
  if (!restored.ok()) return restored.status();
  return check_identity(identity_, options_, restored.value().value_or(""));
}

Status ReplicaData::open_log() {
  Result<std::unique_ptr<posix::PosixDisk>> disk = posix::PosixDisk::open(
      {directory_.log_path(), [this](std::function<void()> task) { loop_.post(std::move(task)); }});
  if (!disk.ok()) return disk.status();
  log_disk_ = std::move(disk).value();
  storage::SegmentedLog::Options options;
  options.identity = {identity_.log_cluster.value_or(identity_.cluster), identity_.replica};
  options.fatal = [this](const Status& failure) { end_process(failure); };
  options.reuses_files = identity_.disk.has_value();  // else 59fe9ec can still open the directory
  options.planned_by_others = [this] { return store_ == nullptr ? 0 : store_->unwritten_bytes(); };
  Result<std::unique_ptr<storage::SegmentedLog>> log =
      storage::SegmentedLog::open(*log_disk_, options);
  if (!log.ok()) return log.status();
  log_ = std::move(log).value();
  return {};
}

// Writes a first batch. An empty log is then known to be a lost one.
Status ReplicaData::begin_log() {
  LogBatch batch;
  if (identity_.replication == Replication::kPaxos) {
    batch.hard_state = paxos::encode_hard_state({});
  }
  const env::LogDevice::BatchNumber first = log_->append(std::move(batch));
  const bool is_durable = loop_.run_until([this, first] { return log_->durable() >= first; },
                                          net::EventLoop::read_clock() + kFirstWriteTime);
  if (is_durable) return open_log();  // opened again, as the next start will find it
  return Status::unavailable("data directory " + options_.data_dir +
                             ": the disk has not taken the first write of the log in " +
                             std::to_string(kFirstWriteTime.ms() / 1000) + " s");
}

// A directory of release 59fe9ec has no record yet. Its log and state are complete, so it gets a
// new record.
Status ReplicaData::load_record() {
  const Result<std::optional<std::string>> found = store_->metadata(kRecordKey);
  if (!found.ok()) return found.status();
  if (found.value()) {
    Result<admission::Record> record = admission::Record::decode(*found.value());
    if (!record.ok()) return in_directory(options_, ": " + record.status().reason());
    record_ = std::move(record).value();
    if (!identity_.disk || record_.disk == *identity_.disk) return {};
  }
  if (identity_.disk) {
    return in_directory(options_, " is damaged: the record of its disks and starts is missing");
  }
  posix::fill_random(record_.disk.bytes.data(), record_.disk.bytes.size());
  record_.is_upgraded = true;
  record_.is_founded = true;
  record_.disks = {{identity_.replica, record_.disk}};
  return {};
}

Status ReplicaData::check_members(const std::vector<ReplicaAddress>& replicas) const {
  if (identity_.single) return {};
  std::vector<ReplicaId> ids;
  ids.reserve(replicas.size());
  for (const ReplicaAddress& each : replicas) ids.push_back(each.id);
  const std::string why = record_.why_unfit(ids);
  if (why.empty()) return {};
  return Status::invalid(options_.replicas_file + " does not fit the cluster of this replica: " +
                         why + "; the replicas of a cluster are fixed when it is created");
}

Status ReplicaData::load_received() {
  const Result<std::optional<std::string>> found = store_->metadata(storage::kReceivedName);
  if (!found.ok() || !found.value()) return found.status();
  const std::optional<std::uint64_t> position = storage::decode_number(*found.value());
  if (!position) {
    return in_directory(options_, " is damaged: the position of its received state is no number");
  }
  received_ = *position;
  return {};
}

std::uint64_t ReplicaData::batches() const {
  return log_ != nullptr ? log_->batches() : store_->durable();
}

Status ReplicaData::count_start() {
  admission::StartId start = 0;
  while (start == 0) posix::fill_random(&start, sizeof start);
  record_.begin(start, batches());
  record_.lease = std::max(record_.lease, options_.paxos.lease);
  const Status recorded = store_->put_metadata(kRecordKey, record_.encode());
  if (!recorded.ok()) return recorded;
  const Result<std::optional<std::string>> starts = store_->metadata(kIncarnationKey);
  if (!starts.ok()) return starts.status();
  incarnation_ = starts.value() ? XdrReader(*starts.value()).read_uint64() + 1 : 1;
  std::string counted;
  append_uint64(counted, incarnation_);
  return store_->put_metadata(kIncarnationKey, counted);
}

void ReplicaData::end_process(const Status& failure) {
  logger_.error(
      "the disk failed, and it is not known which writes it holds: {}; stopping, so that nothing "
      "is promised that may be lost",
      failure.reason());
  std::_Exit(EXIT_FAILURE);
}

}  // namespace rkv::datadir
