#include "store/files/count_files.h"

#include <string>
#include <string_view>
#include <utility>

#include "base/thresholds.h"
#include "base/xdr.h"

namespace rkv::storage {
namespace {

constexpr std::string_view kCountsEnding = ".counts";

struct CountFrame {
  ClusterId cluster;
  Position position = 0;
  kv::CountChanges changes;
  static void fields(auto& io, auto& it) {
    io(it.cluster, it.position, xdr::list(it.changes, kFrameContentMax), xdr::Extension());
  }
};

void change_tallies(const kv::CountChanges& changes, kv::StretchTallies& tallies) {
  for (const auto& [first, tally] : changes) {
    if (tally) {
      tallies[first] = *tally;
    } else {
      tallies.erase(first);
    }
  }
}

}  // namespace

kv::StretchTallies CountFiles::open(const ClusterId& cluster, Position position) {
  cluster_ = cluster;
  has_other_files_ = true;
  for (const NumberedFile& file : keep_files_through(position, folder_, kCountsEnding)) {
    if (std::optional<kv::StretchTallies> tallies = read(file.first, position)) {
      end_ = {file.first, 0};
      return std::move(*tallies);
    }
  }
  return {};
}

std::optional<kv::StretchTallies> CountFiles::read(Position file, Position position) const {
  kv::StretchTallies tallies;
  for (FramePlace place{file, 0};;) {
    const Result<Frame> frame = read_frame(folder_, numbered_name(file, kCountsEnding), place);
    CountFrame counts;
    if (!frame.ok() || !xdr::decode(frame.value().content, counts).ok()) return std::nullopt;
    if (counts.cluster != cluster_ || counts.position > position) return std::nullopt;
    change_tallies(counts.changes, tallies);
    if (counts.position == position) return tallies;
    place.offset = frame.value().end;
  }
}

void CountFiles::append(Position position, const kv::CountChanges& changes) {
  change_tallies(changes, tallies_);
  if (!cluster_) return;
  if (std::exchange(has_other_files_, false)) remove_other_files();
  // The summary of the state has the count of a single stretch.
  if (tallies_.size() == 1) {
    has_other_files_ = std::exchange(end_, {}).file != 0;
    return;
  }
  CountFrame counts{*cluster_, position, changes};
  if (end_.offset == 0 || end_.offset > size_max_ || changes.size() > 2 * tallies_.size()) {
    end_ = {position, 0};
    has_other_files_ = true;
    counts.changes.clear();
    for (const auto& [first, tally] : tallies_) counts.changes.push_back({first, tally});
  }
  std::string bytes;
  const std::string content = xdr::encode(counts);
  if (content.size() <= kFrameContentMax) append_frame(content, end_, bytes);
  if (end_.offset == 0) size_max_ = 2 * bytes.size() + thresholds().count_file_bytes;
  const bool is_written =
      !bytes.empty() &&
      folder_.write(numbered_name(end_.file, kCountsEnding), end_.offset, bytes).ok();
  end_.offset = is_written ? end_.offset + bytes.size() : 0;
}

void CountFiles::remove_other_files() {
  for (const env::Folder::File& file : folder_.list()) {
    if (file.name.ends_with(kCountsEnding) &&
        file.name != numbered_name(end_.file, kCountsEnding)) {
      folder_.remove(file.name);
    }
  }
}

}  // namespace rkv::storage
