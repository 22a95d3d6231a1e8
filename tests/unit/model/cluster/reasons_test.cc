#include "model/cluster/reasons.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

namespace rkv {
namespace {

// The sentences are those of the released programs.
class ReasonsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ReasonsTest);
  CPPUNIT_TEST(knows_the_refusals_of_a_full_disk);
  CPPUNIT_TEST(knows_the_problems_that_stop_puts);
  CPPUNIT_TEST_SUITE_END();

 public:
  void knows_the_refusals_of_a_full_disk() {
    const std::string of_one = "the disk of replica 3 is nearly full";
    const std::string of_many = "no majority of the replicas has room for writes";
    CPPUNIT_ASSERT_EQUAL(of_one, full_disk_of(ReplicaId{3}));
    CPPUNIT_ASSERT_EQUAL(of_many, std::string(kNoMajorityHasRoom));
    CPPUNIT_ASSERT(cause_of_refusal(of_one + ", and another replica leads") == Cause::kDiskFull);
    CPPUNIT_ASSERT(cause_of_refusal(of_many) == Cause::kDiskFull);
    CPPUNIT_ASSERT(cause_of_refusal("there is no leader") == Cause::kOther);
  }

  void knows_the_problems_that_stop_puts() {
    const std::string full =
        "the disk has less than 64 MiB free: only deletes are taken, and below 32 MiB nothing";
    CPPUNIT_ASSERT(cause_of_problem(full) == Cause::kDiskFull);
    CPPUNIT_ASSERT(full_disk_problem().starts_with(full));
    CPPUNIT_ASSERT(cause_of_problem("Redis takes no puts: its memory is full (maxmemory)") ==
                   Cause::kRedisTakesNoPuts);
    CPPUNIT_ASSERT(cause_of_problem("a write failed 9 s ago: " + full_disk_of(ReplicaId{3})) ==
                   Cause::kOther);
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(ReasonsTest);

}  // namespace
}  // namespace rkv
