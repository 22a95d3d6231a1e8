// What a start reads of a RocksDatabase.

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/thresholds.h"
#include "base/xdr.h"
#include "model/cluster/release.h"
#include "model/kv/command.h"
#include "model/kv/row_memory.h"
#include "store/files/format.h"
#include "store/rocks/rocks_database.h"

namespace rkv::storage {
namespace {

std::string above(Position position, Position last) {
  return "its position " + std::to_string(position) + " is above the replica's, " +
         std::to_string(last);
}

// A summary of another position is left over: an older program has written the state since. Only
// kLevel050 or above has the keys of leases in records of their own.
bool may_skip_entries(const RocksDatabase::Content& content, const kv::Summary& summary) {
  const bool knows_leased_keys = content.leases.rows().empty() || content.marks.level >= kLevel050;
  return summary.position == content.summary.position && knows_leased_keys &&
         kv::memory_of_rows(summary.keys, summary.key_bytes) + summary.value_bytes >
             thresholds().small_state_bytes;
}

}  // namespace

Result<RocksDatabase::Content> RocksDatabase::load(std::uint64_t table_seed,
                                                   const kv::CachedStore::Memory& memory) {
  Content content(table_seed);
  std::optional<kv::Summary> summary;
  Status status = load_head(content, summary);
  if (status.ok()) status = check_kinds();
  if (!status.ok()) return status;
  if (memory.evicts && summary && may_skip_entries(content, *summary)) {
    content.summary = *summary;
    content.is_complete = false;
    status = load_records(kLeaseKeyPrefix, [&](std::string_view key, std::string_view /*record*/) {
      return load_leased_key(key, content);
    });
  } else {
    status = load_records(kEntryPrefix, [&](std::string_view key, std::string_view record) {
      return load_entry(
          key, record,
          memory.evicts ? kv::eighths_of(memory.bytes_max, kv::kWarmValueEighths) : SIZE_MAX,
          content);
    });
  }
  if (!status.ok()) return status;
  status = load_records(kReplyPrefix, [&](std::string_view key, std::string_view record) {
    return load_reply(key, record, content);
  });
  if (!status.ok()) return status;
  return content;
}

// The metadata of the state, and the leases without their keys.
Status RocksDatabase::load_head(Content& content, std::optional<kv::Summary>& summary) {
  const Result<Position> position = read_number(kPositionName, nullptr);
  if (!position.ok()) return position.status();
  content.summary.position = position.value();
  const Result<std::uint64_t> epoch = read_number(kEpochName, nullptr);
  if (!epoch.ok()) return epoch.status();
  content.epoch = epoch.value();
  Status status =
      load_records(kMetadataPrefix, [&](std::string_view name, std::string_view record) {
        if (name == kSummaryName && !xdr::decode(record, summary.emplace()).ok()) summary.reset();
        const Status decoded = name == kMembersName ? xdr::decode(record, content.members)
                               : name == kMarksName ? xdr::decode(record, content.marks)
                                                    : Status();
        if (decoded.ok()) return decoded;
        return failure(name == kMarksName ? "the marks" : "the member list", decoded.reason());
      });
  if (!status.ok()) return status;
  return load_records(kLeasePrefix, [&](std::string_view key, std::string_view record) {
    const Result<kv::LeaseChange> lease = decode_lease(key, record);
    if (!lease.ok()) return failure("a lease", lease.status().reason());
    content.leases.change(lease.value());
    return Status();
  });
}

Status RocksDatabase::load_leased_key(std::string_view key, Content& content) const {
  const kv::LeaseId lease = decode_number(key.substr(0, sizeof lease)).value_or(0);
  if (key.size() <= sizeof lease || content.leases.find(lease) == nullptr) {
    return failure("the key of a lease, " + printable(key), "its lease is missing");
  }
  content.leases.move_key(key.substr(sizeof lease), 0, lease);
  return {};
}

// The table gets entries until it has `bytes_max`.
Status RocksDatabase::load_entry(std::string_view key, std::string_view record,
                                 std::size_t bytes_max, Content& content) const {
  const auto refuse = [this, key](const std::string& why) {
    return failure("key " + printable(key), why);
  };
  const Status valid = kv::validate_key(key, kLargeBounds);
  if (!valid.ok()) return refuse(valid.reason());
  const Result<kv::EntryInRange> entry = decode_entry(key, record);
  if (!entry.ok()) return refuse(entry.status().reason());
  const Position modified = entry.value().modified;
  const Position last = content.summary.position;
  if (modified > last) return refuse(above(modified, last));
  const kv::LeaseId lease = entry.value().lease;
  if (lease != 0 && content.leases.find(lease) == nullptr) return refuse("its lease is missing");
  content.leases.move_key(key, 0, lease);
  content.summary.add(key.size(), entry.value().value.size());
  if (content.table.memory() >= bytes_max) content.is_complete = false;
  if (content.is_complete) content.table.append(entry.value());
  return {};
}

Status RocksDatabase::load_reply(std::string_view key, std::string_view record,
                                 Content& content) const {
  const std::optional<kv::ReplyId> id = decode_reply_key(key);
  if (!id) return failure("a reply", "its key is not a client and a sequence: " + printable(key));
  const std::string what = "the reply to client " + std::to_string(id->client) + ", sequence " +
                           std::to_string(id->sequence);
  const Result<kv::Reply> reply = decode_reply(record);
  if (!reply.ok()) return failure(what, reply.status().reason());
  const Position position = reply.value().applied.position;
  const Position last = content.summary.position;
  if (position > last) return failure(what, above(position, last));
  if (reply.value().first_outstanding > id->sequence) {
    return failure(what, "its client has said that it no longer waits for it");
  }
  content.replies.emplace_hint(content.replies.end(), *id, reply.value());
  return {};
}

}  // namespace rkv::storage
