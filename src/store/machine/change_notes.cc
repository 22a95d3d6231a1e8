#include "store/machine/change_notes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/limits.h"
#include "base/xdr.h"

namespace rkv::kv {
namespace {

constexpr std::size_t kNoteOverhead =
    256;  // bytes: its nodes in the maps, and its share of a group
constexpr std::size_t kNotesMax = std::size_t{1} << 20;  // of each kind in one StateChanges

std::size_t size_of(const std::string& key, const std::optional<Entry>& entry) {
  return kNoteOverhead + 2 * key.size() + (entry ? entry->value.size() : 0);
}

std::size_t size_of(const ReplyId& /*id*/, const std::optional<Reply>& reply) {
  const bool has_result = reply && reply->applied.result != nullptr;
  return kNoteOverhead + (has_result ? reply->applied.result->size() : 0);
}

struct KeyRecord {  // kv_key_change
  std::string key;
  bool is_present = false;
  Entry entry;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.key, kKeySizeMax), it.is_present);
    if (it.is_present) io(it.entry);
  }
};

struct ReplyRecord {  // kv_reply_change
  ReplyId id;
  std::uint32_t outcome = 0;  // 0: the reply is dropped
  std::uint64_t version = 0;
  Position position = 0;
  std::uint64_t first_outstanding = 0;
  bool has_result = false;
  std::string result;
  static void fields(auto& io, auto& it) {
    io(it.id.client, it.id.sequence, it.outcome, it.version, it.position, it.first_outstanding,
       it.has_result, xdr::bytes(it.result, kStepsResultSizeMax));
  }
};

struct ChangesRecord {  // kv_state_changes
  Position reached = 0;
  std::uint64_t epoch = 0;
  std::vector<KeyRecord> keys;
  std::vector<ReplyRecord> replies;
  static void fields(auto& io, auto& it) {
    io(it.reached, it.epoch, xdr::list(it.keys, kNotesMax), xdr::list(it.replies, kNotesMax));
  }
};

ReplyRecord record_of(const ReplyChange& change) {
  ReplyRecord record;
  record.id = change.id;
  if (!change.reply) return record;
  const Applied& applied = change.reply->applied;
  record.outcome = static_cast<std::uint32_t>(applied.outcome);
  record.version = applied.version;
  record.position = applied.position;
  record.first_outstanding = change.reply->first_outstanding;
  record.has_result = applied.result != nullptr;
  if (record.has_result) record.result = *applied.result;
  return record;
}

ReplyChange change_of(ReplyRecord record) {
  if (record.outcome == 0) return {record.id, std::nullopt};
  Applied applied{static_cast<Applied::Outcome>(record.outcome), record.version, record.position};
  if (record.has_result)
    applied.result = std::make_shared<const std::string>(std::move(record.result));
  return {record.id, Reply{std::move(applied), record.first_outstanding}};
}

}  // namespace

std::string StateChanges::encode() const {
  ChangesRecord record{reached, epoch, {}, {}};
  for (const Change& each : changes)
    record.keys.push_back({each.key, each.entry.has_value(), each.entry.value_or(Entry())});
  for (const ReplyChange& each : replies) record.replies.push_back(record_of(each));
  return xdr::encode(record);
}

Result<StateChanges> StateChanges::decode(std::string_view bytes) {
  ChangesRecord record;
  const Status decoded = xdr::decode(bytes, record);
  if (!decoded.ok()) return decoded;
  StateChanges result{record.reached, record.epoch, {}, {}};
  for (KeyRecord& each : record.keys) {
    if (each.key.empty()) return Status::invalid("a key is empty");
    Change& change = result.changes.emplace_back(Change{std::move(each.key), std::nullopt});
    if (each.is_present) change.entry = std::move(each.entry);
  }
  for (ReplyRecord& each : record.replies) {
    const bool is_known = each.outcome <= static_cast<std::uint32_t>(Applied::Outcome::kOverLimit);
    if (each.id.client == 0 || !is_known) return Status::invalid("a reply is impossible");
    result.replies.push_back(change_of(std::move(each)));
  }
  return result;
}

template <typename Id, typename Value>
void ChangeNotes::note(Position position, const Id& id, const Value& value,
                       std::map<Id, Value> Group::* part, std::map<Id, Position>& places) {
  const auto [place, is_new] = places.try_emplace(id, position);
  if (!is_new) {
    const auto earlier = groups_.find(std::exchange(place->second, position));
    Group& group = earlier->second;
    bytes_ -= size_of(id, (group.*part).extract(id).mapped());
    if (group.keys.empty() && group.replies.empty()) groups_.erase(earlier);
  }
  (groups_[position].*part)[id] = value;
  bytes_ += size_of(id, value);
}

void ChangeNotes::note(Position position, const std::vector<Change>& changes,
                       const std::vector<ReplyChange>& replies) {
  for (const Change& each : changes)
    note(position, each.key, each.entry, &Group::keys, place_of_key_);
  for (const ReplyChange& each : replies)
    note(position, each.id, each.reply, &Group::replies, place_of_reply_);
}

void ChangeNotes::forget_up_to(Position position) {
  from_ = std::max(from_, position);
  while (!groups_.empty() && groups_.begin()->first <= position) {
    for (const auto& [key, entry] : groups_.begin()->second.keys) {
      bytes_ -= size_of(key, entry);
      place_of_key_.erase(key);
    }
    for (const auto& [id, reply] : groups_.begin()->second.replies) {
      bytes_ -= size_of(id, reply);
      place_of_reply_.erase(id);
    }
    groups_.erase(groups_.begin());
  }
}

StateChanges ChangeNotes::next(Position applied, std::size_t bytes_wanted) const {
  StateChanges next;
  next.reached = std::min(applied, from_ + StateChanges::kPositionsMax);
  std::size_t bytes = 0;
  for (const auto& [position, group] : groups_) {
    if (bytes >= bytes_wanted) next.reached = std::min(next.reached, position - 1);
    if (position > next.reached) break;
    for (const auto& [key, entry] : group.keys) {
      next.changes.push_back({key, entry});
      bytes += size_of(key, entry);
    }
    for (const auto& [id, reply] : group.replies) {
      next.replies.push_back({id, reply});
      bytes += size_of(id, reply);
    }
  }
  return next;
}

}  // namespace rkv::kv
