#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "store/cache/store.h"

namespace rkv::storage {

// The records of the database. FORMAT.txt describes their bytes.

constexpr char kEntryPrefix = 'k';     // before a key
constexpr char kLeasePrefix = 'l';     // before the id of a lease
constexpr char kMetadataPrefix = 'm';  // before the name of a metadata record
constexpr char kLeaseKeyPrefix = 'n';  // before the id of a lease, and a key on it
constexpr char kReplyPrefix = 's';     // before a client and a sequence
constexpr std::string_view kPositionName = "position";
constexpr std::string_view kEpochName = "epoch";
constexpr std::string_view kMembersName = "members";
constexpr std::string_view kMarksName = "marks";
constexpr std::string_view kSummaryName = "summary";
// An older program refuses a state at its first unknown record, and prints the key.
constexpr std::string_view kLargeLevelKey = "!this directory needs rkvd 0.3.0: upgrade rkvd";

inline std::string metadata_key(std::string_view name) {
  return std::string(1, kMetadataPrefix).append(name);
}

// The part of an entry's record that comes before the value. A lease adds 8 bytes to its size.
constexpr std::size_t kEntryHeadSize = 25;
std::string encode_entry_head(const kv::Entry& entry);
// The most bytes that an entry takes in a table besides its key and value.
constexpr std::uint64_t kEntryOverhead = kEntryHeadSize + 16;

// Decodes the record of a key's entry. The result refers to both arguments. If the record is not
// valid, the reason does not name the key.
Result<kv::EntryInRange> decode_entry(std::string_view key, std::string_view record);

// encode_reply_key() returns the database's key of a reply, with its prefix. decode_reply_key()
// takes such a key without its prefix and returns the id, or nothing if the key is not valid.
std::string encode_reply_key(const kv::ReplyId& id);
std::optional<kv::ReplyId> decode_reply_key(std::string_view key);
// The record of a reply. If a record is not valid, decode_reply() returns a reason that does not
// name the id.
std::string encode_reply(const kv::Reply& reply);
Result<kv::Reply> decode_reply(std::string_view record);

// The database's key of a lease, with its prefix. decode_lease() takes such a key without its
// prefix, and the record.
std::string encode_lease_key(kv::LeaseId id);
Result<kv::LeaseChange> decode_lease(std::string_view key, std::string_view record);

// The database's key that notes a key on a lease, with its prefix.
std::string encode_leased_key(kv::LeaseId id, std::string_view key);

// The record of metadata that is a number: the position and the epoch.
std::string encode_number(std::uint64_t number);
std::optional<std::uint64_t> decode_number(std::string_view record);

}  // namespace rkv::storage
