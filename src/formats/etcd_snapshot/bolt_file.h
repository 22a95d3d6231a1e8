#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "formats/etcd_snapshot/format.h"

namespace rkv::snapshot {

// The bytes of a file. `read` fills `to`, whose range is within `size`.
struct Source {
  std::uint64_t size = 0;
  std::function<Status(std::uint64_t offset, std::string& to)> read;

  // kInvalid unless the path names a regular file that no running etcd has locked.
  static Result<Source> of_file(const std::string& path);
  // The same for an open file. The result has a descriptor of its own.
  static Result<Source> of_descriptor(int open_file);
  // `bytes` must outlive the result.
  static Source of_bytes(std::string_view bytes);
};

// Reads the buckets of a file of bbolt. Any bytes may come: damage is kInvalid, with the page.
class BoltFile {
 public:
  static constexpr std::size_t kLeafSizeMax = std::size_t{128} << 20;
  static constexpr std::size_t kBranchSizeMax = std::size_t{1} << 20;
  static constexpr std::size_t kDepthMax = 32;

  // Reads the whole file once, for its digest.
  static Result<BoltFile> open(Source source);

  // The SHA-256 of the file without a digest at its end, and whether it has one there.
  const std::string& digest() const { return digest_; }
  bool has_digest() const { return source_.size % kSectorSize != 0; }
  // If so, the file may show the state before its last transaction.
  bool has_torn_meta() const { return good_metas_ < 2; }
  bool has_bucket(std::string_view name) const { return buckets_.contains(name); }

  // Visits the elements of a bucket in their order, up to the first failure.
  using Visitor = absl::FunctionRef<Status(std::string_view key, std::string_view value)>;
  Status visit(std::string_view bucket, Visitor visitor) const;

 private:
  static constexpr std::size_t kSectorSize = 512;
  struct Walk {
    Visitor visitor;
    std::vector<bool> is_seen;  // by page
  };

  explicit BoltFile(Source source) : source_(std::move(source)) {}
  Status check_digest();
  Status take_meta(std::uint64_t offset);
  Status read_meta();
  Status visit_page(std::uint64_t number, std::size_t depth, Walk& walk) const;
  Status visit_node(std::string_view node, std::uint64_t number, std::size_t depth,
                    Walk& walk) const;

  Source source_;
  std::string digest_;
  Meta meta_;
  int good_metas_ = 0;
  std::map<std::string, std::string, std::less<>> buckets_;  // those that are read, by name
};

}  // namespace rkv::snapshot
