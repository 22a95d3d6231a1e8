#include "store/files/frames.h"

#include <fmt/format.h>
#include <snappy.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/parse_number.h"

namespace rkv::storage {
namespace {

struct FrameHead {
  std::uint32_t size = 0;
  std::uint32_t inverted_size = 0;  // so that a damaged size causes no long read
  std::uint64_t checksum = 0;
};
static_assert(sizeof(FrameHead) == kFrameHeadSize);

std::uint64_t frame_checksum(std::string_view stored, const FramePlace& place) {
  const std::array<std::uint64_t, 2> seed = {place.file, place.offset};
  return XXH3_64bits_withSeed(stored.data(), stored.size(), XXH3_64bits(seed.data(), sizeof seed));
}

}  // namespace

std::string numbered_name(Position first, std::string_view ending) {
  return fmt::format("{:020}{}", first, ending);
}

std::vector<NumberedFile> keep_files_through(Position last, env::Folder& folder,
                                             std::string_view ending) {
  std::vector<NumberedFile> files;
  for (const auto& [name, size, modified_s] : folder.list()) {
    const std::optional<Position> first = parse_number<Position>(name.substr(0, name.find('.')));
    if (!first || name != numbered_name(*first, ending)) continue;
    *first > last ? folder.remove(name) : files.push_back({*first, size, modified_s});
  }
  std::ranges::sort(files, {}, &NumberedFile::first);
  return files;
}

void append_frame(std::string_view content, const FramePlace& start, std::string& bytes) {
  RKV_CHECK(content.size() <= kFrameContentMax, "the writers of frames limit their content");
  const std::size_t at = bytes.size();
  bytes.resize(at + kFrameHeadSize + snappy::MaxCompressedLength(content.size()));
  char* const stored = &bytes[at + kFrameHeadSize];
  std::size_t size = 0;
  snappy::RawCompress(content.data(), content.size(), stored, &size);
  const FrameHead head{static_cast<std::uint32_t>(size), ~static_cast<std::uint32_t>(size),
                       frame_checksum({stored, size}, {start.file, start.offset + at})};
  std::memcpy(&bytes[at], &head, sizeof head);
  bytes.resize(at + kFrameHeadSize + size);
}

Status damage_in(const env::Folder& folder, const std::string& name) {
  return Status::internal(fmt::format("{}/{} is damaged", folder.path(), name));
}

Result<Frame> read_frame(const env::Folder& folder, const std::string& name,
                         const FramePlace& place) {
  const Result<std::string> head_bytes = folder.read(name, place.offset, kFrameHeadSize);
  if (!head_bytes.ok()) return head_bytes.status();
  FrameHead head;
  std::memcpy(&head, head_bytes.value().data(), head_bytes.value().size());
  if (head.size != ~head.inverted_size ||
      head.size > snappy::MaxCompressedLength(kFrameContentMax)) {
    return damage_in(folder, name);
  }
  const Result<std::string> read = folder.read(name, place.offset + kFrameHeadSize, head.size);
  if (!read.ok()) return read.status();
  const std::string& stored = read.value();
  Frame frame{{}, place.offset + kFrameHeadSize + head.size};
  const bool is_whole = frame_checksum(stored, place) == head.checksum &&
                        snappy::Uncompress(stored.data(), stored.size(), &frame.content);
  if (!is_whole) return damage_in(folder, name);
  return frame;
}

}  // namespace rkv::storage
