#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admission/disk_record.h"
#include "base/cluster.h"
#include "base/log.h"
#include "base/member_list.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "datadir/identity.h"
#include "datadir/lost_state.h"
#include "net/event_loop.h"
#include "posix/data_directory.h"
#include "posix/posix_disk.h"
#include "protocol/list_change.h"
#include "rkvd/daemon_options.h"
#include "storage/rocks_store.h"
#include "storage/segmented_log.h"
#include "storage/state_import.h"
#include "storage/task_thread.h"

namespace rkv::datadir {

storage::StateFolders state_folders_of(const posix::DataDirectory& directory);
// The file with a copy of what the replica knows of itself: storage/damaged_state.h.
std::string own_copy_path_of(const posix::DataDirectory& directory);

// Where the state of a new replica has come from.
struct StateOrigin {
  ReplicaId replica;
  Position position = 0;
  bool operator==(const StateOrigin&) const = default;
  static void fields(auto& io, auto& it) { io(it.replica, it.position); }
};

// The data of a replica on disk, open in this process only: its identity, its state, and its log if
// the replication protocol keeps one. A write or sync that fails ends the process.
class ReplicaData {
 public:
  // Opens the data directory that the options name, or creates it if they say so, and counts the
  // start. Fails with a reason for people; then nothing was changed, but a failed creation may have
  // left files behind. Runs turns of the loop. `loop` and `logger` must outlive the object.
  // `replicas` are those of the replicas file, and `fits` says whether this replica is in it. They
  // count as long as the members of the cluster never changed. A directory that knows other
  // replicas is then refused.
  static Result<std::unique_ptr<ReplicaData>> open(const daemon::Options& options,
                                                   const std::vector<ReplicaAddress>& replicas,
                                                   const Status& fits, net::EventLoop& loop,
                                                   Logger& logger);
  ReplicaData(const ReplicaData&) = delete;
  ReplicaData& operator=(const ReplicaData&) = delete;

  const Identity& identity() const { return identity_; }
  Incarnation incarnation() const { return incarnation_; }
  // What the directory knows of the disks and starts of all replicas; the last start of this one is
  // the present.
  const admission::Record& record() const { return record_; }
  void save(const admission::Record& record, std::function<void()> done);
  // The member list that is in force where this replica starts; slot 0: the members never changed
  // up to there.
  const MembersAt& members() const;
  // The list that is in force here now; slot 0: the members never changed. Under paxos it is a part
  // of the state, and may not be on disk yet.
  const MembersAt& present_members() const;
  bool has_common_log() const { return identity_.replication == Replication::kPaxos; }
  // Without a common log: what is on disk of the list. `done` runs when the new record is durable.
  const protocol::ListRecord& list() const { return list_; }
  void save_list(const protocol::ListRecord& record, std::function<void()> done);
  // Whether the outcomes of transactions that members have left behind are known: they are in
  // list().
  bool knows_outcomes() const { return knows_outcomes_; }
  // The state of which replica this new one has, and its position; no replica: it has its vote, or
  // no state yet.
  const StateOrigin& state_origin() const { return state_origin_; }
  void note_state_origin(const StateOrigin& origin, std::function<void()> done);
  // The newest list that any replica has sent. Durable, so that a replica that was away finds
  // the others with it.
  const MembersAt& newest_members() const;
  void keep_newest_members(const MembersAt& newest);
  // Keeps the address of this replica: it is in no list any more after it was removed, and the
  // others may still need it then.
  void note_self(const Member& self);
  // The members in force, with their disks if they are known. `file`: the replicas file.
  std::vector<Member> members_in_force(const std::vector<ReplicaAddress>& file) const;
  // The state on disk has the member list: from now on a start needs no replicas file, and releases
  // that do not know member lists refuse the directory.
  void note_members();
  // Number of durable batches of changes since the directory was created.
  std::uint64_t batches() const;
  storage::RocksStore& store() { return *store_; }
  storage::SegmentedLog* log() { return log_.get(); }  // null if the protocol keeps none
  // Where the states of other replicas arrive, and where a copy of this one is kept for others.
  // protocol::Recovery::received
  Position received() const { return received_; }
  storage::StateFolders state_folders() const { return state_folders_of(directory_); }
  std::string sent_state_path() const { return directory_.sent_state_path(); }

  // Set if the state was damaged. The store is empty then, and must not be used: the replica waits
  // for the state of another one, and then starts again. Only with paxos, and with a whole log.
  const std::optional<LostState>& lost() const { return lost_; }
  // The state is wrong. `done` runs when this is durable; the next start has no state.
  void lose_state(const LostState& lost, std::function<void()> done);
  // `damaged` is called on the loop's thread if a read finds that the state is damaged. The next
  // start has no state. Without a handler, the process ends.
  void set_damage_handler(std::function<void(const std::string& reason)> damaged) {
    damaged_ = std::move(damaged);
  }

 private:
  ReplicaData(const daemon::Options& options, net::EventLoop& loop, Logger& logger,
              posix::DataDirectory directory);
  Status create();
  // Opens the store of an existing replica and reads its identity. False: the directory has none,
  // because a first start of release 59fe9ec was interrupted, and no replica has relied on it.
  Result<bool> find_identity();
  Result<bool> read_identity();
  // Replaces a state that cannot be read, or is wrong, by none. Fails with a way out for the
  // operator if this replica cannot get the state of another one.
  Status repair(const LostState& lost);
  std::string way_out() const;
  Status check_log(const std::string& reason);
  std::string own_copy_path() const { return own_copy_path_of(directory_); }
  bool keeps_copy() const { return has_common_log(); }
  storage::RocksDatabase::OwnMetadata copied_metadata() const;
  Status begin_copy();
  void put(const char* name, std::string value, std::function<void()> done);
  void store_failed(const Status& failure);
  Result<bool> is_unused() const;
  Result<Identity> identity_to_join();
  Status load_members();
  Status load_list();
  Status join();
  void ask_for_members();
  void learn_members(const MembersAt& members);
  Status restore_state();
  Status open_existing();
  Status open_store(bool create, bool has_log);
  Status load_identity(const std::string& record);
  Status open_log();
  Status begin_log();
  Status load_record();
  Status load_received();
  Status check_members(const std::vector<ReplicaAddress>& replicas) const;
  Status count_start();
  [[noreturn]] void end_process(const Status& failure);

  const daemon::Options& options_;
  net::EventLoop& loop_;
  Logger& logger_;
  const posix::DataDirectory directory_;
  Identity identity_;
  Incarnation incarnation_ = 0;
  admission::Record record_;
  Position received_ = 0;
  // Of a replica that has joined: the list at that time. Slot 0: it has not joined yet.
  std::optional<MembersAt> joined_;
  MembersAt newest_known_;
  protocol::ListRecord list_;
  bool knows_outcomes_ = false;
  StateOrigin state_origin_;
  std::optional<Member> self_;
  std::unique_ptr<storage::RocksStore> store_;
  std::unique_ptr<posix::PosixDisk> log_disk_;
  std::unique_ptr<storage::SegmentedLog> log_;  // uses log_disk_

  std::optional<LostState> lost_;
  std::function<void(const std::string& reason)> damaged_;
  // What the store knows of this replica, without the members in the state: see damaged_state.h.
  storage::RocksDatabase::OwnMetadata own_;
  admission::Record copied_record_;
  std::unique_ptr<storage::TaskThread>
      copier_;  // null if no copy is kept; last: it uses the others
};

}  // namespace rkv::datadir
