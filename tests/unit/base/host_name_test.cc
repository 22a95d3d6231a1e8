#include "base/host_name.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

#include "base/replicas_config.h"
#include "os/net/host_list.h"
#include "os/net/network.h"

namespace rkv {
namespace {

class HostNameTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(HostNameTest);
  CPPUNIT_TEST(takes_names_and_addresses);
  CPPUNIT_TEST(refuses_what_the_resolver_would_misread);
  CPPUNIT_TEST(all_readers_give_the_reason);
  CPPUNIT_TEST_SUITE_END();

 public:
  void takes_names_and_addresses() {
    for (const char* host : {"kv1", "kv-1.example.", "a_b", "010.example", "10.0.0.0", "::",
                             "2001:db8::7", "fe80::1%eth0", "::ffff:10.0.0.1", "1:2:3:4:5:6:7:8"}) {
      CPPUNIT_ASSERT_MESSAGE(host, check_host(host).ok());
    }
  }

  void refuses_what_the_resolver_would_misread() {
    for (const char* host : {"", "10.0.0.010", "127.1", "0x7f.0.0.1", "2130706433", "10.0.0.256",
                             "-x", "a b", "1::2::3", "1:2:3", "::ffff:10.0.0.01", "fe80::1%"}) {
      CPPUNIT_ASSERT_MESSAGE(host, !check_host(host).ok());
    }
  }

  void all_readers_give_the_reason() {
    for (const Status& padded : {parse_replicas("1 10.0.0.010\n", "file").status(),
                                 parse_replicas("10.0.0.010\n", "file").status(),
                                 net::parse_host_port("10.0.0.010:1", 1).status(),
                                 net::Network::parse("10.0.0.010/32").status()}) {
      CPPUNIT_ASSERT_MESSAGE(padded.reason(), padded.reason().contains("leading zero"));
    }
    for (const Status& heading : {parse_replicas("Name\n----\nkv1\n", "file").status(),
                                  net::parse_host_port("----", 1).status()}) {
      CPPUNIT_ASSERT_MESSAGE(heading.reason(), heading.reason().contains("dash"));
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(HostNameTest);

}  // namespace
}  // namespace rkv
