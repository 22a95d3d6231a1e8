#include "rkv/history/agreement.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <vector>

namespace rkv::cli {
namespace {

class AgreementTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(AgreementTest);
  CPPUNIT_TEST(the_majority_outvotes_a_wrong_clock);
  CPPUNIT_TEST(near_answers_give_their_median);
  CPPUNIT_TEST(wide_bounds_narrow_an_answer_but_break_no_tie);
  CPPUNIT_TEST_SUITE_END();

  // In each order of the answers. They may be off by 3.
  static void expect(Interval bounds, bool has_majority, std::vector<Interval> answers) {
    std::ranges::sort(answers);
    do {
      std::vector<Opinion> opinions;
      opinions.reserve(answers.size());
      for (const Interval& each : answers)
        opinions.push_back({each, {each.low - 3, each.high + 3}});
      const Agreement found = find_agreement(opinions, true);
      CPPUNIT_ASSERT(found.bounds == bounds && found.has_majority == has_majority);
    } while (std::ranges::next_permutation(answers).found);
  }

  void the_majority_outvotes_a_wrong_clock() {
    expect({50, 50}, true, {{10, 10}, {50, 50}, {50, 50}});
    expect({10, 50}, false, {{10, 10}, {50, 50}});
    expect({10, 90}, false, {{10, 10}, {50, 50}, {90, 90}});
    expect({10, 90}, false, {{10, 10}, {50, 50}, {50, 50}, {90, 90}});
  }

  void near_answers_give_their_median() {
    expect({51, 51}, true, {{50, 50}, {51, 51}, {53, 53}});
    expect({56, 56}, true, {{50, 50}, {56, 56}});
    expect({50, 57}, false, {{50, 50}, {57, 57}});
  }

  void wide_bounds_narrow_an_answer_but_break_no_tie() {
    expect({50, 50}, true, {{5, 99}, {5, 99}, {50, 50}});
    expect({40, 60}, true, {{5, 60}, {40, 99}});
    expect({10, 50}, false, {{5, 99}, {10, 10}, {50, 50}});
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(AgreementTest);

}  // namespace
}  // namespace rkv::cli
