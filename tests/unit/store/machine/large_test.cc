// The higher bounds, and the limit of size, as the state machine applies them.

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "sim/memory_store.h"
#include "store/machine/evaluation.h"
#include "store/machine/size_limit.h"
#include "store/machine/state_machine.h"

namespace rkv::kv {
namespace {

class LargeTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LargeTest);
  CPPUNIT_TEST(only_a_marked_command_has_the_higher_bounds);
  CPPUNIT_TEST(a_plain_command_returns_no_long_value);
  CPPUNIT_TEST(ranges_of_a_branch_share_their_keys);
  CPPUNIT_TEST(removed_ranges_are_joined);
  CPPUNIT_TEST(the_limit_counts_what_a_command_adds);
  CPPUNIT_TEST(a_refusal_by_size_is_remembered);
  CPPUNIT_TEST(marks_without_a_limit_keep_their_encoding);
  CPPUNIT_TEST(sizes_are_read_and_written);
  CPPUNIT_TEST_SUITE_END();

  using Ended = Applied::Outcome;

  Applied apply(Command command) {
    Applied result;
    machine_.apply(store_.applied() + 1, std::move(command),
                   [&result](const Applied& applied) { result = applied; });
    return result;
  }
  static Command steps_command(std::vector<Step> steps, bool is_large = true) {
    Command command{Command::Kind::kTransaction, {}, {}, {}};
    command.transaction =
        std::make_shared<const Transaction>(Transaction{{}, std::move(steps), {}});
    command.is_large = is_large;
    return command;
  }
  Ended run(std::vector<Step> steps, bool is_large = true) {
    return apply(steps_command(std::move(steps), is_large)).outcome;
  }
  void set_limit(std::uint64_t bytes) {
    Command command{Command::Kind::kLimit, {}, {}, {}};
    command.size_limit = bytes;
    CPPUNIT_ASSERT(apply(decode_command(encode_command(command)).value()).outcome ==
                   Ended::kApplied);
  }

  void only_a_marked_command_has_the_higher_bounds() {
    Command put{Command::Kind::kPut,
                {},
                std::string(kLargeBounds.key_size, 'k'),
                std::string(kLargeBounds.value_size, 'v')};
    CPPUNIT_ASSERT(!validate_command(xdr::encode(put)).ok());
    put.is_large = true;
    CPPUNIT_ASSERT(decode_command(encode_command(put)).value().is_large);
    CPPUNIT_ASSERT(run({Step::put("a", std::string(kValueSizeMax, 'v'))}) == Ended::kApplied);
    CPPUNIT_ASSERT(run({Step::append("a", "v")}, false) == Ended::kOverLimit);
    CPPUNIT_ASSERT(run({Step::append("a", "v")}) == Ended::kApplied);
  }

  void a_plain_command_returns_no_long_value() {
    CPPUNIT_ASSERT(run({Step::put("a", std::string(kValueSizeMax + 1, 'v'))}) == Ended::kApplied);
    CPPUNIT_ASSERT(run({Step::del("a", true)}, false) == Ended::kOverLimit);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{1}, store_.keys());
    CPPUNIT_ASSERT(run({Step::del("a")}, false) == Ended::kApplied);
  }

  void ranges_of_a_branch_share_their_keys() {
    for (const char* prefix : {"a", "b", "c"}) {
      for (int i = 0; i < 6000; ++i)
        apply({Command::Kind::kPut, {}, prefix + std::to_string(i), ""});
    }
    const Applied applied = apply(
        steps_command({Step::del_range("a", "b"), Step::put("a1", ""), Step::del_range("a", "a2"),
                       Step::del_range("b", "c"), Step::del_range("c", "")}));
    const std::vector<StepResult> results = decode_result(*applied.result).value().results;
    CPPUNIT_ASSERT(results[0].removed == 6000 && !results[0].more);
    CPPUNIT_ASSERT(results[2].removed == 1 && !results[2].more);
    CPPUNIT_ASSERT(results[3].removed == 3999 && results[3].more);
    CPPUNIT_ASSERT(results[4].removed == 0 && results[4].more);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{8001}, store_.keys());
  }

  void removed_ranges_are_joined() {
    const std::vector<Range> joined = removed_ranges(
        {Step::del_range("m", "p"), Step::del_range("a", "d"), Step::del_range("b", "c"),
         Step::del_range("c", "e"), Step::del_range("h", "g"), Step::del_range("n", ""),
         Step::del_range("x", "y"), Step::del("f")});
    CPPUNIT_ASSERT((joined == std::vector<Range>{{"a", "e"}, {"m", ""}}));
  }

  void the_limit_counts_what_a_command_adds() {
    set_limit(2000);
    CPPUNIT_ASSERT(run({Step::put("a", std::string(1936, 'v'))}) == Ended::kOverSize);
    CPPUNIT_ASSERT(run({Step::put("a", std::string(1935, 'v'))}) == Ended::kApplied);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2000}, size_of_data(store_));
    CPPUNIT_ASSERT(apply(Command::of_lease(Command::Kind::kGrant, {{7}, 1000})).outcome ==
                   Ended::kOverSize);
    CPPUNIT_ASSERT(run({Step::append("a", std::string(101, 'v'))}) == Ended::kOverSize);
    CPPUNIT_ASSERT(run({Step::append("a", std::string(100, 'v'))}) == Ended::kApplied);
    set_limit(1);
    CPPUNIT_ASSERT(run({Step::del("a"), Step::put("b", "short")}) == Ended::kApplied);
    CPPUNIT_ASSERT(run({Step::put("b", "equal")}) == Ended::kApplied);
    CPPUNIT_ASSERT(run({Step::del("b")}) == Ended::kApplied);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, size_of_data(store_));
  }

  void a_refusal_by_size_is_remembered() {
    const Command put{Command::Kind::kPut, {5, 1, 1}, "a", "v"};
    set_limit(1);
    const Applied first = apply(put);
    set_limit(0);
    CPPUNIT_ASSERT(first.outcome == Ended::kOverSize && apply(put) == first);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, store_.keys());
  }

  void marks_without_a_limit_keep_their_encoding() {
    CPPUNIT_ASSERT_EQUAL(xdr::encode(std::uint64_t{8}, std::uint64_t{9}, std::uint32_t{0}),
                         xdr::encode(StateMarks{8, 9}));
    StateMarks decoded;
    CPPUNIT_ASSERT(xdr::decode(xdr::encode(StateMarks{8, 9, 10}), decoded).ok());
    CPPUNIT_ASSERT((decoded == StateMarks{8, 9, 10}));
  }

  void sizes_are_read_and_written() {
    CPPUNIT_ASSERT_EQUAL(std::string("1023 bytes"), size_text(1023));
    CPPUNIT_ASSERT_EQUAL(std::string("1023.9 KiB"), size_text((1U << 20U) - 1));
    CPPUNIT_ASSERT_EQUAL(std::string("1.5 GiB"), size_text(parse_size("1.5 gb").value_or(0)));
    CPPUNIT_ASSERT_EQUAL(std::string("16383.9 PiB"), size_text(UINT64_MAX));
    for (const char* text : {"", "G", "-1K", "nan", "inf", "1KK", "1 ", "1,5G"}) {
      CPPUNIT_ASSERT_MESSAGE(text, parse_size(text).value_or(1) == 1);
    }
  }

  MemoryStore store_;
  StateMachine machine_{store_, {}};
};
CPPUNIT_TEST_SUITE_REGISTRATION(LargeTest);

}  // namespace
}  // namespace rkv::kv
