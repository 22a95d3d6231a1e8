#include "client/recipes/lock_value.h"

#include <cppunit/extensions/HelperMacros.h>

#include <optional>

namespace rkv::client {

class LockValueTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LockValueTest);
  CPPUNIT_TEST(shows_the_value_of_a_holder);
  CPPUNIT_TEST(needs_both_keys);
  CPPUNIT_TEST(ignores_keys_on_another_lease);
  CPPUNIT_TEST(ignores_a_holder_that_was_put_again);
  CPPUNIT_TEST_SUITE_END();

  static constexpr LeaseId kLease = 7;

  static Entry entry(LeaseId lease, Position created, const char* value = "") {
    Entry made;
    made.value = value;
    made.created = created;
    made.lease = lease;
    return made;
  }

 public:
  void shows_the_value_of_a_holder() {
    CPPUNIT_ASSERT(
        (lock_value_in(kLease, entry(kLease, 10), entry(kLease, 11, "a")) == LockValue{"a", 10}));
  }

  void needs_both_keys() {
    CPPUNIT_ASSERT(!lock_value_in(kLease, std::nullopt, entry(kLease, 11)));
    CPPUNIT_ASSERT(!lock_value_in(kLease, entry(kLease, 10), std::nullopt));
  }

  void ignores_keys_on_another_lease() {
    CPPUNIT_ASSERT(!lock_value_in(kLease, entry(0, 10), entry(kLease, 11)));
    CPPUNIT_ASSERT(!lock_value_in(kLease, entry(kLease, 10), entry(8, 11)));
    CPPUNIT_ASSERT(!lock_value_in(kLease, entry(8, 10), entry(8, 11)));
  }

  void ignores_a_holder_that_was_put_again() {
    CPPUNIT_ASSERT(!lock_value_in(kLease, entry(kLease, 12), entry(kLease, 11)));
    CPPUNIT_ASSERT(!lock_value_in(kLease, entry(kLease, 12), entry(kLease, 12)));
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(LockValueTest);

}  // namespace rkv::client
