#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "formats/dump/dump_format.h"
#include "rkv/bulk/packing.h"

namespace rkv::cli {

// Where a dump continues: after a page of the listing that it is made from.
struct DumpCheckpoint {
  std::string token;       // of the next page
  std::string server;      // the server that can continue the listing
  std::uint64_t size = 0;  // bytes of the file up to there
  std::string range;       // the range of the dump, as describe_range() returns it
  std::uint64_t revision = 0;
};

// The file of a dump while it is written. The data goes to FILE.part. After every page,
// FILE.part.place records how to continue. An interrupted dump leaves both files; commit() turns
// them into FILE. Only their owner may read them. A lock on FILE.part covers both: while one object
// has them, create() and reopen() of all others fail as kBusy.
class DumpFile {
 public:
  // Without `packing`, the ending of the name decides it.
  explicit DumpFile(std::string path, std::optional<Packing> packing = std::nullopt);
  ~DumpFile();
  DumpFile(const DumpFile&) = delete;
  DumpFile& operator=(const DumpFile&) = delete;

  // Success if FILE is a regular file or does not exist; else kInvalid with advice. Must be called
  // before the other functions, because commit() replaces FILE.
  Status check_path() const;
  // Begins a new dump, and replaces the remains of an earlier one.
  Status create();
  // Opens the remains of an interrupted dump, reads them into `hash`, and cuts off everything after
  // the recorded checkpoint. Nothing if there are none, or if they cannot be used.
  Result<std::optional<DumpCheckpoint>> reopen(DumpHash* hash);

  // Appends the bytes, packed; does not buffer.
  Status write(std::string_view bytes);
  Status save_checkpoint(const DumpCheckpoint& checkpoint);
  // Syncs the file, removes the checkpoint, and renames the file to FILE. It gets the owner and the
  // rights of the FILE that it replaces, as far as the system allows; it never gets wider rights.
  Status commit();
  // Removes both files, because there is nothing to continue.
  void discard();

  const std::string& part_path() const { return part_path_; }
  std::uint64_t size() const { return size_; }

 private:
  // Opens and locks FILE.part. `is_new`: an empty one takes the place of any that is there.
  Status take_part(bool is_new);
  // Whether the name FILE.part still means the open file.
  bool has_part() const;
  Status check_part() const;
  void close_part();
  void remove_checkpoint();

  const std::string path_;
  const std::string part_path_;
  const std::string checkpoint_path_;
  const Packing packing_;
  int descriptor_ = -1;
  std::uint64_t size_ = 0;
};

}  // namespace rkv::cli
