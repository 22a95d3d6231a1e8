// A scan that meets a damaged table fails, wherever the damage is. It never just ends.

#include <rocksdb/db.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "store/rocks/rocks_open.h"
#include "store/rocks/rocks_options.h"
#include "store_fixture.h"

namespace rkv::storage {
namespace {

class NoHistory final : public kv::SavedHistory {
 public:
  bool read(Position /*first*/, Position /*last*/, const kv::Range& /*range*/,
            Visitor /*visit*/) override {
    return false;
  }
  bool read_value(const kv::Record& /*record*/, kv::Record::Side /*side*/,
                  std::string& /*value*/) override {
    return false;
  }
  std::uint64_t generation() const override { return 0; }
};

class DamagedScanTest : public StoreFixture {
  CPPUNIT_TEST_SUITE(DamagedScanTest);
  CPPUNIT_TEST(the_first_block_of_a_table);
  CPPUNIT_TEST(the_last_block_of_a_table);
  CPPUNIT_TEST_SUITE_END();

 private:
  static constexpr Position kKeys = 400;
  static constexpr std::uint64_t kTableBytes = 100'000;
  static constexpr std::uint64_t kWithinBlock = 100;  // bytes from its edge

  struct Table {
    std::string path;
    std::uint64_t data_bytes = 0;
  };

  Durability durability() const override { return Durability::kFlush; }

  // The tables lie side by side in one level. Returns the second one.
  Table make_tables() {
    {
      const auto store = open();
      for (Position i = 0; i < kKeys; ++i) put(*store, std::to_string(i), std::string(1000, 'x'));
      write_all(*store);
    }
    rocksdb::Options options = database_options();
    options.compression = rocksdb::kNoCompression;
    options.target_file_size_base = kTableBytes;
    std::unique_ptr<rocksdb::DB> database;
    CPPUNIT_ASSERT(open_rocksdb(options, directory(), OpenFor::kWriting, database).ok());
    rocksdb::CompactRangeOptions rewrite;
    rewrite.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    CPPUNIT_ASSERT(database->CompactRange(rewrite, nullptr, nullptr).ok());
    std::vector<rocksdb::LiveFileMetaData> tables;
    database->GetLiveFilesMetaData(&tables);
    CPPUNIT_ASSERT(tables.size() > 2);
    std::ranges::sort(tables, {}, &rocksdb::LiveFileMetaData::smallestkey);
    rocksdb::TablePropertiesCollection properties;
    CPPUNIT_ASSERT(database->GetPropertiesOfAllTables(&properties).ok());
    const std::string path = directory().string() + tables[1].name;
    return {path, properties.at(path)->data_size};
  }

  void expect_failing_scans(const Table& table, std::uint64_t offset) {
    std::fstream file(table.path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset)).put('!').flush();
    const auto opened = RocksDatabase::open({.directory = directory(), .compacts = false});
    CPPUNIT_ASSERT_MESSAGE(opened.status().reason(), opened.ok());
    RocksDatabase& database = *opened.value();
    NoHistory history;
    for (const bool reverse : {false, true}) {
      kv::PageRequest request;
      request.scan.reverse = reverse;
      request.parts = {kv::Range()};
      request.wanted = request.applied = request.records_above = kKeys;
      const Status page = database.snapshots().read_page(request, history).status();
      CPPUNIT_ASSERT_MESSAGE(page.to_string() + (reverse ? ", backward" : ", forward"),
                             page.cause() == Cause::kStateDamaged);
    }
    CPPUNIT_ASSERT(database.hash([] { return true; }).status().cause() == Cause::kStateDamaged);
  }

  void the_first_block_of_a_table() { expect_failing_scans(make_tables(), kWithinBlock); }

  void the_last_block_of_a_table() {
    const Table table = make_tables();
    expect_failing_scans(table, table.data_bytes - kWithinBlock);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(DamagedScanTest);

}  // namespace
}  // namespace rkv::storage
