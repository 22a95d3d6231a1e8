#include "server/redis/slots.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

namespace rkv::redis {
namespace {

class SlotsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SlotsTest);
  CPPUNIT_TEST(the_check_value_of_the_checksum);
  CPPUNIT_TEST(only_the_first_braces_count);
  CPPUNIT_TEST(each_tag_leads_to_its_slot);
  CPPUNIT_TEST_SUITE_END();

 public:
  void the_check_value_of_the_checksum() {
    CPPUNIT_ASSERT_EQUAL(std::uint32_t{0x31c3 % kSlots}, slot_of("123456789"));
  }

  void only_the_first_braces_count() {
    CPPUNIT_ASSERT_EQUAL(slot_of("user7"), slot_of("rkv/{user7}/mail{x}"));
    CPPUNIT_ASSERT(slot_of("{}a") != slot_of("{}b"));
    CPPUNIT_ASSERT_EQUAL(slot_of("{"), slot_of("a{{}b"));
  }

  void each_tag_leads_to_its_slot() {
    for (std::uint32_t slot = 0; slot < kSlots; ++slot) {
      CPPUNIT_ASSERT_EQUAL(slot, slot_of("rkv:keys" + tag_of(slot)));
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(SlotsTest);

}  // namespace
}  // namespace rkv::redis
