#include "formats/etcd_snapshot/bolt_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

namespace rkv::snapshot {
namespace {

constexpr std::size_t kBoltPageSizeMax = 65'536;
constexpr std::array<std::string_view, 8> kReadBuckets = {
    "members", "key", "lease", "meta", "alarm", "auth", "authUsers", "authRoles"};

// `bytes` must be long enough.
template <typename Struct>
Struct struct_at(std::string_view bytes, std::size_t offset) {
  Struct result;
  std::memcpy(&result, bytes.data() + offset, sizeof result);
  return result;
}

Status bad_page(std::uint64_t number, std::string_view what) {
  return Status::invalid(fmt::format("it is damaged: page {} {}", number, what));
}

Status read_whole(int descriptor, std::uint64_t offset, std::string& to) {
  for (std::size_t done = 0; done < to.size();) {
    const ssize_t count =
        pread(descriptor, &to[done], to.size() - done, static_cast<off_t>(offset + done));
    if (count == 0) return Status::invalid("it has become shorter while it was read");
    if (count < 0 && errno != EINTR) return Status::unavailable(std::strerror(errno));
    done += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  }
  return {};
}

}  // namespace

Result<Source> Source::of_file(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
  if (descriptor < 0) return Status::invalid(std::strerror(errno));
  Result<Source> source = of_descriptor(descriptor);
  close(descriptor);
  return source;
}

Result<Source> Source::of_descriptor(int open_file) {
  const int descriptor = fcntl(open_file, F_DUPFD_CLOEXEC, 0);
  if (descriptor < 0) return Status::unavailable(std::strerror(errno));
  const std::shared_ptr<void> closer(nullptr, [descriptor](void*) { close(descriptor); });
  struct stat facts = {};
  if (fstat(descriptor, &facts) != 0 || !S_ISREG(facts.st_mode)) {
    return Status::invalid("a snapshot of etcd must be a regular file");
  }
  if (flock(descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return Status::invalid("a running etcd has it open: stop etcd, or use 'etcdctl snapshot save'");
  }
  return Source{static_cast<std::uint64_t>(facts.st_size),
                [descriptor, closer](std::uint64_t offset, std::string& to) {
                  return read_whole(descriptor, offset, to);
                }};
}

Source Source::of_bytes(std::string_view bytes) {
  return {bytes.size(), [bytes](std::uint64_t offset, std::string& to) {
            bytes.copy(to.data(), to.size(), offset);
            return Status();
          }};
}

Result<BoltFile> BoltFile::open(Source source) {
  BoltFile file(std::move(source));
  Status status = file.read_meta();
  if (status.ok()) status = file.check_digest();
  if (!status.ok()) return status;
  const auto keep = [&file](std::string_view name, std::string_view value) {
    if (std::ranges::contains(kReadBuckets, name)) file.buckets_.emplace(name, value);
    return Status();
  };
  Walk walk{keep, std::vector<bool>(file.meta_.pages)};
  status = file.visit_page(file.meta_.buckets.root, 0, walk);
  if (!status.ok()) return status;
  return file;
}

// Takes the meta page at this offset, if it is good and newer.
Status BoltFile::take_meta(std::uint64_t offset) {
  if (offset + kSectorSize > source_.size) return {};
  std::string bytes(sizeof(PageHead) + sizeof(Meta), '\0');
  if (Status status = source_.read(offset, bytes); !status.ok()) return status;
  const auto meta = struct_at<Meta>(bytes, sizeof(PageHead));
  const bool is_good = meta.magic == Meta().magic && meta.version == Meta().version &&
                       meta.checksum == meta.own_checksum() &&
                       std::has_single_bit(meta.page_size) && meta.page_size >= kSectorSize &&
                       meta.page_size <= kBoltPageSizeMax &&
                       (offset == 0 || meta.page_size == offset);
  if (is_good && (good_metas_++ == 0 || meta.transaction > meta_.transaction)) meta_ = meta;
  return {};
}

// A loss of power may tear one of a member's two meta pages. Without the first one, the second one
// is sought behind a page of each size.
Status BoltFile::read_meta() {
  const std::uint64_t rest = source_.size % kSectorSize;
  const auto cut = [this] {
    return Status::invalid(fmt::format("it is cut off, after {} bytes", source_.size));
  };
  if (source_.size < kSectorSize) return cut();
  Status status = take_meta(0);
  for (std::uint64_t size = kSectorSize; status.ok() && size <= kBoltPageSizeMax; size *= 2) {
    if (good_metas_ == 0 || size == meta_.page_size) status = take_meta(size);
  }
  if (!status.ok()) return status;
  if (good_metas_ == 0) return bad_page(0, "is no good meta page");
  if (meta_.pages > source_.size / meta_.page_size) return cut();
  if (rest == 0 || rest == kDigestSize) return {};
  if (source_.size < meta_.pages * meta_.page_size + kDigestSize) return cut();
  return Status::invalid(fmt::format(
      "it has all its pages, but no snapshot has {} bytes; has a program written text behind it?",
      source_.size));
}

Status BoltFile::check_digest() {
  constexpr std::uint64_t kReadAtOnce = std::uint64_t{1} << 20;
  const std::uint64_t size = source_.size - source_.size % kSectorSize;
  Sha256 hash;
  std::string bytes;
  for (std::uint64_t offset = 0; offset < size; offset += bytes.size()) {
    bytes.resize(std::min(kReadAtOnce, size - offset));
    if (Status status = source_.read(offset, bytes); !status.ok()) return status;
    hash.add(bytes);
  }
  digest_ = hash.finish();
  if (!has_digest()) return {};
  bytes.resize(kDigestSize);
  if (Status status = source_.read(size, bytes); !status.ok() || bytes == digest_) return status;
  return Status::invalid("it is damaged: the SHA-256 at its end is not that of its content");
}

Status BoltFile::visit(std::string_view bucket, Visitor visitor) const {
  const auto found = buckets_.find(bucket);
  if (found == buckets_.end() || found->second.size() < sizeof(BucketHead)) {
    return Status::invalid(fmt::format("it is not of etcd 3: it has no bucket \"{}\"", bucket));
  }
  const std::string_view value = found->second;
  const std::uint64_t root = struct_at<BucketHead>(value, 0).root;
  Walk walk{visitor, std::vector<bool>(meta_.pages)};
  if (root != 0) return visit_page(root, 0, walk);
  return visit_node(value.substr(sizeof(BucketHead)), meta_.buckets.root, 0, walk);
}

Status BoltFile::visit_page(std::uint64_t number, std::size_t depth, Walk& walk) const {
  if (number < 2 || number >= meta_.pages) return bad_page(number, "is outside the file");
  if (depth > kDepthMax) return bad_page(number, "is too deep in its tree");
  std::string node(meta_.page_size, '\0');
  if (Status status = source_.read(number * meta_.page_size, node); !status.ok()) return status;
  const auto head = struct_at<PageHead>(node, 0);
  const std::uint64_t pages = std::uint64_t{head.overflow} + 1;
  const std::size_t size_max = head.kind == PageHead::kLeaf ? kLeafSizeMax : kBranchSizeMax;
  if (head.number != number) return bad_page(number, "has the number of another one");
  if (pages > meta_.pages - number || pages * meta_.page_size > size_max) {
    return bad_page(number, "is too long");
  }
  for (std::uint64_t each = number; each < number + pages; ++each) {
    if (walk.is_seen[each]) return bad_page(each, "is used twice");
    walk.is_seen[each] = true;
  }
  node.resize(pages * meta_.page_size);
  const Status status = pages == 1 ? Status() : source_.read(number * meta_.page_size, node);
  return status.ok() ? visit_node(node, number, depth, walk) : status;
}

Status BoltFile::visit_node(std::string_view node, std::uint64_t number, std::size_t depth,
                            Walk& walk) const {
  const PageHead head = node.size() < sizeof head ? PageHead() : struct_at<PageHead>(node, 0);
  const std::size_t elements_end = sizeof head + head.count * kElementSize;
  if ((head.kind != PageHead::kBranch && head.kind != PageHead::kLeaf) ||
      elements_end > node.size()) {
    return bad_page(number, "is no page of a tree");
  }
  std::size_t used = elements_end;
  Status status;
  for (std::size_t at = sizeof head; at < elements_end && status.ok(); at += kElementSize) {
    if (head.kind == PageHead::kBranch) {
      status = visit_page(struct_at<BranchElement>(node, at).child, depth + 1, walk);
      continue;
    }
    const auto element = struct_at<LeafElement>(node, at);
    const std::size_t key = at + element.offset;
    const std::size_t value = key + element.key_size;
    if (key < used) return bad_page(number, "has elements that overlap");
    used = value + element.value_size;
    if (used > node.size()) return bad_page(number, "has an element beyond its end");
    status =
        walk.visitor(node.substr(key, element.key_size), node.substr(value, element.value_size));
  }
  return status;
}

}  // namespace rkv::snapshot
