#include "unit/compact_cppunit.h"

namespace rkv::tests {
namespace {

CppUnit::Message failure_of(const char* expression) {
  return {"assertion failed", std::string("Expression: ") + expression};
}

}  // namespace

void fail_if(bool has_failed, const char* expression, const char* file, int line) {
  if (has_failed) CppUnit::Asserter::fail(failure_of(expression), CppUnit::SourceLine(file, line));
}

void fail_if(bool has_failed, const char* expression, const std::string& message, const char* file,
             int line) {
  if (!has_failed) return;
  CppUnit::Message failure = failure_of(expression);
  failure.addDetail(message);
  CppUnit::Asserter::fail(failure, CppUnit::SourceLine(file, line));
}

void add_test(CppUnit::TestSuiteBuilderContextBase& context, const char* name, TestMethod method,
              CppUnit::TestFixture* fixture) {
  context.addTest(
      new CppUnit::TestCaller<CppUnit::TestFixture>(context.getTestNameFor(name), method, fixture));
}

}  // namespace rkv::tests
