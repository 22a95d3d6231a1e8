// Writes to a disk that has no room to merge tables.

#include <string>

#include "base/limits.h"
#include "base/random.h"
#include "unit/store/rocks/flushed_store_fixture.h"

namespace rkv::storage {
namespace {

constexpr int kTableKeys = 4000;
constexpr std::size_t kSmallValueSize = 2000;  // a small value, which is in a table
constexpr int kWrites = 300;                   // each makes a table
constexpr std::size_t kTablesMax = 60;

class SmallTablesTest : public FlushedStoreFixture {
  CPPUNIT_TEST_SUITE(SmallTablesTest);
  CPPUNIT_TEST(writes_go_on_without_room_to_merge_tables);
  CPPUNIT_TEST_SUITE_END();

 private:
  // Random values cannot be compressed.
  void put_random(const std::string& key) {
    std::string value(kSmallValueSize, '\0');
    for (char& each : value) each = static_cast<char>(random_.below(256));
    put(*store_, key, value);
  }
  std::size_t tables() const {
    std::size_t tables = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory())) {
      tables += file.path().extension() == ".sst" ? 1 : 0;
    }
    return tables;
  }

  void writes_go_on_without_room_to_merge_tables() {
    for (int i = 0; i < kTableKeys; ++i) put_random("key " + std::to_string(i));
    write_all(*store_);
    disk_->set_free_bytes(kDiskReserve / 2 + (1U << 16));
    for (int i = 0; i < kWrites; ++i) {
      put_random("key " + std::to_string(i % kTableKeys));
      write_all(*store_);
    }
    wait_until([this] { return tables() <= kTablesMax; });
    CPPUNIT_ASSERT(failures_.empty());
  }

  Random random_{7};
};

CPPUNIT_TEST_SUITE_REGISTRATION(SmallTablesTest);

}  // namespace
}  // namespace rkv::storage
