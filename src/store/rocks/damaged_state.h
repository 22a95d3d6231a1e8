#pragma once

#include <optional>
#include <string>

#include "base/status.h"
#include "store/rocks/rocks_database.h"
#include "store/rocks/state_import.h"

namespace rkv::storage {

// What to do about a database that is damaged: an empty one takes its place, which has only what
// the replica knows of itself. Every call blocks on the disk.

// Whether RocksDB finds damage in the database of a folder: a wrong checksum, or a missing file.
// False if the disk does not answer, or if the database is only in use or of another release. Reads
// all tables. The database must not be open.
bool is_damaged(const std::string& folder);

// Whether the folder has a file with this ending. A database always has a write-ahead log, ".log".
// RocksDB would open it without one, and so forget its latest writes in silence.
bool has_file_with(const std::string& folder, const char* ending);

// The file CURRENT only names the manifest. If a database has lost it, this writes it again,
// durably, and returns true. It fails with kStateDamaged unless there is exactly one manifest.
Result<bool> replace_lost_current(const std::string& folder);

// Notes damage for the next start, which does not read a large state. The mark is a file in the
// database's folder, and goes with it. Durable when this returns success.
Status mark_as_damaged(const std::string& folder, const std::string& reason);
// The reason of that mark; nothing if there is no mark.
std::optional<std::string> read_damage_mark(const std::string& folder);

// A copy of the metadata in a file of its own, because it may be needed when the database cannot be
// read. Durable when write_metadata_copy() returns success; a crash leaves the old copy or the new
// one.
Status write_metadata_copy(const std::string& path, const RocksDatabase::OwnMetadata& values);
// Nothing if there is no copy, or a damaged one.
std::optional<RocksDatabase::OwnMetadata> read_metadata_copy(const std::string& path);

// Replaces the present state by one without entries, at position 0, with this metadata. A crash at
// any point leaves one of the two; call install_received_state() at each start to finish it. The
// damaged state is kept beside it, because perhaps no other replica has a better one.
Status replace_by_no_state(const StateFolders& folders, const RocksDatabase::OwnMetadata& values);
// The folder of that damaged state.
std::string damaged_path(const StateFolders& folders);
// Removes that damaged state, if there is one: the replica has a good one again.
Status remove_damaged_state(const StateFolders& folders);

}  // namespace rkv::storage
