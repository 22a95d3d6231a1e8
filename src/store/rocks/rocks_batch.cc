#include "store/rocks/rocks_batch.h"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/xdr.h"
#include "store/files/format.h"

namespace rkv::storage {
namespace {

constexpr std::size_t kRecordOverhead = 64;   // of a record in a batch, at most
constexpr std::size_t kBatchOverhead = 4096;  // of a batch, with the metadata

void add_entry(const RocksChanges::LastChange& change, rocksdb::WriteBatch& batch) {
  const rocksdb::Slice prefix(&kEntryPrefix, 1);
  const std::array<rocksdb::Slice, 2> key = {prefix, change.key};
  const rocksdb::SliceParts key_parts(key.data(), static_cast<int>(key.size()));
  rocksdb::Status status;
  if (change.removed) {
    status = batch.Delete(key_parts);
  } else {
    const std::string head =
        encode_entry_head({{}, change.version, change.created, change.position, change.lease});
    const std::array<rocksdb::Slice, 2> record = {rocksdb::Slice(head.data(), head.size()),
                                                  change.value};
    status =
        batch.Put(key_parts, rocksdb::SliceParts(record.data(), static_cast<int>(record.size())));
  }
  RKV_CHECK(status.ok(), "a batch in memory takes every change");
}

void add_reply(const kv::ReplyChange& change, rocksdb::WriteBatch& batch) {
  const std::string key = encode_reply_key(change.id);
  const rocksdb::Status status =
      change.reply ? batch.Put(key, encode_reply(*change.reply)) : batch.Delete(key);
  RKV_CHECK(status.ok(), "a batch in memory takes every change");
}

void add_lease(const kv::LeaseChange& change, rocksdb::WriteBatch& batch) {
  const std::string key = encode_lease_key(change.id);
  const rocksdb::Status status =
      change.lease ? batch.Put(key, xdr::encode(*change.lease)) : batch.Delete(key);
  RKV_CHECK(status.ok(), "a batch in memory takes every change");
}

void add_metadata(std::string_view name, const std::string& record, rocksdb::WriteBatch& batch) {
  const rocksdb::Status status = batch.Put(metadata_key(name), record);
  RKV_CHECK(status.ok(), "a batch in memory takes every change");
}

std::size_t batch_size(const std::vector<kv::ReplyChange>& replies) {
  std::size_t size = 0;
  for (const kv::ReplyChange& change : replies) {
    const bool has_result = change.reply && change.reply->applied.result != nullptr;
    size += (has_result ? change.reply->applied.result->size() : 0) + kRecordOverhead;
  }
  return size;
}

// An upper limit for the bytes of the batch. A batch that grows copies what it has so far.
std::size_t batch_size(const RocksChanges::LastChanges& last) {
  std::size_t size =
      kBatchOverhead + batch_size(last.replies) + last.leases.size() * kRecordOverhead;
  for (const RocksChanges::LastChange& change : last.entries) {
    size += change.key.size() + change.value.size() + kRecordOverhead;
  }
  return size;
}

}  // namespace

void fill_batch(const RocksChanges& changes, rocksdb::WriteBatch& batch) {
  const RocksChanges::LastChanges last = changes.last_changes();
  batch.Clear();
  const std::size_t size = batch_size(last);
  // With room to spare, since the next batch may be a little larger.
  if (batch.Data().capacity() < size) batch = rocksdb::WriteBatch(size + size / 4);
  for (const RocksChanges::LastChange& change : last.entries) add_entry(change, batch);
  for (const kv::LeaseChange& change : last.leases) add_lease(change, batch);
  for (const auto& [key, is_there] : changes.notes()) {
    const rocksdb::Status status = is_there ? batch.Put(key, {}) : batch.Delete(key);
    RKV_CHECK(status.ok(), "a batch in memory takes every change");
  }
  add_metadata(kSummaryName, xdr::encode(changes.summary()), batch);
  if (last.epoch) add_metadata(kEpochName, encode_number(*last.epoch), batch);
  if (last.marks) add_metadata(kMarksName, xdr::encode(*last.marks), batch);
  if (last.members) add_metadata(kMembersName, xdr::encode(*last.members), batch);
  add_metadata(kPositionName, encode_number(changes.position()), batch);
  for (const kv::ReplyChange& change : last.replies) add_reply(change, batch);
}

std::uint64_t size_on_disk(const RocksChanges& changes) {
  const RocksChanges::LastChanges last = changes.last_changes();
  std::uint64_t size =
      kBatchOverhead + batch_size(last.replies) + last.leases.size() * kRecordOverhead;
  for (const RocksChanges::LastChange& change : last.entries) {
    size += change.key.size() + change.value.size() + kEntryHeadSize +
            (change.lease == 0 ? 0 : sizeof change.lease);
  }
  for (const auto& [key, is_there] : changes.notes()) size += key.size() + kEntryHeadSize;
  return size;
}

}  // namespace rkv::storage
