#include "rkv/io/sorted_spool.h"

#include <cppunit/extensions/HelperMacros.h>

#include <map>
#include <string>

#include "base/random.h"

namespace rkv::cli {
namespace {

class SortedSpoolTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SortedSpoolTest);
  CPPUNIT_TEST(it_sorts_in_memory_and_through_a_file);
  CPPUNIT_TEST(its_file_leaves_room_on_the_disk);
  CPPUNIT_TEST_SUITE_END();

  void its_file_leaves_room_on_the_disk() {
    SortedSpool spool(UINT64_MAX / 2, 1);
    CPPUNIT_ASSERT(spool.add("a", std::string(Spool::kMemoryBytes - 100, 'v')).ok());
    CPPUNIT_ASSERT(spool.add("b", std::string(100, 'v')).code() == StatusCode::kInternal);
  }

  void it_sorts_in_memory_and_through_a_file() {
    Random random(1);
    for (const std::size_t run_bytes : {std::size_t{1}, std::size_t{500'000}, SIZE_MAX}) {
      SortedSpool spool(0, run_bytes);
      std::map<std::string, std::string> model;
      for (std::size_t i = 0; i < 1000; ++i) {
        const std::string key = std::to_string(random.next());
        model[key].assign(i % 3 * Spool::kMemoryBytes / 400, key.back());
        CPPUNIT_ASSERT(spool.add(key, model[key]).ok());
      }
      for (const auto& [key, value] : model) {
        CPPUNIT_ASSERT(*spool.next_key() == key && spool.take().value() == value);
      }
      CPPUNIT_ASSERT(spool.next_key() == nullptr);
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(SortedSpoolTest);

}  // namespace
}  // namespace rkv::cli
