#include "store/files/history_reader.h"

#include <xxhash.h>

#include <optional>
#include <utility>

#include "base/failpoint.h"

namespace rkv::storage {
namespace {

// The records of a block of format 1, with places that refer to that block.
std::string with_values_apart(std::string_view records, std::uint64_t offset) {
  std::string apart;
  const auto place_of = [&](const std::optional<kv::EntryInRange>& entry) {
    if (!entry || entry->missing_bytes != 0) return std::optional<kv::ValuePlace>();
    const auto within = static_cast<std::uint32_t>(entry->value.data() - records.data());
    return std::optional(kv::ValuePlace{offset, within});
  };
  kv::visit_records(records, [&](const kv::Record& record) {
    record.append_apart(place_of(record.entry()).value_or(kv::ValuePlace()),
                        place_of(record.before()), apart);
    return true;
  });
  return apart;
}

}  // namespace

HistoryReader::HistoryReader(const env::Folder& folder, FrameCache& cache, const NumberedFile& file)
    : folder_(folder),
      cache_(cache),
      file_(file),
      name_(numbered_name(file.first, kHistoryEnding)) {
  if (RKV_FAILPOINT_FAILS(history_before_read)) status_ = Status::unavailable("failpoint");
  const FrameCache::Pointer mark = head_at(0);
  has_format_1_ = mark == nullptr || mark->content != kHistoryMark;
  end_ = has_format_1_ ? 0 : kHistoryMark.size();
}

bool HistoryReader::is_sound(bool condition) {
  if (!condition && status_.ok()) status_ = damage_in(folder_, name_);
  return condition && status_.ok();
}

// ---- Bytes. A null pointer is a failure. ----

FrameCache::Pointer HistoryReader::cached(std::uint64_t offset,
                                          absl::FunctionRef<Result<Frame>()> read) {
  if (!status_.ok()) return nullptr;
  Result<FrameCache::Pointer> frame = cache_.get({file_.first, offset}, read);
  if (frame.ok()) return std::move(frame).value();
  status_ = frame.status();
  return nullptr;
}

Result<Frame> HistoryReader::read_plain(std::uint64_t offset, std::size_t size) const {
  Result<std::string> bytes = folder_.read(name_, offset, size);
  if (!bytes.ok()) return bytes.status();
  return Frame{std::move(bytes).value(), offset + size};
}

FrameCache::Pointer HistoryReader::head_at(std::uint64_t offset) {
  return cached(offset, [&] { return read_plain(offset, sizeof(BlockHead)); });
}

FrameCache::Pointer HistoryReader::frame_at(std::uint64_t offset) {
  if (has_format_1_) return old_records_at(offset);
  return cached(offset, [&] { return read_frame(folder_, name_, {file_.first, offset}); });
}

FrameCache::Pointer HistoryReader::old_records_at(std::uint64_t offset) {
  const FrameCache::Pointer bytes = head_at(offset - sizeof(BlockHead));
  if (bytes == nullptr) return nullptr;
  return cached(offset, [&]() -> Result<Frame> {
    const std::optional<BlockHead> head = BlockHead::decode(bytes->content, file_.first);
    if (!head) return damage_in(folder_, name_);
    Result<Frame> frame = read_plain(offset, head->size);
    if (!frame.ok()) return frame;
    const std::string& records = frame.value().content;
    if (XXH3_64bits(records.data(), records.size()) == head->content) return frame;
    return damage_in(folder_, name_);
  });
}

// ---- Blocks ----

bool HistoryReader::next_block(Position position) {
  while (end_ < file_.size) {
    const FrameCache::Pointer bytes = head_at(end_);
    if (bytes == nullptr) return false;
    const std::optional<BlockHead> head = BlockHead::decode(bytes->content, file_.first);
    if (!head) return is_sound(false);
    head_ = *head;
    end_ += sizeof head_ + head_.size;
    if (head_.last >= position) return is_sound(end_ <= file_.size) && read_index();
  }
  return false;
}

// A block of format 1 may hold any key. The time of its file is the upper bound of its revisions.
bool HistoryReader::read_index() {
  index_ = {};
  if (has_format_1_) {
    records_at_ = end_ - head_.size;
    index_.ends_save = head_.size == 0;
    if (!index_.ends_save) index_.ranges.emplace_back();
    index_.times = {{file_.first, head_.last, 0, file_.modified_s}};
    return true;
  }
  const FrameCache::Pointer frame = frame_at(head_.content);
  if (frame == nullptr) return false;
  records_at_ = frame->end;
  return is_sound(xdr::decode(frame->content, index_).ok());
}

bool HistoryReader::visit_records(kv::SavedHistory::Visitor visit) {
  if (index_.ranges.empty()) return true;
  const FrameCache::Pointer frame = frame_at(records_at_);
  if (frame == nullptr) return false;
  if (!has_format_1_) return kv::visit_records(frame->content, visit);
  return kv::visit_records(with_values_apart(frame->content, records_at_), visit);
}

// Long values pass the cache by. They would push out the keys, which more readers need.
bool HistoryReader::read_value(const kv::ValuePlace& place, std::size_t size, std::string& value) {
  if (!has_format_1_ && size >= kv::SavedHistory::kLongValue) {
    Result<Frame> alone = read_frame(folder_, name_, {file_.first, place.frame});
    if (alone.ok()) value = std::move(alone.value().content);
    if (!alone.ok()) status_ = alone.status();
    return is_sound(value.size() == size);
  }
  const FrameCache::Pointer frame = frame_at(place.frame);
  if (frame == nullptr || !is_sound(place.offset + size <= frame->content.size())) return false;
  value.assign(frame->content, place.offset, size);
  return true;
}

}  // namespace rkv::storage
