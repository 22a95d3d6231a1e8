#include "server/datadir/named_start.h"

#include <cppunit/extensions/HelperMacros.h>

#include <optional>
#include <string>

namespace rkv::datadir {
namespace {

class NamedStartTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(NamedStartTest);
  CPPUNIT_TEST(the_name_must_be_that_of_the_row);
  CPPUNIT_TEST(a_replica_without_a_row_starts_unless_it_is_a_stray);
  CPPUNIT_TEST(only_paxos_takes_a_name);
  CPPUNIT_TEST_SUITE_END();

  void expect_refusal(const ReplicaAddress& name, const std::string& end) const {
    const Status status = check_name(name, stored_);
    CPPUNIT_ASSERT(status.code() == StatusCode::kInvalid);
    CPPUNIT_ASSERT_MESSAGE(status.reason(), status.reason().ends_with(end));
  }

  void the_name_must_be_that_of_the_row() {
    CPPUNIT_ASSERT(check_name({{}, "kv2"}, stored_).ok());
    CPPUNIT_ASSERT(check_name({{}, "KV2"}, stored_).ok());
    expect_refusal({{}, "kv3"}, "rkv member move 4 kv3");
    expect_refusal({{}, "kv2", 7410, 7412}, "rkv member move 4 kv2:7410:7412");
    expect_refusal({{}, "kv2", 7411, 7413}, "rkv member move 4 kv2:7411:7413");
  }

  void a_replica_without_a_row_starts_unless_it_is_a_stray() {
    stored_.row = std::nullopt;
    CPPUNIT_ASSERT(check_name({{}, "kv3"}, stored_).ok());
    stored_.is_stray = true;
    expect_refusal({{}, "kv3"}, "rkv member move 4 kv3");
  }

  void only_paxos_takes_a_name() {
    for (const Replication replication : {Replication::kTwoPc, Replication::kForward}) {
      stored_.replication = replication;
      expect_refusal({{}, "kv2"}, "--name is for paxos only");
    }
  }

  StoredReplica stored_{{4}, Replication::kPaxos, ReplicaAddress{{4}, "kv2"}};
};

CPPUNIT_TEST_SUITE_REGISTRATION(NamedStartTest);

}  // namespace
}  // namespace rkv::datadir
