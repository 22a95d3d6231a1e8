#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/xdr.h"

namespace rkv::env {

// A replica's whole state on its way to another replica, as files that do not change. A copy is
// made at one position. Files keep their names and hashes from copy to copy as long as their
// content is the same, so a later copy needs only the files that are new.

constexpr std::size_t kStateFilesMax = 65536;                // in one copy
constexpr std::size_t kStateFileNameMax = 64;                // bytes
constexpr std::size_t kStatePartMax = std::size_t{1} << 20;  // bytes in one message

using StateFileHash = std::array<std::uint8_t, 16>;  // XXH3, 128 bits, big-endian

struct StateFile {  // kv_state_file
  std::string name;
  std::uint64_t size = 0;
  StateFileHash hash{};
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.name, kStateFileNameMax), it.size, it.hash);
  }
  bool operator==(const StateFile&) const = default;
};

struct StateFiles {        // kv_state_files
  std::uint64_t copy = 0;  // its number at the replica that made it
  Position position = 0;   // the copy has at least the writes up to this one
  std::vector<StateFile> files;
  static void fields(auto& io, auto& it) {
    io(it.copy, it.position, xdr::list(it.files, kStateFilesMax));
  }
};

struct StateWanted {  // kv_state_wanted
  Position above = 0;
  static void fields(auto& io, auto& it) { io(it.above); }
};
struct StatePartWanted {  // kv_state_part_wanted
  std::uint64_t copy = 0;
  std::uint32_t file = 0;
  std::uint64_t offset = 0;
  std::uint32_t size = 0;
  static void fields(auto& io, auto& it) { io(it.copy, it.file, it.offset, it.size); }
};
struct StatePart {  // kv_state_part
  std::string data;
  static void fields(auto& io, auto& it) { io(xdr::bytes(it.data, kStatePartMax)); }
};

// Makes copies of this replica's state, and reads them. There is one copy at a time. For the loop's
// thread, on which the callbacks run too, in a later turn.
class StateSource {
 public:
  virtual ~StateSource() = default;

  // Makes a new copy, in place of the last one.
  using CopyDone = std::function<void(const Result<StateFiles>& copy)>;
  virtual void make_copy(CopyDone done) = 0;
  // Reads `size` bytes of a file of the present copy, by its place in the list.
  using ReadDone = std::function<void(Result<std::string> part)>;
  virtual void read(std::size_t file, std::uint64_t offset, std::size_t size, ReadDone done) = 0;
  virtual void drop_copy() = 0;
};

// Takes the state of another replica into a folder of its own. Files that arrived stay there over a
// restart. For the loop's thread, on which the callbacks run too, in a later turn.
class StateSink {
 public:
  virtual ~StateSink() = default;

  // Expects these files. The result has, for each of them, the number of bytes that are here
  // already. kUnavailable: the disk has no room.
  using BeginDone = std::function<void(const Result<std::vector<std::uint64_t>>& present)>;
  virtual void begin(const StateFiles& files, BeginDone done) = 0;
  // Appends the next bytes to a file, by its place in the list. After the last byte the file is
  // compared with its hash: kInvalid if it differs, and then the file is empty again.
  using Done = std::function<void(const Status& status)>;
  virtual void append(std::size_t file, std::string part, Done done) = 0;
  // Checks the complete state. On success it is durable, and the next start of this replica takes
  // it in place of its own one.
  virtual void finish(Done done) = 0;
};

}  // namespace rkv::env
