#include "store/reclaim/file_layout.h"

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <algorithm>

namespace rkv::storage {

FileLayout FileLayout::of(rocksdb::DB& database) {
  rocksdb::ColumnFamilyMetaData content;
  database.GetColumnFamilyMetaData(&content);
  FileLayout layout;
  for (const rocksdb::LevelMetaData& level : content.levels) {
    for (const rocksdb::SstFileMetaData& each : level.files) {
      layout.tables.push_back({each.name, each.file_number, level.level, each.size,
                               each.smallestkey, each.largestkey, each.num_entries,
                               each.num_deletions, each.smallest_seqno, each.largest_seqno,
                               each.oldest_blob_file_number, each.being_compacted});
    }
  }
  for (const rocksdb::BlobMetaData& each : content.blob_files) {
    layout.values.push_back({each.blob_file_number, each.total_blob_bytes - each.garbage_blob_bytes,
                             each.garbage_blob_bytes});
  }
  std::ranges::sort(layout.values, {}, &ValueFile::number);
  return layout;
}

std::uint64_t FileLayout::table_bytes() const {
  std::uint64_t bytes = 0;
  for (const TableFile& table : tables) bytes += table.bytes;
  return bytes;
}

std::uint64_t FileLayout::live_value_bytes() const {
  std::uint64_t bytes = 0;
  for (const ValueFile& file : values) bytes += file.live;
  return bytes;
}

}  // namespace rkv::storage
