#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/json.h"
#include "base/limits.h"
#include "base/status.h"
#include "formats/dump/line_parser.h"

namespace rkv {

// The lines of a dump, as rkv(1) describes them: a header, a line for each key in bytewise
// order, and an end with the number of keys and the hashes.

// The beginning of the first line of every dump.
constexpr std::string_view kDumpBeginning = "{\"rkv_dump\":";
// The longest line in bytes. Every byte of a key or value may be written as \u00NN.
constexpr std::size_t kDumpLineMax = 6 * (kLargeBounds.key_size + kLargeBounds.value_size) + 256;
// The most fields and elements in the JSON of one line.
constexpr std::size_t kDumpLineItemsMax = 256;

// Dumps of all versions are read. From 2 on a key may have a lease, and 3 has the large limits.
constexpr std::uint64_t kDumpVersionWithLeases = 2;
constexpr std::uint64_t kDumpVersion = 3;

// The lease of a key.
struct DumpLease {
  std::uint64_t id = 0;  // in the cluster that was dumped; 0: the key has none
  std::uint64_t ttl_ms = 0;
};

// The highest version of a key that a dump may have. JSON tools keep larger numbers inexactly.
constexpr std::uint64_t kDumpKeyVersionMax = std::uint64_t{1} << 53;

// The hashes in the end of a dump, all XXH3 with 128 bits. The first one is over every key and
// value, each as its length (8 bytes, big-endian) and its bytes, and over the id and the TTL of a
// lease. The second one is over the header. The third one is over the version of every key, as 8
// bytes; it stands apart, so that a reader that knows no versions can still check the rest.
class DumpHash {
 public:
  DumpHash();
  ~DumpHash();
  DumpHash(const DumpHash&) = delete;
  DumpHash& operator=(const DumpHash&) = delete;

  // `version`: of the key; 0 if the dump does not have it.
  void add(std::string_view key, std::string_view value, const DumpLease& lease = {},
           std::uint64_t version = 0);
  std::uint64_t keys() const { return keys_; }
  std::string bytes() const;  // 16, in the canonical order
  std::string hex() const;
  std::string versions_bytes() const;  // 16; empty if no key has a version

  // `fields`: as for dump_header(), or a header that was read. Their order does not matter.
  void set_header(const Json& fields);
  const std::string& header_hex() const { return header_hex_; }  // empty: no header was set
  // Whether that header has kDumpVersionWithLeases or a later version.
  bool has_leases() const { return has_leases_; }

 private:
  struct State;
  std::unique_ptr<State> state_;
  std::uint64_t keys_ = 0;
  std::string header_hex_;
  bool has_leases_ = false;
  bool has_versions_ = false;
};

// Each line ends with a newline. `fields` follow the version of the format, or replace it.
std::string dump_header(const Json& fields);
std::string dump_entry(std::string_view key, std::string_view value, const DumpLease& lease = {},
                       std::uint64_t version = 0);
std::string dump_end(const DumpHash& hash);

// The range that a dump is of: a prefix, or else its bounds. An empty bound is none.
struct DumpRange {
  std::optional<std::string> prefix;
  std::string from;
  std::string to;
};

// Reads a dump line by line and checks it as a whole. Empty lines are ignored.
class DumpReader {
 public:
  // `ignores_hash`: the dump may have been edited. Its header, its end, or both may be missing, and
  // the number of keys and the hashes in its end are not checked. `if_edited` is the advice behind
  // the failures that `ignores_hash` would avoid; it must outlive the reader.
  explicit DumpReader(bool ignores_hash = false,
                      std::string_view if_edited = "--ignore-hash loads a dump that was edited")
      : ignores_hash_(ignores_hash), if_edited_(if_edited) {}

  struct Entry {
    std::string key;
    std::string value;
    DumpLease lease = {};
    std::uint64_t version = 0;  // 0: the line has none
  };

  // Takes a line without its newline. Returns an entry, or nothing for the header and the end. If
  // the line is wrong, or if the end does not match the lines before it: kInvalid with "line N:
  // REASON". kOverLimit in the same form if the line is over a limit.
  Result<std::optional<Entry>> take(std::string_view line);
  // To be called at the end of the input: kInvalid if the dump has no end, because then it was cut
  // off.
  Status finish() const;

  const DumpHash& hash() const { return hash_; }
  bool has_header() const { return header_ != nullptr; }
  // The fields of the header, which must have been read.
  const Json& header() const;
  // The range that the header names; header and end must have been read. kInvalid if the range is
  // in doubt: its fields are wrong, or the end has no hash of the header and a field is unknown.
  Result<DumpRange> range() const;

 private:
  Result<std::optional<Entry>> take_json(const Json& json);
  Result<DumpLease> lease_of(const Json& json) const;
  Status take_header(const Json& json);
  Status take_end(const Json& json);
  Status failure(std::string_view what, StatusCode code = StatusCode::kInvalid) const;
  std::string with_advice(std::string_view what) const;

  const bool ignores_hash_;
  const std::string_view if_edited_;
  std::uint64_t line_ = 0;
  bool ended_ = false;
  bool is_header_checked_ = false;
  std::shared_ptr<const Json> header_;  // null until it is read
  DumpHash hash_;
  LineParser parser_{kDumpLineItemsMax};
};

// Reads the entries of a whole dump from a source of bytes, and holds one line at a time.
class DumpEntries {
 public:
  // Reads up to `size` bytes into the buffer, and returns their number; 0 only at the end.
  using Read = std::function<Result<std::size_t>(char* buffer, std::size_t size)>;

  // `if_edited`: as for DumpReader.
  DumpEntries(Read read, std::string_view if_edited)
      : read_(std::move(read)), reader_(false, if_edited) {}

  // Nothing at the end of a complete dump. Fails as the source or DumpReader does; a line that is
  // too long fails without waiting for its end. Must not be called after the end or a failure.
  Result<std::optional<DumpReader::Entry>> next();

  const DumpReader& reader() const { return reader_; }

 private:
  Result<std::optional<std::string_view>> next_line();

  const Read read_;
  DumpReader reader_;
  std::string buffer_;
  std::size_t taken_ = 0;  // this many first bytes of the buffer have been returned as lines
  bool has_ended_ = false;
};

}  // namespace rkv
