#include "model/kv/transaction.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

#include "model/kv/range.h"
#include "transaction_samples.h"

namespace rkv::kv {
namespace {

using Kind = Step::Kind;
using Target = Compare::Target;

class TransactionTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TransactionTest);
  CPPUNIT_TEST(a_transaction_reads_when_no_branch_writes);
  CPPUNIT_TEST(revisions_and_ranges_need_a_total_order);
  CPPUNIT_TEST(keys_are_told_once_and_in_order);
  CPPUNIT_TEST(the_end_of_a_prefix);
  CPPUNIT_TEST(limits_are_kept);
  CPPUNIT_TEST_SUITE_END();

  static Step step(Kind kind) { return {kind, "k", "", 0, false}; }

  void a_transaction_reads_when_no_branch_writes() {
    CPPUNIT_ASSERT(only_reads({{}, {step(Kind::kGet)}, {}}));
    CPPUNIT_ASSERT(only_reads({{{.key = "k", .value = ""}}, {}, {}}));
    for (const Kind kind : {Kind::kPut, Kind::kDel, Kind::kIncr, Kind::kAppend, Kind::kDelRange}) {
      CPPUNIT_ASSERT(!only_reads({{}, {step(Kind::kGet), step(kind)}, {}}));
      CPPUNIT_ASSERT(!only_reads({{}, {step(Kind::kGet)}, {step(kind)}}));
    }
  }

  void revisions_and_ranges_need_a_total_order() {
    const auto needs = [](Target target) {
      return needs_total_order({{{.key = "k", .target = target, .value = ""}}, {}, {}});
    };
    CPPUNIT_ASSERT(needs(Target::kCreated) && needs(Target::kModified));
    CPPUNIT_ASSERT(!needs(Target::kExists) && !needs(Target::kVersion) && !needs(Target::kValue));
    for (const Kind kind : {Kind::kGet, Kind::kPut, Kind::kDel, Kind::kIncr, Kind::kAppend}) {
      CPPUNIT_ASSERT(!needs_total_order({{}, {step(kind)}, {step(kind)}}));
    }
    CPPUNIT_ASSERT(needs_total_order({{}, {step(Kind::kGet), step(Kind::kDelRange)}, {}}));
    CPPUNIT_ASSERT(needs_total_order({{}, {}, {step(Kind::kDelRange)}}));
  }

  void keys_are_told_once_and_in_order() {
    CPPUNIT_ASSERT((keys_of(sample_transaction()) ==
                    std::vector<std::string>{"a", "append", "bb", "ccc", "dddd", "del", "e", "get",
                                             "incr", "put"}));
  }

  void the_end_of_a_prefix() {
    const auto end_of_prefix = [](std::string_view prefix) { return Range::of_prefix(prefix).end; };
    CPPUNIT_ASSERT_EQUAL(std::string("b"), end_of_prefix("a"));
    CPPUNIT_ASSERT_EQUAL(std::string("ac"), end_of_prefix("ab"));
    CPPUNIT_ASSERT_EQUAL(std::string("b"), end_of_prefix("a\xFF\xFF"));
    CPPUNIT_ASSERT_EQUAL(std::string("a\x80"), end_of_prefix("a\x7F"));
    CPPUNIT_ASSERT_EQUAL(std::string(), end_of_prefix(""));
    CPPUNIT_ASSERT_EQUAL(std::string(), end_of_prefix("\xFF\xFF"));
  }

  void limits_are_kept() {
    const auto is_valid = [](const Transaction& it) { return validate_transaction(it).ok(); };
    const auto step = [](Step::Kind kind, std::string key, std::string value = "") {
      return Transaction{{}, {{kind, std::move(key), std::move(value), 0, false}}, {}};
    };
    const Step get{Step::Kind::kGet, "k", "", 0, false};
    const Step range{Step::Kind::kDelRange, "", "", 0, false};
    const std::string long_key(kKeySizeMax + 1, 'k');
    const std::string long_value(kValueSizeMax + 1, 'v');
    CPPUNIT_ASSERT(is_valid({{}, {range}, {range}}));
    CPPUNIT_ASSERT(!is_valid({}));
    CPPUNIT_ASSERT(!is_valid({{}, std::vector<Step>(kStepsMax + 1, get), {}}));
    CPPUNIT_ASSERT(!is_valid({{}, {}, std::vector<Step>(kStepsMax + 1, get)}));
    CPPUNIT_ASSERT(
        !is_valid({std::vector<Compare>(kComparesMax + 1, {.key = "k", .value = ""}), {}, {}}));
    CPPUNIT_ASSERT(!is_valid({{}, {range, range}, {}}) && !is_valid({{}, {}, {range, range}}));
    CPPUNIT_ASSERT(!is_valid(step(Step::Kind::kGet, "")));
    CPPUNIT_ASSERT(!is_valid(step(Step::Kind::kGet, long_key)));
    CPPUNIT_ASSERT(!is_valid(step(Step::Kind::kDelRange, long_key)));
    CPPUNIT_ASSERT(!is_valid(step(Step::Kind::kDelRange, "", long_key)));
    CPPUNIT_ASSERT(!is_valid(step(Step::Kind::kPut, "k", long_value)));
    CPPUNIT_ASSERT(!is_valid(step(Step::Kind::kAppend, "k", long_value)));
    CPPUNIT_ASSERT(!is_valid({{{.key = "", .value = ""}}, {get}, {}}));
    CPPUNIT_ASSERT(!is_valid({{{.key = long_key, .value = ""}}, {get}, {}}));
    CPPUNIT_ASSERT(!is_valid(
        {{{.key = "k", .target = Compare::Target::kValue, .value = long_value}}, {get}, {}}));
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(TransactionTest);

}  // namespace
}  // namespace rkv::kv
