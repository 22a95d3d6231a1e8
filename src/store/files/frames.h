#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/folder.h"
#include "base/ids.h"
#include "base/status.h"

namespace rkv::storage {

// The names of the files of the history and the counts, and their frames, which are compressed
// bytes with a checksum. FORMAT.txt describes both.

// A file that is named after its first position.
struct NumberedFile {
  Position first = 0;
  std::uint64_t size = 0;
  std::uint64_t modified_s = 0;
};
std::string numbered_name(Position first, std::string_view ending);
// Removes the files that begin above `last`, and returns the others in their order.
std::vector<NumberedFile> keep_files_through(Position last, env::Folder& folder,
                                             std::string_view ending);

// Where a frame lies. Its checksum covers that too.
struct FramePlace {
  Position file = 0;
  std::uint64_t offset = 0;
  auto operator<=>(const FramePlace&) const = default;
};

constexpr std::size_t kFrameHeadSize = 16;
constexpr std::size_t kFrameContentMax = std::size_t{64} << 20;  // bytes

// Appends a frame to `bytes`. `start`: where `bytes` begin.
void append_frame(std::string_view content, const FramePlace& start, std::string& bytes);

struct Frame {
  std::string content;
  std::uint64_t end = 0;  // the offset behind it
};
// Fails with kInternal if the frame is damaged or missing, and else as the folder does.
Result<Frame> read_frame(const env::Folder& folder, const std::string& name,
                         const FramePlace& place);
// That failure.
Status damage_in(const env::Folder& folder, const std::string& name);

}  // namespace rkv::storage
