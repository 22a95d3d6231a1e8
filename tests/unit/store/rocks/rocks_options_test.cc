// The files of a state have the format of FORMAT.txt, whichever version of RocksDB writes them.

#include <rocksdb/sst_file_reader.h>

#include <fstream>
#include <iterator>
#include <string>

#include "flushed_store_fixture.h"

namespace rkv::storage {
namespace {

class RocksOptionsTest : public FlushedStoreFixture {
  CPPUNIT_TEST_SUITE(RocksOptionsTest);
  CPPUNIT_TEST(tables_have_the_fixed_format);
  CPPUNIT_TEST_SUITE_END();

 private:
  void tables_have_the_fixed_format() {
    put(*store_, "key", "value");
    write_all(*store_);
    std::string path;
    for (const auto& file : std::filesystem::directory_iterator(directory())) {
      if (file.path().extension() == ".sst") path = file.path();
    }
    rocksdb::SstFileReader table({});
    CPPUNIT_ASSERT(table.Open(path).ok());
    CPPUNIT_ASSERT_EQUAL(std::string("Snappy"), table.GetTableProperties()->compression_name);
    // The footer has 53 bytes. The kind of checksum is the first, and the format is at offset 41.
    std::ifstream file(path, std::ios::binary);
    file.seekg(-53, std::ios::end);
    const std::string footer(std::istreambuf_iterator<char>(file), {});
    CPPUNIT_ASSERT_EQUAL('\4', footer.at(0));  // XXH3
    CPPUNIT_ASSERT_EQUAL(std::string("\5\0\0\0", 4), footer.substr(41, 4));
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(RocksOptionsTest);

}  // namespace
}  // namespace rkv::storage
