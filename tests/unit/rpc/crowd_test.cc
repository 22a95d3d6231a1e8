#include "rpc/crowd.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::rpc {
namespace {

class RpcCrowdTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RpcCrowdTest);
  CPPUNIT_TEST(the_host_with_the_most_loses_its_oldest);
  CPPUNIT_TEST_SUITE_END();

  void the_host_with_the_most_loses_its_oldest() {
    Crowd crowd;
    crowd.add("quiet", {1, 10});
    crowd.add("flood", {3, 5});
    crowd.add("flood", {2, 7});
    CPPUNIT_ASSERT(crowd.oldest_of_largest() == 7U);
    CPPUNIT_ASSERT(crowd.oldest_of("quiet") == 10U);
    crowd.remove("flood", {2, 7});
    crowd.remove("flood", {3, 5});
    CPPUNIT_ASSERT(!crowd.oldest_of("flood"));
    CPPUNIT_ASSERT(crowd.oldest_of_largest() == 10U);
    crowd.remove("quiet", {1, 10});
    CPPUNIT_ASSERT(crowd.size() == 0 && !crowd.oldest_of_largest());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(RpcCrowdTest);

}  // namespace
}  // namespace rkv::rpc
