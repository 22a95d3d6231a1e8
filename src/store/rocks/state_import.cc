#include "store/rocks/state_import.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "base/failpoint.h"
#include "base/limits.h"
#include "store/cache/store.h"
#include "store/files/format.h"
#include "store/files/state_folder.h"
#include "store/rocks/rocks_database.h"

namespace rkv::storage {
namespace {

constexpr const char* kAssembledName = "store";  // all files under their names, as a database
constexpr const char* kReadyName = "ready";  // exists once that database is complete and durable

bool exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

Result<std::unique_ptr<RocksDatabase>> open_database(const std::string& folder) {
  RocksDatabase::Options options;
  options.directory = folder;
  options.durability = Durability::kFlush;
  options.compacts = false;
  return RocksDatabase::open(options);
}

// Gives the received state what this replica knows of itself. False if the present state is as new.
Result<bool> adopt(const std::string& present, const std::string& received) {
  const Result<std::unique_ptr<RocksDatabase>> from = open_database(present);
  if (!from.ok()) return from.status();
  const Result<std::unique_ptr<RocksDatabase>> to = open_database(received);
  if (!to.ok()) return to.status();
  const Result<Position> own = from.value()->position();
  const Result<Position> other = to.value()->position();
  if (!own.ok()) return own.status();
  if (!other.ok()) return other.status();
  Result<RocksDatabase::OwnMetadata> metadata = from.value()->own_metadata();
  if (!metadata.ok()) return metadata.status();
  const bool is_newcomer = !metadata.value()[std::string(kNewcomerName)].empty();
  if (other.value() <= own.value() && !is_newcomer) return false;
  metadata.value()[std::string(kReceivedName)] = encode_number(other.value());
  metadata.value().erase(std::string(kLostName));
  const Status replaced = to.value()->replace_own_metadata(metadata.value());
  if (!replaced.ok()) return replaced;
  return true;
}

// The file `ready` goes first: without it, an incomplete database is never taken.
Status remove_received(const StateFolders& folders) {
  const Status status = remove_own_files(folders.received + "/" + kReadyName);
  return status.ok() ? remove_own_files(folders.received) : status;
}

// The folder `next` exists only while a complete state is about to take the place of the present
// one.
Status put_in_place(const StateFolders& folders) {
  const std::string parent = std::filesystem::path(folders.store).parent_path().string();
  Status status = remove_own_files(folders.store);
  RKV_FAILPOINT(import_after_removal);
  if (status.ok()) status = rename_path(folders.next, folders.store);
  if (status.ok()) status = sync_folder(parent);
  RKV_FAILPOINT(import_after_switch);
  return status.ok() ? remove_received(folders) : status;
}

}  // namespace

StateImport::StateImport(StateFolders folders, std::function<void(std::function<void()> task)> post)
    : folders_(std::move(folders)), post_(std::move(post)) {}

void StateImport::run(std::function<Status()> task, Done done) {
  thread_.run([this, task = std::move(task), done = std::move(done)] {
    post_([done, status = task()] { done(status); });
  });
}

void StateImport::begin(const env::StateFiles& files, BeginDone done) {
  thread_.run([this, files, done = std::move(done)] {
    post_([done, present = expect(files)] { done(present); });
  });
}

void StateImport::append(std::size_t file, std::string part, Done done) {
  run([this, file, part = std::move(part)] { return take(file, part); }, std::move(done));
}

void StateImport::finish(Done done) {
  run([this] { return assemble(); }, std::move(done));
}

std::string StateImport::path_of(const env::StateFile& file) const {
  return folders_.received + "/" + name_of(file.hash);
}

// Removes files that are not expected any more, and finds out what is missing.
Result<std::vector<std::uint64_t>> StateImport::expect(env::StateFiles files) {
  expected_ = std::move(files);
  Status status = make_folder(folders_.received);
  if (status.ok()) status = remove_own_files(folders_.received + "/" + kReadyName);
  if (!status.ok()) return status;
  std::set<std::string> wanted;
  for (const env::StateFile& file : expected_.files) {
    wanted.insert(path_of(file));
    wanted.insert(path_of_part(file));
  }
  std::vector<std::string> others;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folders_.received, error)) {
    const std::string name = entry.path().filename();
    const bool is_own = is_own_name(name) || name == kAssembledName;
    if (is_own && !wanted.contains(entry.path().string())) others.push_back(entry.path().string());
  }
  for (const std::string& other : others) {
    status = remove_own_files(other);
    if (!status.ok()) return status;
  }
  std::vector<std::uint64_t> present;
  std::uint64_t missing = 0;
  for (const env::StateFile& file : expected_.files) {
    std::uint64_t size = file.size;
    if (!exists(path_of(file))) {
      size = size_of(path_of_part(file));
      // A crash came before the file was compared with its hash.
      if (size >= file.size && !complete(file).ok()) size = 0;
    }
    present.push_back(size);
    missing += file.size - size;
  }
  const std::uint64_t room = room_on_disk_of(folders_.received);
  if (room >= missing + kDiskReserve) return present;
  return Status::unavailable("its disk has room for " + std::to_string(room >> 20) +
                             " MiB, and the state needs " + std::to_string(missing >> 20) +
                             " MiB more, and " + std::to_string(kDiskReserve >> 20) +
                             " MiB must stay free");
}

Status StateImport::take(std::size_t file, const std::string& part) {
  const env::StateFile& expected = expected_.files.at(file);
  // The same content may be expected under two names.
  if (exists(path_of(expected))) return {};
  const Status appended = append_part(path_of_part(expected), part);
  RKV_FAILPOINT(import_after_part);
  if (!appended.ok()) return appended;
  return size_of(path_of_part(expected)) < expected.size ? Status() : complete(expected);
}

Status StateImport::complete(const env::StateFile& file) {
  const std::string part = path_of_part(file);
  Status status = append_part(part, "");  // an empty file has had no part yet
  if (status.ok()) status = sync_file(part);
  if (!status.ok()) return status;
  const Result<env::StateFileHash> hash = hash_file(part);
  if (!hash.ok()) return hash.status();
  if (hash.value() == file.hash && size_of(part) == file.size) {
    return rename_path(part, path_of(file));
  }
  status = remove_own_files(part);
  return status.ok() ? Status::invalid("the file " + file.name + " arrived damaged") : status;
}

Status StateImport::assemble() {
  const std::string folder = folders_.received + "/" + kAssembledName;
  Status status = remove_own_files(folder);
  if (status.ok()) status = make_folder(folder);
  for (const env::StateFile& file : expected_.files) {
    if (!status.ok()) return status;
    status = link_or_copy(path_of(file), folder + "/" + file.name, !has_records(file.name));
  }
  if (status.ok()) status = sync_folder(folder);
  if (!status.ok()) return status;
  {
    const Result<std::unique_ptr<RocksDatabase>> database = open_database(folder);
    if (!database.ok()) return database.status();
    // Reads every entry, and so compares every checksum.
    const Result<std::optional<kv::StateHash>> hash = database.value()->hash([] { return true; });
    if (!hash.ok()) return hash.status();
  }
  RKV_FAILPOINT(import_before_ready);
  const std::string ready = folders_.received + "/" + kReadyName;
  status = append_part(ready, "");
  if (status.ok()) status = sync_folder(folders_.received);
  RKV_FAILPOINT(import_after_ready);
  return status;
}

Result<bool> install_received_state(const StateFolders& folders) {
  if (!exists(folders.next)) {
    if (!exists(folders.received + "/" + kReadyName)) return false;
    const std::string assembled = folders.received + "/" + kAssembledName;
    // Without that folder, the state was taken, and a crash came before the rest was removed.
    const Result<bool> adopted =
        exists(assembled) ? adopt(folders.store, assembled) : Result<bool>(false);
    if (!adopted.ok()) return adopted.status();
    if (!adopted.value()) {
      const Status removed = remove_received(folders);
      return removed.ok() ? Result<bool>(false) : removed;
    }
    Status status = rename_path(assembled, folders.next);
    if (status.ok()) {
      status = sync_folder(std::filesystem::path(folders.store).parent_path().string());
    }
    RKV_FAILPOINT(import_before_removal);
    if (!status.ok()) return status;
  }
  const Status placed = put_in_place(folders);
  return placed.ok() ? Result<bool>(true) : placed;
}

}  // namespace rkv::storage
