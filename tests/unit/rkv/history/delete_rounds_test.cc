#include "rkv/history/delete_rounds.h"

#include <cppunit/extensions/HelperMacros.h>

#include <deque>
#include <string>
#include <vector>

#include "base/limits.h"

namespace rkv::cli {
namespace {

class DeleteRoundsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(DeleteRoundsTest);
  CPPUNIT_TEST(rounds_are_joined_past_the_deletes_of_others);
  CPPUNIT_TEST(other_deletes_stay_apart);
  CPPUNIT_TEST_SUITE_END();

  static DeleteRound removal(Position revision, std::uint64_t keys, const char* first,
                             const char* last, Position first_created = 1) {
    const Deletion all{{revision, revision}, keys, first, last};
    return {revision, all, all, first_created};
  }
  // The last revision of the delete that begins with a full round at 10. From 100 on it is too
  // late.
  static Position end_after(const std::vector<DeleteRound>& newest_first,
                            std::uint64_t keys = kDelRangeMax) {
    std::deque<DeleteRound> later;
    const auto is_near = [](Position revision) { return revision < 100; };
    for (const DeleteRound& each : newest_first) join_round(each, later, is_near);
    join_round(removal(10, keys, "k/1", "k/3"), later, is_near);
    return later.back().wanted.revisions.last;
  }

  void rounds_are_joined_past_the_deletes_of_others() {
    CPPUNIT_ASSERT_EQUAL(Position{11}, end_after({removal(11, 1, "k/4", "k/4")}));
    CPPUNIT_ASSERT_EQUAL(
        Position{14},
        end_after({removal(15, 9, "k/8", "k/9"), removal(14, 9, "k/0-new", "k/7"),
                   removal(13, 9, "a/1", "a/9"), removal(12, kDelRangeMax, "k/5", "k/6"),
                   removal(11, 1, "k/4", "k/4")}));
  }

  void other_deletes_stay_apart() {
    CPPUNIT_ASSERT_EQUAL(Position{10}, end_after({removal(11, 9, "k/4", "k/5")}, kDelRangeMax - 1));
    DeleteRound after_undo = removal(12, kDelRangeMax, "k/1", "k/4");
    after_undo.half_key = "k/2";
    for (const DeleteRound& other :
         {after_undo, removal(11, 9, "m/1", "m/9"), removal(100, 9, "k/4", "k/5"),
          removal(12, 9, "k/1", "k/5", 11)}) {
      CPPUNIT_ASSERT_EQUAL(Position{10}, end_after({other}));
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(DeleteRoundsTest);

}  // namespace
}  // namespace rkv::cli
