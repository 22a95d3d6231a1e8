#include "store/files/format.h"

#include <memory>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/xdr.h"

namespace rkv::storage {
namespace {

constexpr char kEntryFormat = 2;
constexpr char kEntryFormatWithLease = 3;
constexpr char kEntryFormatWithoutCreated = 1;
constexpr std::size_t kEntryHeadSizeWithoutCreated = 17;
constexpr std::size_t kNumberSize = 8;
constexpr char kReplyFormat = 2;
constexpr char kReplyFormatWithoutResult = 1;
constexpr std::size_t kReplyHeadSize = 1 + 4 + 3 * 8;

Status unknown_format(std::string_view record) {
  return Status::internal("its record has the unknown format 0x" + to_hex(record.substr(0, 1)));
}

std::optional<kv::Applied::Outcome> outcome_from(std::uint32_t number) {
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): Outcome holds any 32-bit number
  switch (static_cast<kv::Applied::Outcome>(number)) {
    case kv::Applied::Outcome::kApplied:
    case kv::Applied::Outcome::kNotFound:
    case kv::Applied::Outcome::kInvalid:
    case kv::Applied::Outcome::kOverLimit:
    case kv::Applied::Outcome::kDenied:
    case kv::Applied::Outcome::kOverSize:
      return static_cast<kv::Applied::Outcome>(number);
    case kv::Applied::Outcome::kExpired:  // these are never kept
    case kv::Applied::Outcome::kFull:
      break;
  }
  return std::nullopt;
}

}  // namespace

std::string encode_entry_head(const kv::Entry& entry) {
  std::string head(1, entry.lease == 0 ? kEntryFormat : kEntryFormatWithLease);
  append_uint64(head, entry.version);
  append_uint64(head, entry.modified);
  append_uint64(head, entry.created);
  if (entry.lease != 0) append_uint64(head, entry.lease);
  return head;
}

Result<kv::EntryInRange> decode_entry(std::string_view key, std::string_view record) {
  if (record.empty()) return Status::internal("its record is empty");
  const bool has_created = record[0] != kEntryFormatWithoutCreated;
  const bool has_lease = record[0] == kEntryFormatWithLease;
  if (has_created && !has_lease && record[0] != kEntryFormat) return unknown_format(record);
  const std::size_t head_size =
      (has_created ? kEntryHeadSize : kEntryHeadSizeWithoutCreated) + (has_lease ? kNumberSize : 0);
  if (record.size() < head_size) return Status::internal("its record is cut short");
  XdrReader reader(record.substr(1));
  kv::EntryInRange entry;
  entry.key = key;
  entry.version = reader.read_uint64();
  entry.modified = reader.read_uint64();
  if (has_created) entry.created = reader.read_uint64();
  if (has_lease) entry.lease = reader.read_uint64();
  entry.value = record.substr(head_size);
  if (entry.version == 0) return Status::internal("its record has version 0");
  if (entry.modified == 0) return Status::internal("its record has position 0");
  if (entry.created > entry.modified) {
    return Status::internal("its record was created after its position");
  }
  if (entry.value.size() > kLargeBounds.value_size)
    return Status::internal("its value is over the limit");
  return entry;
}

std::string encode_reply_key(const kv::ReplyId& id) {
  std::string key(1, kReplyPrefix);
  append_uint64(key, id.client);
  append_uint64(key, id.sequence);
  return key;
}

std::optional<kv::ReplyId> decode_reply_key(std::string_view key) {
  XdrReader reader(key);
  kv::ReplyId id;
  id.client = reader.read_uint64();
  id.sequence = reader.read_uint64();
  if (!reader.done() || id.client == 0) return std::nullopt;
  return id;
}

std::string encode_reply(const kv::Reply& reply) {
  std::string record(1, kReplyFormat);
  append_uint32(record, static_cast<std::uint32_t>(reply.applied.outcome));
  append_uint64(record, reply.applied.version);
  append_uint64(record, reply.applied.position);
  append_uint64(record, reply.first_outstanding);
  if (reply.applied.result != nullptr) record += *reply.applied.result;
  return record;
}

Result<kv::Reply> decode_reply(std::string_view record) {
  if (record.empty()) return Status::internal("its record is empty");
  const bool may_have_result = record[0] != kReplyFormatWithoutResult;
  if (may_have_result && record[0] != kReplyFormat) return unknown_format(record);
  const std::size_t size_max = kReplyHeadSize + (may_have_result ? kLargeBounds.command_size : 0);
  if (record.size() < kReplyHeadSize || record.size() > size_max) {
    return Status::internal("its record has " + std::to_string(record.size()) +
                            " bytes and not from " + std::to_string(kReplyHeadSize) + " to " +
                            std::to_string(size_max));
  }
  XdrReader reader(record.substr(1));
  const std::uint32_t outcome_number = reader.read_uint32();
  const std::optional<kv::Applied::Outcome> outcome = outcome_from(outcome_number);
  if (!outcome) {
    return Status::internal("its record has the unknown outcome " + std::to_string(outcome_number));
  }
  kv::Reply reply;
  reply.applied.outcome = *outcome;
  reply.applied.version = reader.read_uint64();
  reply.applied.position = reader.read_uint64();
  reply.first_outstanding = reader.read_uint64();
  if (reply.applied.position == 0) return Status::internal("its record has position 0");
  const std::string_view result = record.substr(kReplyHeadSize);
  if (!result.empty()) reply.applied.result = std::make_shared<const std::string>(result);
  return reply;
}

std::string encode_lease_key(kv::LeaseId id) { return kLeasePrefix + encode_number(id); }

std::string encode_leased_key(kv::LeaseId id, std::string_view key) {
  return (kLeaseKeyPrefix + encode_number(id)).append(key);
}

Result<kv::LeaseChange> decode_lease(std::string_view key, std::string_view record) {
  const kv::LeaseId id = decode_number(key).value_or(0);
  if (id == 0) return Status::internal("its key is not an id: " + printable(key));
  kv::Lease lease;
  Status status = xdr::decode(record, lease);
  if (status.ok()) status = kv::validate_ttl(lease.ttl_ms);
  if (!status.ok()) return Status::internal(kv::lease_name(id) + ": " + status.reason());
  return kv::LeaseChange{id, lease};
}

std::string encode_number(std::uint64_t number) {
  std::string record;
  append_uint64(record, number);
  return record;
}

std::optional<std::uint64_t> decode_number(std::string_view record) {
  if (record.size() != kNumberSize) return std::nullopt;
  return XdrReader(record).read_uint64();
}

}  // namespace rkv::storage
