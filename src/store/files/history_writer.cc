#include "store/files/history_writer.h"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/failpoint.h"
#include "base/thresholds.h"
#include "store/files/history_format.h"
#include "store/history/saved_history.h"

namespace rkv::storage {

HistoryWriter::HistoryWriter(env::Folder& folder, Position first, std::uint64_t before_s,
                             std::string_view ending)
    : folder_(folder),
      name_(numbered_name(first, ending)),
      times_{{0, first - 1, 0, before_s}},
      end_{first, 0},
      unwritten_(kHistoryMark) {}

std::string_view HistoryWriter::Pending::value(Side side) const {
  const kv::EntryInRange entry = record.side(side).value_or(kv::EntryInRange());
  if (entry.missing_bytes == 0) return entry.value;
  return side == Side::kNew ? new_value : old_value;
}

Status HistoryWriter::append(const HistorySave& save, MakeRoom make_room) {
  Status status;
  const auto take = [&](const kv::Record& record) {
    status = add_saved(record, save, make_room);
    return status.ok();
  };
  for (const kv::RecordSlice& slice : save.records) {
    if (!kv::visit_records(slice.bytes, take)) return status;
  }
  end_save(save.position, save.times);
  status = flush(make_room);
  unwritten_.shrink_to_fit();
  return status;
}

Status HistoryWriter::copy(HistoryReader& other, MakeRoom make_room) {
  Status status;
  const auto take = [&](const kv::Record& record) {
    if (record.position() >= first()) status = add_copy(record, other, make_room);
    return status.ok();
  };
  while (status.ok() && other.next_block(first()) && other.visit_records(take)) {
    if (other.index().ends_save) end_save(other.last(), other.index().times);
    status = flush_if_due(make_room);
  }
  if (status.ok()) status = other.status();
  return status.ok() ? flush(make_room) : status;
}

Status HistoryWriter::add_saved(const kv::Record& record, const HistorySave& save,
                                MakeRoom make_room) {
  Pending added{record};
  if (const auto before = record.before(); before && before->missing_bytes != 0) {
    Result<std::optional<kv::Entry>> read = save.read_entry(record.key());
    if (!read.ok()) return read.status();
    std::optional<kv::Entry>& entry = read.value();
    if (!entry || entry->modified != before->modified) {
      return Status::internal("the state lacks the replaced value of " + printable(record.key()));
    }
    added.old_value = std::move(entry->value);
  }
  return add(std::move(added), make_room);
}

Status HistoryWriter::add_copy(const kv::Record& record, HistoryReader& other, MakeRoom make_room) {
  const auto read = [&](Side side, std::string& value) {
    const std::size_t size = record.side(side).value_or(kv::EntryInRange()).value_size();
    const std::optional<kv::ValuePlace> place = record.place_of(side);
    return size == 0 || (place && other.read_value(*place, size, value));
  };
  auto bytes = std::make_unique<const std::string>(record.bytes());
  Pending added{kv::Record(bytes->data())};
  added.bytes = std::move(bytes);
  read(Side::kNew, added.new_value);
  added.has_old_value = record.position() > first() && read(Side::kOld, added.old_value);
  return other.status().ok() ? add(std::move(added), make_room) : other.status();
}

Status HistoryWriter::add(Pending added, MakeRoom make_room) {
  constexpr std::size_t kNumbersSize = 108;  // of a record whose values lie apart
  if (pending_key_bytes_ >= thresholds().history_block_key_bytes ||
      pending_value_bytes_ >= thresholds().history_block_bytes) {
    end_block(pending_.back().record.position(), {});
    if (Status status = flush_if_due(make_room); !status.ok()) return status;
  }
  pending_key_bytes_ += kNumbersSize + added.record.key().size();
  pending_value_bytes_ += added.value(Side::kNew).size() + added.value(Side::kOld).size();
  pending_.push_back(std::move(added));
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
      if (!entry || each.value(side).size() < kv::SavedHistory::kLongValue) continue;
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

void HistoryWriter::end_save(Position position, const kv::TimeSpans& times) {
  for (const kv::TimeSpan& span : times) {
    if (span.last >= first() && times_.size() < BlockIndex::kTimesMax) times_.push_back(span);
  }
  end_block(position, {true, {}, std::exchange(times_, {})});
}

void HistoryWriter::end_block(Position last, BlockIndex index) {
  const std::size_t start = unwritten_.size();
  unwritten_.append(sizeof(BlockHead), '\0');
  add_short_values();
  add_long_values();
  std::string records;
  std::vector<std::string_view> keys;
  for (const Pending& each : pending_) {
    each.record.append_apart(
        each.of_new, each.has_old_value ? std::optional(each.of_old) : std::nullopt, records);
    keys.push_back(each.record.key());
  }
  index.cover(std::move(keys));
  BlockHead head{last};
  head.content = next_offset();
  append_frame(xdr::encode(index), end_, unwritten_);
  append_frame(records, end_, unwritten_);
  head.size = unwritten_.size() - start - sizeof head;
  unwritten_.replace(start, sizeof head, head.encode(first()));
  ++blocks_;
  pending_.clear();
  pending_key_bytes_ = pending_value_bytes_ = 0;
}

Status HistoryWriter::flush_if_due(MakeRoom make_room) {
  return unwritten_.size() >= thresholds().history_sync_bytes ? flush(make_room) : Status();
}

Status HistoryWriter::flush(MakeRoom make_room) {
  Status status = make_room(next_offset());
  if (RKV_FAILPOINT_FAILS(history_before_write)) status = Status::internal("failpoint");
  if (status.ok()) status = folder_.write(name_, size(), unwritten_);
  end_.offset = next_offset();
  unwritten_.clear();
  return status;
}

}  // namespace rkv::storage
