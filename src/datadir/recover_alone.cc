#include "datadir/recover_alone.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "admission/disk_record.h"
#include "base/member_list.h"
#include "base/xdr.h"
#include "datadir/identity.h"
#include "datadir/replica_files.h"
#include "posix/data_directory.h"
#include "posix/system.h"
#include "protocol/list_change.h"
#include "storage/format.h"
#include "storage/rocks_store.h"
#include "storage/state_folder.h"
#include "storage/state_import.h"

namespace rkv::datadir {
namespace {

Result<std::unique_ptr<storage::RocksStore>> open_store(const posix::DataDirectory& directory) {
  const Result<bool> installed = storage::install_received_state(state_folders_of(directory));
  if (!installed.ok()) return installed.status();
  const Status read_anew = directory.forget_cached_store();
  if (!read_anew.ok()) return read_anew;
  storage::RocksStore::Options options;
  options.directory = directory.store_path();
  options.durability = directory.has_log_folder() ? storage::Durability::kFlush
                                                  : storage::Durability::kWriteAheadLog;
  options.post = [](const std::function<void()>&) {};  // no operation is started that would end
                                                       // later
  options.fatal = [](const Status& failure) {
    fmt::print(stderr, "rkvd: the disk failed: {}\n", failure.reason());
    std::_Exit(EXIT_FAILURE);
  };
  return storage::RocksStore::open(options);
}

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

bool has_common_log(const Identity& identity) {
  return identity.replication == Replication::kPaxos;
}

// The list in force; slot 0: the members never changed.
Result<MembersAt> present_members(storage::RocksStore& store, const Identity& identity) {
  if (has_common_log(identity)) return store.members();
  MembersAt newest;
  for (const char* name : {kJoinedKey, kListKey}) {
    const Result<std::optional<std::string>> found = store.metadata(name);
    if (!found.ok()) return found.status();
    const std::string& record = found.value().value_or("");
    protocol::ListRecord list;
    if (record.empty()) continue;
    const Status decoded =
        name == kListKey ? xdr::decode(record, list) : xdr::decode(record, list.members);
    if (!decoded.ok()) return Status::internal("its member list is damaged: " + decoded.reason());
    if (list.members.slot > newest.slot) newest = std::move(list.members);
  }
  return newest;
}

// The member list of a replica that leaves its cluster; slot 0: the members never changed. Further
// lists in its log change an earlier list, and must not count any more. So the new one has a slot
// that none of them names.
MembersAt alone_in(const MembersAt& members, const Identity& identity, Position applied) {
  if (members.slot == 0) return members;
  Member alone;
  alone.address = {identity.replica, "localhost"};
  if (const Member* const self = members.list.find(identity.replica)) alone = *self;
  alone.disk = *identity.disk;
  alone.votes = true;
  alone.replaces = {};
  Position slot = members.slot == applied ? applied - 1 : applied;
  if (!has_common_log(identity)) slot = members.slot + 1;
  return {slot, {members.slot, members.list.last_id, {}, {alone}}};
}

Status put_all(storage::RocksStore& store,
               const std::vector<std::pair<std::string_view, std::string>>& values) {
  for (const auto& [name, value] : values) {
    const Status status = store.put_metadata(name, value);
    if (!status.ok()) return status;
  }
  return {};
}

bool is_confirmed() {
  fmt::print("Type yes to make it a cluster of its own: ");
  std::fflush(stdout);
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "yes";
}

}  // namespace

Status recover_alone(const DataOptions& options) {
  const auto refuse = [&options](const std::string& what) {
    return Status::invalid("data directory " + options.data_dir + " " + what);
  };
  Result<posix::DataDirectory> directory = posix::DataDirectory::open(options.data_dir, false);
  if (!directory.ok()) return directory.status();
  if (directory.value().content() != posix::DataDirectory::Content::kReplica) {
    return refuse("holds no replica");
  }
  const std::string written = last_written(directory.value());
  Result<std::unique_ptr<storage::RocksStore>> opened = open_store(directory.value());
  if (!opened.ok()) return opened.status();
  storage::RocksStore& store = *opened.value();
  const Result<std::optional<std::string>> found = store.metadata(kIdentityKey);
  if (!found.ok()) return found.status();
  if (!found.value()) return refuse("holds an unfinished replica");
  const Result<Identity> decoded = Identity::decode(*found.value());
  if (!decoded.ok()) return decoded.status();
  Identity identity = decoded.value();
  const Result<MembersAt> present = present_members(store, identity);
  if (!present.ok()) return present.status();
  const bool is_alone = identity.single && present.value().list.voters().size() < 2;
  if (is_alone) return refuse("holds a single replica already: start it without --replicas");
  const Result<std::optional<std::string>> lost = store.metadata(storage::kLostName);
  if (!lost.ok()) return lost.status();
  if (lost.value()) return refuse("has lost its state: recover another replica");

  fmt::print(
      "Replica {} of cluster {}, replication {}: {} keys at position {}, last written {}.\n"
      "Writes that only other replicas have are lost, and no other replica of the old cluster can\n"
      "be used with this one any more. Stop those that still run.\n",
      identity.replica.value, identity.cluster.to_string(), name_of(identity.replication),
      store.keys(), store.applied(), written);
  if (!options.yes && !is_confirmed()) return Status::unavailable("not confirmed; nothing changed");

  if (!identity.log_cluster) identity.log_cluster = identity.cluster;
  identity.single = true;
  identity.disk.emplace();
  posix::fill_random(identity.cluster.bytes.data(), identity.cluster.bytes.size());
  posix::fill_random(identity.disk->bytes.data(), identity.disk->bytes.size());
  if (const MembersAt members = alone_in(present.value(), identity, store.applied());
      members.slot != 0) {
    const std::string list = xdr::encode(members);
    const Status alone = has_common_log(identity) ? put_all(store, {{storage::kMembersName, list},
                                                                    {kJoinedKey, list},
                                                                    {kNewestMembersKey, list}})
                                                  : put_all(store, {{kJoinedKey, list},
                                                                    {kNewestMembersKey, list},
                                                                    {kListKey, ""},
                                                                    {storage::kNewcomerName, ""}});
    if (!alone.ok()) return alone;
  }
  // It has the old identity. The next start makes a new one.
  const Status removed = storage::remove_all(own_copy_path_of(directory.value()));
  if (!removed.ok()) return removed;
  // The record first: if the identity is then missing or does not fit, the directory counts as
  // damaged and can be recovered again.
  const Status recorded = store.put_metadata(kRecordKey, record_of_single(identity).encode());
  if (!recorded.ok()) return recorded;
  const Status made = store.put_metadata(kIdentityKey, identity.encode());
  if (!made.ok()) return made;
  fmt::print("It is the only replica of cluster {} now. Start it: rkvd --data-dir {}\n",
             identity.cluster.to_string(), options.data_dir);
  return {};
}

}  // namespace rkv::datadir
