#pragma once

#include <cppunit/extensions/HelperMacros.h>

#include <string>

// CppUnit's most used macros, each as a single call. They check and report the same as the
// originals. Those build their message in place, even if the assertion holds, and that code takes
// a large part of the time to compile and run the tests.
//
// tests/tests.mk adds this file to the precompiled header. Tests include CppUnit as usual.

namespace rkv::tests {

// Throws CppUnit's exception if `has_failed`.
void fail_if(bool has_failed, const char* expression, const char* file, int line);
void fail_if(bool has_failed, const char* expression, const std::string& message, const char* file,
             int line);

template <typename Value>
[[gnu::noinline]] void fail_if_unequal(const Value& expected, const Value& actual, const char* file,
                                       int line) {
  if (CppUnit::assertion_traits<Value>::equal(expected, actual)) return;
  CppUnit::assertEquals(expected, actual, CppUnit::SourceLine(file, line), "");
}

// Adds a test, with a new fixture, to the suite that `context` builds. `method` must be a member of
// the class of that fixture, which the suite then owns.
using TestMethod = void (CppUnit::TestFixture::*)();
void add_test(CppUnit::TestSuiteBuilderContextBase& context, const char* name, TestMethod method,
              CppUnit::TestFixture* fixture);

}  // namespace rkv::tests

// Several suites in one unit may be registered in lines of the same number.
#undef CPPUNIT_UNIQUE_COUNTER
#define CPPUNIT_UNIQUE_COUNTER __COUNTER__

#undef CPPUNIT_ASSERT
#define CPPUNIT_ASSERT(condition) \
  ::rkv::tests::fail_if(!(condition), #condition, __FILE__, __LINE__)

#undef CPPUNIT_ASSERT_MESSAGE
#define CPPUNIT_ASSERT_MESSAGE(message, condition) \
  ::rkv::tests::fail_if(!(condition), #condition, (message), __FILE__, __LINE__)

#undef CPPUNIT_ASSERT_EQUAL
#define CPPUNIT_ASSERT_EQUAL(expected, actual) \
  ::rkv::tests::fail_if_unequal((expected), (actual), __FILE__, __LINE__)

#undef CPPUNIT_TEST
#define CPPUNIT_TEST(method)                                                              \
  ::rkv::tests::add_test(context, #method,                                                \
                         static_cast<::rkv::tests::TestMethod>(&TestFixtureType::method), \
                         context.makeFixture())
