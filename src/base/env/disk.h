#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rkv::env {

// The files of one directory, for a log. Each file has a fixed size from its creation and is
// written in place. A change is durable once its callback says so.
//
// A change ends with its callback, on the caller's thread, in a later turn. Several changes may be
// under way; those to one file are made in the order of the calls. After the first failure the
// content of that file is unknown: the caller must stop and not retry. All later calls fail too.
// Callbacks that have not run when the disk is destroyed never run.
//
// Reading blocks. Read only while no change is under way: at the start, or within examine().
// Only read_part() may be used beside changes.
class Disk {
 public:
  virtual ~Disk() = default;

  using Done = std::function<void(const Status& status)>;

  // The one folder in the directory. A name that begins so is that of a file in it. Files get there
  // by rename(), which makes the folder if it is missing.
  static constexpr std::string_view kOldFolder = "old/";

  // The names of all files, also of those in the folder, in no order.
  virtual Result<std::vector<std::string>> list() = 0;
  struct Content {
    std::string bytes;     // of the first sectors; the rest of the file is all zeros
    std::size_t size = 0;  // of the file
  };
  // The whole content of a file. The disk first makes it durable: a killed process may have left
  // bytes that the next process can read, but that a power cut would erase.
  virtual Result<Content> read(const std::string& name) = 0;

  // Creates a file of `size` zero bytes. Fails if the name exists. The file and its name are
  // durable when `done` runs. A crash before that leaves no file, or one of zeros that may be
  // shorter.
  virtual void create(const std::string& name, std::size_t size, Done done) = 0;
  // Writes into an existing file, within its size. Durable when `done` runs. A crash before that
  // leaves each sector (kSectorSize) either old or new.
  virtual void write(const std::string& name, std::size_t offset, std::string bytes, Done done) = 0;
  // Gives an existing file a name that no file has. Durable when `done` runs. A crash before that
  // leaves the file under one of the two names. Request no change of either name until `done`.
  virtual void rename(const std::string& name, const std::string& new_name, Done done) = 0;
  // Removes an existing file. Durable when `done` runs.
  virtual void remove(const std::string& name, Done done) = 0;

  // Runs `read`, which may call list() and read(), without blocking the caller, perhaps on the
  // disk's own thread. It runs after all changes that were requested before. Request no more until
  // `done`. If an earlier change has failed, `read` does not run and `done` gets that failure.
  virtual void examine(std::function<void()> read, Done done) = 0;

  // Runs `read`, which may call read_part() only, without delaying the caller or any change.
  // Request no other one until `done`, which always gets success.
  virtual void read_aside(std::function<void()> read, Done done) = 0;
  // Reads bytes of a file; fewer if it ends before. Where a change is under way, they may be old or
  // new. A failure here does not make later calls fail.
  virtual Result<std::string> read_part(const std::string& name, std::size_t offset,
                                        std::size_t size) const = 0;

  // An estimate of the bytes that new files can still take.
  virtual std::uint64_t free_bytes() = 0;

  // Bytes that a disk writes atomically.
  static constexpr std::size_t kSectorSize = 512;
};

}  // namespace rkv::env
