#include "os/net/listen_address.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

namespace rkv::net {
namespace {

// The addresses, apart by blanks, with a ? behind each that is optional; or the reason.
std::string found(const std::string& option, const std::string& host = "127.0.0.1") {
  const Result<std::vector<ListenAddress>> addresses = listen_addresses(option, host, 7411);
  if (!addresses.ok()) return addresses.status().reason();
  std::string text;
  for (const ListenAddress& each : addresses.value()) {
    text += (text.empty() ? "" : " ") + each.address.to_string() + (each.optional ? "?" : "");
  }
  return text;
}

class ListenAddressTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ListenAddressTest);
  CPPUNIT_TEST(a_port_alone_is_on_all_addresses);
  CPPUNIT_TEST(a_host_may_have_a_port);
  CPPUNIT_TEST(without_an_option_the_replicas_file_decides);
  CPPUNIT_TEST_SUITE_END();

 public:
  void a_port_alone_is_on_all_addresses() {
    for (const char* option : {"33200", ":33200", "*:33200"}) {
      CPPUNIT_ASSERT_EQUAL(std::string("0.0.0.0:33200 [::]:33200?"), found(option));
    }
    CPPUNIT_ASSERT_EQUAL(std::string("'*:70000': '70000' is not a port from 1 to 65535"),
                         found("70000"));
  }

  void a_host_may_have_a_port() {
    CPPUNIT_ASSERT_EQUAL(std::string("127.0.0.2:7411"), found("127.0.0.2"));
    CPPUNIT_ASSERT_EQUAL(std::string("127.0.0.2:7500"), found("127.0.0.2:7500"));
    CPPUNIT_ASSERT_EQUAL(std::string("[::1]:7500"), found("[::1]:7500"));
    CPPUNIT_ASSERT_EQUAL(std::string("[::1]:7411"), found("::1"));
  }

  void without_an_option_the_replicas_file_decides() {
    CPPUNIT_ASSERT_EQUAL(std::string("127.0.0.1:7411"), found(""));
    CPPUNIT_ASSERT_EQUAL(std::string("127.0.0.1:7411 [::1]:7411?"), found("", "localhost"));
    CPPUNIT_ASSERT_EQUAL(std::string("0.0.0.0:7411 [::]:7411?"), found("", "one.example"));
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(ListenAddressTest);

}  // namespace
}  // namespace rkv::net
