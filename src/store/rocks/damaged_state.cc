#include "store/rocks/damaged_state.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/crc32c.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "store/files/state_folder.h"
#include "store/rocks/rocks_failure.h"
#include "store/rocks/rocks_open.h"
#include "store/rocks/rocks_options.h"

namespace rkv::storage {
namespace {

constexpr std::string_view kCopyBegin = "rkv own\n";
constexpr std::size_t kCopySizeMax = std::size_t{16} << 20;
constexpr std::size_t kValuesMax = 64;
constexpr std::size_t kNameSizeMax = 64;
constexpr std::size_t kValueSizeMax = std::size_t{1} << 20;

struct Value {
  std::string name;
  std::string content;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.name, kNameSizeMax), xdr::bytes(it.content, kValueSizeMax));
  }
};

struct Copy {
  std::uint32_t checksum = 0;  // of the encoded values
  std::string values;
  static void fields(auto& io, auto& it) { io(it.checksum, xdr::bytes(it.values, kCopySizeMax)); }
};

struct Values {
  std::vector<Value> items;
  static void fields(auto& io, auto& it) { io(xdr::list(it.items, kValuesMax)); }
};

std::string parent_of(const std::string& path) {
  return std::filesystem::path(path).parent_path().string();
}

std::string mark_path(const std::string& folder) { return folder + "/DAMAGED"; }

// VerifyChecksum() reads the tables, and not the files with large values.
rocksdb::Status read_all(rocksdb::DB& database) {
  const rocksdb::ReadOptions options = scan_options();
  const rocksdb::Status tables = database.VerifyChecksum(options);
  if (!tables.ok()) return tables;
  const std::unique_ptr<rocksdb::Iterator> records(database.NewIterator(options));
  records->SeekToFirst();
  while (records->Valid()) records->Next();
  return records->status();
}

}  // namespace

bool is_damaged(const std::string& folder) {
  std::unique_ptr<rocksdb::DB> database;
  const rocksdb::Status status =
      open_rocksdb(database_options(), folder, OpenFor::kReading, database);
  return is_damage(status.ok() ? read_all(*database) : status);
}

bool has_file_with(const std::string& folder, const char* ending) {
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error)) {
    if (it->path().extension() == ending && is_own_name(it->path().filename())) return true;
  }
  return false;
}

// RocksDB writes CURRENT before its first write-ahead log. It has two manifests only while it
// changes from one to the other.
Result<bool> replace_lost_current(const std::string& folder) {
  const std::string current = folder + "/CURRENT";
  std::error_code error;
  if (std::filesystem::exists(current, error) || error) return false;
  if (!has_file_with(folder, ".log") && !has_file_with(folder, ".sst")) return false;
  std::vector<std::string> manifests;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with("MANIFEST-") && is_own_name(name)) manifests.push_back(name);
  }
  if (error || manifests.size() != 1) {
    return Status(StatusCode::kInternal, current + " is gone", Cause::kStateDamaged);
  }
  const Status written = replace_file(current, manifests.front() + "\n");
  return written.ok() ? Result<bool>(true) : written;
}

// The name is the mark. A full disk may have no room for the reason.
Status mark_as_damaged(const std::string& folder, const std::string& reason) {
  const Status created = append_part(mark_path(folder), "");
  if (!created.ok()) return created;
  static_cast<void>(append_part(mark_path(folder), reason));
  return sync_folder(folder);
}

std::optional<std::string> read_damage_mark(const std::string& folder) {
  const std::string path = mark_path(folder);
  if (std::error_code error; !std::filesystem::exists(path, error)) return std::nullopt;
  const Result<std::string> reason = read_part(path, 0, std::min(size_of(path), kReasonSizeMax));
  const auto is_text = [](char each) { return static_cast<unsigned char>(each) >= ' '; };
  if (reason.ok() && !reason.value().empty() && std::ranges::all_of(reason.value(), is_text)) {
    return reason.value();
  }
  return "a read has found damage in " + folder;
}

Status write_metadata_copy(const std::string& path, const RocksDatabase::OwnMetadata& values) {
  Values list;
  for (const auto& [name, content] : values) list.items.push_back({name, content});
  Copy copy;
  copy.values = xdr::encode(list);
  copy.checksum = crc32c(0, copy.values);
  return replace_file(path, std::string(kCopyBegin) + xdr::encode(copy));
}

std::optional<RocksDatabase::OwnMetadata> read_metadata_copy(const std::string& path) {
  const std::uint64_t size = size_of(path);
  if (size < kCopyBegin.size() || size > kCopySizeMax) return std::nullopt;
  const Result<std::string> content = read_part(path, 0, size);
  if (!content.ok() || !content.value().starts_with(kCopyBegin)) return std::nullopt;
  Copy copy;
  const std::string_view encoded = std::string_view(content.value()).substr(kCopyBegin.size());
  if (!xdr::decode(encoded, copy).ok() || crc32c(0, copy.values) != copy.checksum) {
    return std::nullopt;
  }
  Values list;
  if (!xdr::decode(copy.values, list).ok()) return std::nullopt;
  RocksDatabase::OwnMetadata values;
  for (Value& each : list.items) values[each.name] = std::move(each.content);
  return values;
}

std::string damaged_path(const StateFolders& folders) { return folders.store + ".damaged"; }

Status replace_by_no_state(const StateFolders& folders, const RocksDatabase::OwnMetadata& values) {
  const std::string made = folders.next + ".new";
  Status status = remove_own_files(made);
  if (!status.ok()) return status;
  {
    RocksDatabase::Options options;
    options.directory = made;
    options.create = true;
    options.durability = Durability::kFlush;
    options.compacts = false;
    const Result<std::unique_ptr<RocksDatabase>> database = RocksDatabase::open(options);
    if (!database.ok()) return database.status();
    status = database.value()->replace_own_metadata(values);
  }
  if (status.ok()) status = sync_folder(made);
  RKV_FAILPOINT(damage_before_switch);
  if (status.ok()) status = rename_path(made, folders.next);
  if (status.ok()) status = sync_folder(parent_of(folders.store));
  // Later ones are no better than the first.
  std::error_code error;
  if (status.ok() && std::filesystem::exists(folders.store, error) &&
      !std::filesystem::exists(damaged_path(folders), error)) {
    status = rename_path(folders.store, damaged_path(folders));
  }
  RKV_FAILPOINT(damage_after_switch);
  if (!status.ok()) return status;
  return install_received_state(folders).status();
}

Status remove_damaged_state(const StateFolders& folders) {
  return remove_own_files(damaged_path(folders));
}

}  // namespace rkv::storage
