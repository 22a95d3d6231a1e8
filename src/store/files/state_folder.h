#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/env/state_files.h"
#include "base/status.h"

namespace rkv::storage {

// Files and folders of a state on its way between replicas. Every call blocks on the disk. A reason
// names the path.

// Whether a file of a database has records of the state: its content never changes.
inline bool has_records(const std::string& name) {
  return name.ends_with(".sst") || name.ends_with(".blob");
}

// Makes the names in a folder durable. Some file systems do not support fsync() for folders; then
// there is nothing to wait for.
Status sync_folder(const std::string& path);
// Makes the content of a file durable.
Status sync_file(const std::string& path);

// Whether rkvd or RocksDB give this name to a file in one of their folders.
bool is_own_name(const std::string& name);
// Whether this folder has an entry with another name.
bool has_foreign_file(const std::string& folder);
// Removes a file or a folder of a data directory. A missing one is no error. Files whose names rkvd
// never gives are left in the folder, and that is renamed to PATH.kept, PATH.kept2 and so on.
Status remove_own_files(const std::string& path);
Status make_folder(const std::string& path);  // and its missing parents
Status rename_path(const std::string& from, const std::string& to);

// Makes `to` a second name of the file `from`. With `is_changed_later` it becomes a durable copy.
Status link_or_copy(const std::string& from, const std::string& to, bool is_changed_later);

Result<env::StateFileHash> hash_file(const std::string& path);
// The lower-case hexadecimal digits of a hash.
std::string name_of(const env::StateFileHash& hash);

// Reads exactly `size` bytes from a place in a file.
Result<std::string> read_part(const std::string& path, std::uint64_t offset, std::size_t size);
// Appends bytes to a file, which is created if it is missing.
Status append_part(const std::string& path, const std::string& part);
std::uint64_t size_of(const std::string& path);  // 0: it is missing or empty

// The bytes that can still be written to the disk of a folder.
std::uint64_t room_on_disk_of(const std::string& path);
// Durable on success. A crash leaves the old content or the new one.
Status replace_file(const std::string& path, const std::string& content);

}  // namespace rkv::storage
