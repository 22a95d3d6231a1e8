// All unit tests rely on these macros. So this test reports its own failures with CPPUNIT_FAIL,
// which is not one of them.

#include "unit/compact_cppunit.h"

#include <functional>
#include <string>

namespace rkv::tests {
namespace {

void expect_failure(int line, const std::string& details, const std::function<void()>& assertion) {
  try {
    assertion();
  } catch (const CppUnit::Exception& failure) {
    if (failure.sourceLine() != CppUnit::SourceLine(__FILE__, line)) CPPUNIT_FAIL("a wrong place");
    if (failure.message().details() != details) CPPUNIT_FAIL(failure.message().details());
    return;
  }
  CPPUNIT_FAIL("a wrong assertion has passed: " + details);
}

class CompactCppUnitTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(CompactCppUnitTest);
  CPPUNIT_TEST(wrong_assertions_fail_with_their_place_and_reason);
  CPPUNIT_TEST_SUITE_END();

 public:
  void wrong_assertions_fail_with_their_place_and_reason() {
    const std::string expression = "- Expression: 1 > 2\n";
    expect_failure(__LINE__, expression, [] { CPPUNIT_ASSERT(1 > 2); });
    expect_failure(__LINE__, expression + "- why\n", [] { CPPUNIT_ASSERT_MESSAGE("why", 1 > 2); });
    expect_failure(__LINE__, "- Expected: 1\n- Actual  : 2\n", [] { CPPUNIT_ASSERT_EQUAL(1, 2); });
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(CompactCppUnitTest);

}  // namespace
}  // namespace rkv::tests
