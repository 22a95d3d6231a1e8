#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "formats/dump/dump_format.h"
#include "formats/etcd_snapshot/reader.h"
#include "formats/input/input_file.h"
#include "formats/input/text_input.h"
#include "model/restore/record.h"

namespace rkv::backup {

// A file to restore: a dump, a snapshot of etcd, or a member's db. It may be packed, or a pipe. Any
// bytes may come: all that is wrong with them is kInvalid. No reason names the file. It blocks.
class BackupFile {
 public:
  struct Options {
    // For an unnamed, private copy: of a snapshot that is packed or a pipe, and of a pipe that is
    // read twice.
    std::string spool_folder;
    bool is_read_twice = false;
  };
  // "-" is standard input. Reads the header of a dump, and checks a snapshot whole.
  static Result<std::unique_ptr<BackupFile>> open(const std::string& path, const Options& options);

  // Whether this is a snapshot that rkv-etcd has saved, which is a backup and not a move from etcd.
  bool is_of_gateway() const { return snapshot_ != nullptr && snapshot_->is_of_gateway(); }
  // Before read(): gives the leases of a snapshot consecutive new ids, so that no old holder can
  // renew them. The same `seed` gives the same ids. They are below 2^63: etcd's ids have a sign.
  void renumber_leases(std::uint64_t seed) { first_lease_id_ = seed / 4 + 1; }

  // The records of a dump get no versions from now on.
  void forget_versions() { keeps_versions_ = false; }

  // Visits all records, up to the first failure. A dump is known to be good only at the end. A
  // second call fails if the file has changed.
  Status read(absl::FunctionRef<Status(restore::Record& record)> visitor);

  // Before the end of read(), only is_snapshot and revision are known.
  const restore::Contents& contents() const { return contents_; }
  // What is lost or in doubt, a line each.
  std::vector<std::string> warnings() const;
  // The cluster that a dump names, with any bytes; else empty.
  std::string cluster() const;
  // Before read(): false for a dump without keys.
  bool begins_with_key() const { return snapshot_ != nullptr || first_entry_.has_value(); }
  // When the file was last changed, in seconds since 1970; nothing for a pipe.
  std::optional<std::uint64_t> modified_s() const { return modified_s_; }
  // Of a dump: the hash of its header. Of a snapshot: its digest.
  std::string header_hex() const;

  // These three need a read() that has succeeded.
  // The hash of a dump's keys, 16 bytes, or the SHA-256 of a snapshot.
  std::string hash() const;
  // The hash of a dump's versions, 16 bytes; empty if it has none.
  std::string versions_hash() const;
  // kInvalid for the dump of a range.
  Status check_has_all_keys() const;

 private:
  explicit BackupFile(std::unique_ptr<input::InputFile> file) : file_(std::move(file)) {}
  Status begin(const Options& options);
  Status begin_text();
  Result<std::size_t> read_text(char* buffer, std::size_t size);
  Status begin_dump();
  Status begin_snapshot(const std::string& spool_folder);
  Status read_dump(absl::FunctionRef<Status(restore::Record& record)> visitor);
  Status read_snapshot(absl::FunctionRef<Status(restore::Record& record)> visitor) const;
  Status count(const restore::Record& record);
  Status as_fault_of_file(const Status& failure) const;

  std::unique_ptr<input::InputFile> file_;
  input::FileStamp stamp_;
  std::unique_ptr<input::TextInput> text_;
  std::string beginning_;  // of the text
  std::size_t beginning_read_ = 0;
  std::unique_ptr<DumpEntries> dump_;
  std::optional<DumpReader::Entry> first_entry_;
  std::unique_ptr<snapshot::Reader> snapshot_;
  std::optional<std::uint64_t> modified_s_;
  kv::LeaseId first_lease_id_ = 0;  // 0: the leases keep their ids
  bool keeps_versions_ = true;
  bool was_read_ = false;
  restore::Contents contents_;
  std::map<kv::LeaseId, std::uint64_t> keys_of_lease_;
};

}  // namespace rkv::backup
