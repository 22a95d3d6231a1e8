// The room that large values take on the disk: RocksDB keeps them in files of their own.

#include <set>
#include <string>

#include "base/limits.h"
#include "base/random.h"
#include "flushed_store_fixture.h"

namespace rkv::storage {
namespace {

constexpr int kKeys = 40;
constexpr std::uint64_t kValueSize = 1U << 18;
constexpr std::uint64_t kStateSize = kKeys * kValueSize;
constexpr int kOverwrites = 500;  // 12 times the state

class LargeValuesTest : public FlushedStoreFixture {
  CPPUNIT_TEST_SUITE(LargeValuesTest);
  CPPUNIT_TEST(overwritten_values_are_removed);
  CPPUNIT_TEST(values_that_never_change_are_not_written_again);
  CPPUNIT_TEST(garbage_beside_live_values_is_removed);
  CPPUNIT_TEST(a_nearly_full_disk_has_the_present_values_alone);
  CPPUNIT_TEST(writes_go_on_without_room_to_remove_values);
  CPPUNIT_TEST_SUITE_END();

 private:
  void overwrite(int times) {
    for (int i = 0; i < times; ++i) {
      last_.resize(kValueSize);
      for (char& each : last_) each = static_cast<char>(random_.below(256));
      put(*store_, "key " + std::to_string(store_->applied() % kKeys), last_);
      write_all(*store_);
    }
  }
  std::uint64_t bytes_on_disk() const {
    std::uint64_t bytes = 0;
    std::error_code removed_meanwhile;
    for (const auto& file : std::filesystem::directory_iterator(directory())) {
      const std::uintmax_t size = file.file_size(removed_meanwhile);
      if (!removed_meanwhile) bytes += size;
    }
    return bytes;
  }
  std::set<std::filesystem::path> files_of(const std::string& extension) const {
    std::set<std::filesystem::path> paths;
    for (const auto& file : std::filesystem::directory_iterator(directory())) {
      if (file.path().extension() == extension) paths.insert(file.path());
    }
    return paths;
  }
  // Makes small writes until their tables are merged with those of the large values.
  void cause_compaction() {
    for (int i = 0; i < 8; ++i) {
      put(*store_, "a small key", "value");
      write_all(*store_);
    }
    wait_until([this] { return files_of(".sst").size() <= 8; });
  }
  void assert_state() {
    CPPUNIT_ASSERT(failures_.empty());
    const std::uint64_t applied = store_->applied();
    store_ = nullptr;
    store_ = open(env_.get());
    CPPUNIT_ASSERT(store_->applied() == applied && store_->keys() == kKeys);
    CPPUNIT_ASSERT(get(*store_, "key " + std::to_string((applied - 1) % kKeys))->value == last_);
  }

  void overwritten_values_are_removed() {
    overwrite(kOverwrites);
    CPPUNIT_ASSERT_MESSAGE(std::to_string(bytes_on_disk()), bytes_on_disk() < 4 * kStateSize);
    assert_state();
  }

  void values_that_never_change_are_not_written_again() {
    overwrite(kKeys);
    const std::set<std::filesystem::path> before = files_of(".blob");
    for (int i = 0; i < 4; ++i) cause_compaction();
    CPPUNIT_ASSERT(files_of(".blob") == before);
  }

  // Each file keeps one live value of four.
  void garbage_beside_live_values_is_removed() {
    overwrite(1);
    for (int i = 0; i < kKeys; ++i) {
      for (const char* key : {"b", "c", "d"}) put(*store_, key, last_);
      overwrite(1);
    }
    for (int i = 0; i < 100 && bytes_on_disk() >= 2 * kStateSize; ++i) cause_compaction();
    CPPUNIT_ASSERT(bytes_on_disk() < 2 * kStateSize);
  }

  void a_nearly_full_disk_has_the_present_values_alone() {
    overwrite(2 * kKeys);
    disk_->set_free_bytes(kDiskReserve);
    overwrite(1);
    wait_until([this] { return bytes_on_disk() <= 3 * kStateSize / 2; });
    assert_state();
  }

  void writes_go_on_without_room_to_remove_values() {
    overwrite(2 * kKeys);
    disk_->set_free_bytes(kDiskReserve / 2 + 2 * kValueSize);
    overwrite(4 * kKeys);
    assert_state();
  }

  Random random_{7};  // its values cannot be compressed
  std::string last_;  // value that was put
};

CPPUNIT_TEST_SUITE_REGISTRATION(LargeValuesTest);

}  // namespace
}  // namespace rkv::storage
