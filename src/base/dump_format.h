#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"
#include "base/limits.h"
#include "base/status.h"

namespace rkv {

// The lines of a dump, as docs/dump.txt describes them: a header, a line for each key in bytewise
// order, and an end with the number of keys and their hash.

// The beginning of the first line of every dump.
constexpr std::string_view kDumpBeginning = "{\"rkv_dump\":";
// The longest line in bytes. Every byte of a key or value may be written as \u00NN.
constexpr std::size_t kDumpLineMax = 6 * (kKeySizeMax + kValueSizeMax) + 256;

// XXH3 with 128 bits over every key and value. Each is hashed as its length (8 bytes, big-endian)
// and its bytes.
class DumpHash {
 public:
  DumpHash();
  ~DumpHash();
  DumpHash(const DumpHash&) = delete;
  DumpHash& operator=(const DumpHash&) = delete;

  void add(std::string_view key, std::string_view value);
  std::uint64_t keys() const { return keys_; }
  std::string bytes() const;  // 16, in the canonical order
  std::string hex() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
  std::uint64_t keys_ = 0;
};

// Each line ends with a newline. `fields` follow the version of the format.
std::string dump_header(const Json& fields);
std::string dump_entry(std::string_view key, std::string_view value);
std::string dump_end(const DumpHash& hash);

// Reads a dump line by line and checks it as a whole. Empty lines are ignored.
class DumpReader {
 public:
  // `ignores_hash`: the dump may have been edited. Its header, its end, or both may be missing, and
  // the number of keys and the hash in its end are not checked.
  explicit DumpReader(bool ignores_hash = false) : ignores_hash_(ignores_hash) {}

  struct Entry {
    std::string key;
    std::string value;
  };

  // Takes a line without its newline. Returns an entry, or nothing for the header and the end. If
  // the line is wrong, or if the end does not match the lines before it: kInvalid with "line N:
  // REASON".
  Result<std::optional<Entry>> take(std::string_view line);
  // To be called at the end of the input: kInvalid if the dump has no end, because then it was cut
  // off.
  Status finish() const;

  const DumpHash& hash() const { return hash_; }
  // The fields of the header, which must have been read.
  const Json& header() const;

 private:
  Result<std::optional<Entry>> take_json(const Json& json);
  Status take_header(const Json& json);
  Status take_end(const Json& json);
  Status failure(const std::string& what) const;

  const bool ignores_hash_;
  std::uint64_t line_ = 0;
  bool ended_ = false;
  std::shared_ptr<const Json> header_;  // null until it is read
  DumpHash hash_;
};

}  // namespace rkv
