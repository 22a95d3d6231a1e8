#include "os/net/zones.h"

#include <cppunit/extensions/HelperMacros.h>

#include <initializer_list>
#include <string>

namespace rkv::net {
namespace {

class ZonesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ZonesTest);
  CPPUNIT_TEST(the_edges_of_the_ranges);
  CPPUNIT_TEST(networks_may_lie_within_each_other);
  CPPUNIT_TEST(the_hosts_of_the_cluster_come_and_go);
  CPPUNIT_TEST(a_wrong_list_names_its_item);
  CPPUNIT_TEST_SUITE_END();

 public:
  void the_edges_of_the_ranges() {
    const Zones zones({}, loop_, resolver_, [] {});
    expect(zones, Zone::kTrusted, {"127.0.0.1", "127.255.0.9", "::1", "::ffff:127.0.0.1"});
    expect(zones, Zone::kPrivate,
           {"10.255.255.255", "172.31.255.254", "192.168.0.0", "169.254.255.254", "100.127.255.255",
            "fc00::7", "fdff::7", "febf::7", "::ffff:10.255.0.7"});
    expect(zones, Zone::kPublic,
           {"9.255.255.255", "11.0.0.0", "172.32.0.0", "100.63.255.255", "100.128.0.0",
            "2001:db8::7", "::ffff:203.0.113.7", "::a00:7"});
    CPPUNIT_ASSERT(zones.of(Address()) == Zone::kPublic);
  }

  void networks_may_lie_within_each_other() {
    const Zones zones(TrustList::parse("203.0.113.8/30, 203.0.113.0/25,2001:db8::/32").value(),
                      loop_, resolver_, [] {});
    expect(zones, Zone::kTrusted, {"203.0.113.0", "203.0.113.127", "2001:db8:ffff::1"});
    expect(zones, Zone::kPublic, {"203.0.113.128", "2001:db9::"});
  }

  void the_hosts_of_the_cluster_come_and_go() {
    int changes = 0;
    Zones zones({}, loop_, resolver_, [&changes] { ++changes; });
    changes = 0;
    zones.set_cluster_hosts({"203.0.113.7"});
    expect(zones, Zone::kTrusted, {"203.0.113.7"});
    zones.set_cluster_hosts({});
    expect(zones, Zone::kPublic, {"203.0.113.7"});
    CPPUNIT_ASSERT_EQUAL(2, changes);
  }

  void a_wrong_list_names_its_item() {
    for (const std::string item : {"10.0.0.0/33", "10.0.0.010", "-x", "kv1/8"}) {
      const Status status = TrustList::parse("kv1," + item).status();
      CPPUNIT_ASSERT_MESSAGE(item + ": " + status.reason(),
                             status.reason().contains(item.substr(0, item.find('/'))));
    }
  }

 private:
  static void expect(const Zones& zones, Zone zone, std::initializer_list<const char*> hosts) {
    for (const char* host : hosts) {
      CPPUNIT_ASSERT_MESSAGE(host, zones.of(Address::parse(host, 1).value()) == zone);
    }
  }

  EventLoop loop_;
  Resolver resolver_{loop_};
};

CPPUNIT_TEST_SUITE_REGISTRATION(ZonesTest);

}  // namespace
}  // namespace rkv::net
