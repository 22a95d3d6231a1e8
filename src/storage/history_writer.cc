#include "storage/history_writer.h"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/failpoint.h"
#include "base/thresholds.h"
#include "kv/saved_history.h"
#include "storage/history_format.h"

namespace rkv::storage {

HistoryWriter::HistoryWriter(env::Folder& folder, Position first)
    : folder_(folder), end_{first, 0}, unwritten_(kHistoryMark) {}

std::string_view HistoryWriter::Pending::value(Side side) const {
  const kv::EntryInRange entry = record.side(side).value_or(kv::EntryInRange());
  return entry.missing_bytes == 0 ? entry.value : old_value;
}

Status HistoryWriter::append(const HistorySave& save, MakeRoom make_room) {
  Status status;
  const auto take = [&](const kv::Record& record) {
    if (pending_key_bytes_ >= thresholds().history_block_key_bytes ||
        pending_value_bytes_ >= thresholds().history_block_bytes) {
      end_block(nullptr);
      if (unwritten_.size() >= thresholds().history_sync_bytes) status = flush(make_room);
    }
    if (status.ok()) status = add(record, save);
    return status.ok();
  };
  for (const kv::RecordSlice& slice : save.records) {
    if (!kv::visit_records(slice.bytes, take)) return status;
  }
  end_block(&save);
  status = flush(make_room);
  unwritten_.shrink_to_fit();
  return status;
}

Status HistoryWriter::add(const kv::Record& record, const HistorySave& save) {
  constexpr std::size_t kNumbersSize = 108;  // of a record whose values lie apart
  Pending& added = pending_.emplace_back(Pending{record});
  if (const auto before = record.before(); before && before->missing_bytes != 0) {
    Result<std::optional<kv::Entry>> read = save.read_entry(record.key());
    if (!read.ok()) return read.status();
    std::optional<kv::Entry>& entry = read.value();
    if (!entry || entry->modified != before->modified) {
      return Status::internal("the state lacks the replaced value of " + printable(record.key()));
    }
    added.old_value = std::move(entry->value);
  }
  pending_key_bytes_ += kNumbersSize + record.key().size();
  pending_value_bytes_ += added.value(Side::kNew).size() + added.value(Side::kOld).size();
  return {};
}

// The two values of a record are neighbours, since they often have much in common.
void HistoryWriter::add_short_values() {
  std::string values;
  for (Pending& each : pending_) {
    for (const Side side : {Side::kOld, Side::kNew}) {
      const std::string_view value = each.value(side);
      if (value.size() >= kv::SavedHistory::kLongValue) continue;
      each.place(side) = {next_offset(), static_cast<std::uint32_t>(values.size())};
      values += value;
    }
    if (values.size() < thresholds().history_frame_bytes) continue;
    append_frame(values, end_, unwritten_);
    values.clear();
  }
  if (!values.empty()) append_frame(values, end_, unwritten_);
}

void HistoryWriter::add_long_values() {
  for (Pending& each : pending_) {
    for (const Side side : {Side::kOld, Side::kNew}) {
      const std::optional<kv::EntryInRange> entry = each.record.side(side);
      if (!entry || entry->value_size() < kv::SavedHistory::kLongValue) continue;
      known_.resize(thresholds().history_places);
      const std::uint64_t hash = XXH3_64bits(entry->key.data(), entry->key.size());
      Known& known = known_[hash % known_.size()];
      if (side == Side::kNew || known.key_hash != hash || known.modified != entry->modified) {
        known = {hash, entry->modified, next_offset()};
        append_frame(each.value(side), end_, unwritten_);
      }
      each.place(side) = {known.frame, 0};
    }
  }
}

// `ended`: the save that this block ends; else null.
void HistoryWriter::end_block(const HistorySave* ended) {
  const std::size_t start = unwritten_.size();
  unwritten_.append(sizeof(BlockHead), '\0');
  add_short_values();
  add_long_values();
  std::string records;
  std::vector<std::string_view> keys;
  for (const Pending& each : pending_) {
    each.record.append_apart(each.of_new, each.of_old, records);
    keys.push_back(each.record.key());
  }
  BlockIndex index{ended != nullptr, {}, ended != nullptr ? ended->times : kv::TimeSpans()};
  index.times.resize(std::min(index.times.size(), BlockIndex::kTimesMax));
  index.cover(std::move(keys));
  BlockHead head{ended != nullptr ? ended->position : pending_.back().record.position()};
  head.content = next_offset();
  append_frame(xdr::encode(index), end_, unwritten_);
  append_frame(records, end_, unwritten_);
  head.size = unwritten_.size() - start - sizeof head;
  unwritten_.replace(start, sizeof head, head.encode(first()));
  ++blocks_;
  pending_.clear();
  pending_key_bytes_ = pending_value_bytes_ = 0;
}

Status HistoryWriter::flush(MakeRoom make_room) {
  Status status = make_room(next_offset());
  if (RKV_FAILPOINT_FAILS(history_before_write)) status = Status::internal("failpoint");
  if (status.ok())
    status = folder_.write(numbered_name(first(), kHistoryEnding), size(), unwritten_);
  end_.offset = next_offset();
  unwritten_.clear();
  return status;
}

}  // namespace rkv::storage
