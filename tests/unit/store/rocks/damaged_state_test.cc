// What store/rocks/damaged_state.h does about a damaged database.

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "store/files/state_folder.h"
#include "store/rocks/damaged_state.h"
#include "store_fixture.h"

namespace rkv::storage {
namespace {

class DamagedStateTest : public StoreFixture {
  CPPUNIT_TEST_SUITE(DamagedStateTest);
  CPPUNIT_TEST(damage_is_found_in_every_kind_of_file);
  CPPUNIT_TEST(a_missing_file_is_damage);
  CPPUNIT_TEST(a_database_in_use_is_not_damaged);
  CPPUNIT_TEST(a_copy_of_the_metadata_is_read_as_it_was_written);
  CPPUNIT_TEST(a_damaged_copy_is_none);
  CPPUNIT_TEST(no_state_takes_the_place_of_a_damaged_one);
  CPPUNIT_TEST_SUITE_END();

 private:
  Durability durability() const override { return Durability::kFlush; }

  void make_state() {
    const auto store = open();
    put(*store, "key", std::string(1000, 'x'));
    put(*store, "large", std::string(10000, 'y'));
    write_all(*store);
    CPPUNIT_ASSERT(store->put_metadata("identity", "self").ok());
  }
  static void damage(const std::filesystem::path& path) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const auto size = std::filesystem::file_size(path);
    for (std::uintmax_t at = 0; at < size; at += 50) {
      file.seekg(static_cast<std::streamoff>(at));
      const int byte = file.get();
      file.seekp(static_cast<std::streamoff>(at));
      file.put(static_cast<char>(byte ^ 1));
    }
  }
  StateFolders folders() const {
    return {directory(), temporary_.path() / "received", temporary_.path() / "next"};
  }

  void damage_is_found_in_every_kind_of_file() {
    for (const std::string kind : {".sst", ".blob", "MANIFEST", "CURRENT"}) {
      std::filesystem::remove_all(directory());
      make_state();
      CPPUNIT_ASSERT_MESSAGE(kind, !is_damaged(directory()));
      for (const auto& file : std::filesystem::directory_iterator(directory())) {
        if (file.path().string().contains(kind)) damage(file.path());
      }
      CPPUNIT_ASSERT_MESSAGE(kind, is_damaged(directory()));
    }
  }

  void a_missing_file_is_damage() {
    for (const std::string kind : {".sst", ".blob"}) {
      std::filesystem::remove_all(directory());
      make_state();
      for (const auto& file : std::filesystem::directory_iterator(directory())) {
        if (file.path().extension() == kind) std::filesystem::remove(file.path());
      }
      CPPUNIT_ASSERT_MESSAGE(kind, is_damaged(directory()));
    }
  }

  void a_database_in_use_is_not_damaged() {
    make_state();
    const auto store = open();
    CPPUNIT_ASSERT(!is_damaged(directory()));
  }

  void a_copy_of_the_metadata_is_read_as_it_was_written() {
    const std::string path = temporary_.path() / "own";
    CPPUNIT_ASSERT(!read_metadata_copy(path));
    for (const RocksDatabase::OwnMetadata& values :
         {RocksDatabase::OwnMetadata{{"a", "1"}, {"b", std::string(3, '\0')}},
          RocksDatabase::OwnMetadata{}}) {
      CPPUNIT_ASSERT(write_metadata_copy(path, values).ok());
      CPPUNIT_ASSERT(read_metadata_copy(path) == values);
    }
  }

  void a_damaged_copy_is_none() {
    const std::string path = temporary_.path() / "own";
    CPPUNIT_ASSERT(write_metadata_copy(path, {{"a", "1"}}).ok());
    damage(path);
    CPPUNIT_ASSERT(!read_metadata_copy(path));
  }

  void no_state_takes_the_place_of_a_damaged_one() {
    make_state();
    for (const auto& file : std::filesystem::directory_iterator(directory())) {
      if (has_records(file.path().string())) damage(file.path());
    }
    CPPUNIT_ASSERT(!try_open(directory(), false).ok());
    const Status replaced = replace_by_no_state(folders(), {{"identity", "self"}, {"lost", "x"}});
    CPPUNIT_ASSERT_MESSAGE(replaced.to_string(), replaced.ok());
    const std::filesystem::path kept = directory().string() + ".damaged";
    CPPUNIT_ASSERT(std::filesystem::exists(kept / "CURRENT"));
    CPPUNIT_ASSERT(remove_damaged_state(folders()).ok() && !std::filesystem::exists(kept));
    const auto store = open();
    CPPUNIT_ASSERT(store->applied() == 0 && store->keys() == 0);
    CPPUNIT_ASSERT(store->metadata("identity").value() == "self");
    CPPUNIT_ASSERT(store->metadata(kLostName).value() == "x");
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(DamagedStateTest);

}  // namespace
}  // namespace rkv::storage
