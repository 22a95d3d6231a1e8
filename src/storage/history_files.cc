#include "storage/history_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "base/failpoint.h"
#include "base/parse_number.h"
#include "base/thresholds.h"
#include "storage/state_folder.h"

namespace rkv::storage {
namespace {

constexpr std::string_view kHistoryEnding = ".hist1";  // the number is the version of the format
constexpr int kHistoryFilesMin = 16;                   // the history is dropped file by file

// A save is a block for each of its slices, and an empty block with its position.
struct BlockHead {
  Position last = 0;
  std::uint64_t size = 0;
  std::uint64_t checksum = 0;  // of the records
  std::uint64_t head_checksum = 0;

  std::uint64_t own_checksum(Position file) const {
    return XXH3_64bits_withSeed(this, offsetof(BlockHead, head_checksum), file);
  }
};

Status history_failure(std::string_view what, int error = errno) {
  return Status::internal(fmt::format("{}: {}", what, std::strerror(error)));
}

// Reads the blocks of one file in their order.
class BlockReader {
 public:
  BlockReader(const std::string& path, Position first)
      : descriptor_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)),
        first_(first),
        error_(descriptor_ < 0 ? errno : 0) {}
  ~BlockReader() {
    if (descriptor_ >= 0) close(descriptor_);
  }
  BlockReader(const BlockReader&) = delete;
  BlockReader& operator=(const BlockReader&) = delete;

  // The errno of the call that has failed; 0 if none has, though the file may be damaged.
  int error() const { return error_; }
  // Of the block whose head was read last.
  std::uint64_t end() const { return end_; }
  // Nothing if the next head is missing or damaged.
  std::optional<BlockHead> next_head() {
    BlockHead head;
    if (!read_at(end_, &head, sizeof head) || head.head_checksum != head.own_checksum(first_)) {
      return std::nullopt;
    }
    end_ += sizeof head + head.size;
    return head;
  }
  bool read_records(const BlockHead& head, std::string& records) {
    records.resize(head.size);
    return read_at(end_ - head.size, records.data(), records.size()) &&
           XXH3_64bits(records.data(), records.size()) == head.checksum;
  }

 private:
  bool read_at(std::uint64_t offset, void* to, std::size_t size) {
    if (error_ == 0 && RKV_FAILPOINT_FAILS(history_before_read)) error_ = EIO;
    if (error_ != 0) return false;
    const ssize_t count = pread(descriptor_, to, size, static_cast<off_t>(offset));
    if (count < 0) error_ = errno;
    return count == static_cast<ssize_t>(size);
  }

  const int descriptor_;
  const Position first_;
  int error_;
  std::uint64_t end_ = 0;
};

Status write_block(int descriptor, Position file, Position last, std::string_view records) {
  BlockHead head{last, records.size(), XXH3_64bits(records.data(), records.size())};
  head.head_checksum = head.own_checksum(file);
  const std::array<iovec, 2> parts = {
      {{&head, sizeof head}, {const_cast<char*>(records.data()), records.size()}}};
  errno = ENOSPC;  // of a short write
  const ssize_t written = writev(descriptor, parts.data(), static_cast<int>(parts.size()));
  const bool is_whole = written == static_cast<ssize_t>(sizeof head + records.size());
  return is_whole ? Status() : history_failure("cannot write");
}

// Returns the bytes that it has added to the file.
Result<std::uint64_t> write_save(int descriptor, Position file, Position position,
                                 const kv::RecordSlices& records) {
  std::uint64_t size = 0;
  std::uint64_t synced = 0;
  for (const kv::RecordSlice& slice : records) {
    const Status status = write_block(descriptor, file, slice.last, slice.bytes);
    if (!status.ok()) return status;
    size += sizeof(BlockHead) + slice.bytes.size();
    if (size - synced < thresholds().history_sync_bytes) continue;
    if (fdatasync(descriptor) != 0) return history_failure("cannot sync");
    synced = size;
  }
  const Status status = write_block(descriptor, file, position, {});
  if (!status.ok()) return status;
  if (fdatasync(descriptor) != 0) return history_failure("cannot sync");
  return size + sizeof(BlockHead);
}

}  // namespace

std::string HistoryFiles::path_of(Position first) const {
  return fmt::format("{}/{:020}{}", folder_, first, kHistoryEnding);
}

std::string HistoryFiles::parent() const { return std::filesystem::path(folder_).parent_path(); }

// ---- The start ----

void HistoryFiles::open(Position position, bool is_wanted) {
  std::error_code error;
  const auto disk = std::filesystem::space(parent(), error);
  bytes_max_ = is_wanted ? std::min<std::uint64_t>(options_.bytes_max, disk.capacity / 10) : 0;
  list_files();
  while (!files_.empty() && files_.back().first > position) {
    unlink(path_of(files_.back().first).c_str());
    files_.pop_back();
  }
  if (bytes_max_ == 0) drop_through(UINT64_MAX);
  const Status cut = files_.empty() ? Status() : cut_last_file(position);
  if (!cut.ok()) lose(UINT64_MAX, cut);
  const std::lock_guard lock(mutex_);
  end_ = position;
  is_open_ = bytes_max_ != 0;
}

void HistoryFiles::list_files() {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder_, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::filesystem::path& path = entry->path();
    const std::optional<Position> first = parse_number<Position>(path.stem().string());
    struct stat facts = {};
    if (first && path == path_of(*first) && stat(path.c_str(), &facts) == 0) {
      files_.push_back(
          {*first, static_cast<std::uint64_t>(facts.st_size), Clock::from_time_t(facts.st_mtime)});
    }
  }
  std::ranges::sort(files_, {}, &File::first);
}

// Fails if no save of the file ends at this position.
Status HistoryFiles::cut_last_file(Position position) {
  File& file = files_.back();
  const std::string path = path_of(file.first);
  BlockReader reader(path, file.first);
  for (auto head = reader.next_head(); head && head->last <= position; head = reader.next_head()) {
    if (head->size != 0 || head->last != position) continue;
    const bool is_longer = std::exchange(file.size, reader.end()) > reader.end();
    if (!is_longer) return {};
    const bool is_cut = truncate(path.c_str(), static_cast<off_t>(file.size)) == 0;
    return is_cut ? sync_file(path) : history_failure("cannot cut " + path);
  }
  if (reader.error() != 0) return history_failure("cannot read " + path, reader.error());
  return Status::internal(
      fmt::format("{} does not reach revision {}: it is damaged, or an older release has run here",
                  path, position));
}

// ---- Writing ----

Status HistoryFiles::begin_file(Position first) {
  close_last();
  Status status = make_folder(folder_);
  if (status.ok() && bytes() == 0) status = sync_folder(parent());
  if (!status.ok()) return status;
  last_descriptor_ = ::open(path_of(first).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (last_descriptor_ < 0) return history_failure("cannot create a file");
  last_first_ = first;
  last_begun_ = Clock::now();
  {
    const std::lock_guard lock(mutex_);
    files_.push_back({first, 0, last_begun_});
  }
  return sync_folder(folder_);
}

void HistoryFiles::close_last() {
  if (last_descriptor_ >= 0) close(std::exchange(last_descriptor_, -1));
}

void HistoryFiles::append(Position after, Position position, const kv::RecordSlices& records,
                          std::uint64_t free_wanted) {
  if (first() == 0) return;
  if (room_on_disk_of(parent()) < free_wanted) {
    close_last();
    drop_through(UINT64_MAX);
    const std::lock_guard lock(mutex_);
    end_ = position;
    return;
  }
  const std::optional<File> last = file_with(UINT64_MAX, false);
  const bool goes_on =
      last_descriptor_ >= 0 && last && last->first == last_first_ &&
      last->size < std::min(thresholds().history_file_bytes, bytes_max_ / kHistoryFilesMin) &&
      Clock::now() - last_begun_ < options_.age_max / kHistoryFilesMin;
  Status status = goes_on ? Status() : begin_file(after + 1);
  if (RKV_FAILPOINT_FAILS(history_before_write)) status = Status::internal("failpoint");
  const Result<std::uint64_t> size =
      status.ok() ? write_save(last_descriptor_, last_first_, position, records) : status;
  RKV_FAILPOINT(history_after_write);
  if (!size.ok()) {
    close_last();
    lose(UINT64_MAX, size.status());
  }
  const std::lock_guard lock(mutex_);
  end_ = position;
  if (files_.empty()) return;
  files_.back().size += size.value();
  files_.back().written = Clock::now();
}

void HistoryFiles::trim(Position compacted, std::uint64_t free_wanted) {
  if (first() == 0) return;
  while (const std::optional<File> oldest = file_with(0, true)) {
    const std::optional<File> next = file_with(oldest->first, true);
    const bool is_kept = bytes() <= bytes_max_ && !(next && next->first <= compacted) &&
                         Clock::now() - oldest->written < options_.age_max &&
                         room_on_disk_of(parent()) >= free_wanted;
    if (is_kept) return;
    if (!next) close_last();  // an open file would keep its room
    drop_through(oldest->first);
  }
}

// The oldest file goes first. A crash that brings one back leaves a gap, which read() finds.
void HistoryFiles::drop_through(Position first) {
  std::vector<Position> dropped;
  {
    const std::lock_guard lock(mutex_);
    for (; !files_.empty() && files_.front().first <= first; files_.pop_front()) {
      dropped.push_back(files_.front().first);
    }
  }
  for (const Position each : dropped) unlink(path_of(each).c_str());
}

void HistoryFiles::lose(Position first, const Status& why) {
  drop_through(first);
  if (!options_.warn) return;
  options_.warn(fmt::format("the history in {} loses its older part: {}", folder_, why.reason()));
}

// ---- Reading ----

// The file stays, because the error may pass. Further errors in the same file are not logged.
void HistoryFiles::note_read_error(Position first, int error) {
  if (unreadable_.exchange(first) == first || !options_.warn) return;
  options_.warn(history_failure("cannot read the history in " + path_of(first), error).reason());
}

Position HistoryFiles::first() const {
  const std::lock_guard lock(mutex_);
  return !is_open_ ? 0 : files_.empty() ? end_ + 1 : files_.front().first;
}

std::uint64_t HistoryFiles::bytes() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t sum = 0;
  for (const File& file : files_) sum += file.size;
  return sum;
}

// The last file that begins at or below a position, or the first one that begins after it.
std::optional<HistoryFiles::File> HistoryFiles::file_with(Position position, bool is_after) const {
  const std::lock_guard lock(mutex_);
  const auto after = std::ranges::upper_bound(files_, position, {}, &File::first);
  if (after == (is_after ? files_.end() : files_.begin())) return std::nullopt;
  return is_after ? *after : *std::prev(after);
}

bool HistoryFiles::read(Position from, FunctionRef<bool(std::string_view records)> visit) {
  Position end = 0;
  {
    const std::lock_guard lock(mutex_);
    end = end_;
  }
  std::string records;
  while (from <= end) {
    const std::optional<File> file = file_with(from, false);
    if (!file) return false;
    BlockReader reader(path_of(file->first), file->first);
    if (reader.error() == ENOENT && first() > from) return false;
    Position reached = 0;
    while (reader.end() < file->size) {
      const std::optional<BlockHead> head = reader.next_head();
      const bool is_wanted = head && head->last >= from && head->size != 0;
      if (!head || (is_wanted && !reader.read_records(*head, records))) break;
      if (is_wanted && !visit(records)) return true;
      if (reader.end() == file->size && head->size == 0) reached = head->last;
    }
    if (reader.error() != 0 && reader.error() != ENOENT) {
      note_read_error(file->first, reader.error());
      return false;
    }
    if (reached < from) {
      lose(file->first, Status::internal(path_of(file->first) + " is damaged"));
      return false;
    }
    from = reached + 1;
  }
  return true;
}

}  // namespace rkv::storage
