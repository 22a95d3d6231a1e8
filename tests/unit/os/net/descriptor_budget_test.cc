#include "os/net/descriptor_budget.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <cstdint>
#include <string>

namespace rkv::net {
namespace {

struct TwoPorts {
  std::string fit(std::uint64_t descriptors) {
    return fit_to_descriptors(descriptors, 512,
                              {{"peer port", &peers, nullptr}, {"client port", &clients, &tls}});
  }
  std::size_t sum() const { return peers + clients + tls.under_way_max; }

  std::size_t peers = 1024;
  std::size_t clients = 16384;
  HandshakeLimits tls;
};

class NetDescriptorBudgetTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(NetDescriptorBudgetTest);
  CPPUNIT_TEST(limits_that_fit_stay);
  CPPUNIT_TEST(the_reserve_is_never_given_out);
  CPPUNIT_TEST(clients_cannot_take_the_share_of_peers);
  CPPUNIT_TEST(few_descriptors_leave_each_port_open);
  CPPUNIT_TEST_SUITE_END();

  void limits_that_fit_stay() {
    TwoPorts ports;
    const std::size_t wanted = ports.sum();
    CPPUNIT_ASSERT_EQUAL(std::string(), ports.fit(wanted + 512));
    CPPUNIT_ASSERT_EQUAL(wanted, ports.sum());
  }

  void the_reserve_is_never_given_out() {
    for (std::size_t descriptors = 700; descriptors < TwoPorts().sum() + 512; descriptors += 97) {
      TwoPorts ports;
      CPPUNIT_ASSERT(!ports.fit(descriptors).empty());
      CPPUNIT_ASSERT_EQUAL(descriptors - 512, ports.sum());
    }
  }

  void clients_cannot_take_the_share_of_peers() {
    TwoPorts ports;
    ports.clients = SIZE_MAX;
    ports.fit(1024);
    CPPUNIT_ASSERT_EQUAL(std::size_t{128}, ports.peers);
    CPPUNIT_ASSERT_EQUAL(std::size_t{288}, ports.clients);
    CPPUNIT_ASSERT_EQUAL(std::size_t{48}, ports.tls.per_host_max);
  }

  void few_descriptors_leave_each_port_open() {
    TwoPorts ports;
    CPPUNIT_ASSERT(ports.fit(8).contains("may be too few"));
    CPPUNIT_ASSERT(ports.peers > 0 && ports.clients > 0 && ports.tls.per_host_max > 0);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(NetDescriptorBudgetTest);

}  // namespace
}  // namespace rkv::net
