#include "server/trace/filter.h"

#include <cppunit/extensions/HelperMacros.h>

#include <memory>
#include <string>

#include "replication/paxos/paxos_messages.h"
#include "server/trace/command_text.h"

namespace rkv::trace {

class TraceFilterTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TraceFilterTest);
  CPPUNIT_TEST(follows_one_write_through_the_batches_of_others);
  CPPUNIT_TEST(shows_heartbeats_only_if_asked);
  CPPUNIT_TEST(forgets_the_lowest_slot_beyond_its_limit);
  CPPUNIT_TEST(shows_only_a_higher_promise);
  CPPUNIT_TEST(each_category_has_its_own_quota);
  CPPUNIT_TEST_SUITE_END();

 public:
  void follows_one_write_through_the_batches_of_others() {
    Filter filter({kMine}, 0, {});
    CPPUNIT_ASSERT_EQUAL(std::string("accept ballot 1.1, slot 6: put key (5 bytes);"),
                         shown(filter, {kBallot, 5, {put_of(8), put_of(kMine), {}}, 4}));
    CPPUNIT_ASSERT_EQUAL(std::string(), shown(filter, {kBallot, 8, {put_of(8)}, 5}));
    CPPUNIT_ASSERT_EQUAL(std::string("chosen ballot 1.1, up to slot 8;"),
                         shown(filter, {kBallot, 9, {put_of(8)}, 8}));
    CPPUNIT_ASSERT_EQUAL(std::string(), shown(filter, {kBallot, 10, {}, 9}));
  }

  void shows_heartbeats_only_if_asked() {
    Filter plain({}, 4, {});
    CPPUNIT_ASSERT_EQUAL(std::string(), shown(plain, {kBallot, 5, {}, 4}));
    Filter asked({0, true}, 4, {});
    CPPUNIT_ASSERT_EQUAL(std::string("heartbeat ballot 1.1;"), shown(asked, {kBallot, 5, {}, 4}));
  }

  void forgets_the_lowest_slot_beyond_its_limit() {
    Filter filter({kMine}, 0, {});
    for (paxos::Slot slot = 1; slot <= Filter::kFollowedMax + 1; ++slot) {
      shown(filter, {kBallot, slot, {put_of(kMine)}, 0});
      CPPUNIT_ASSERT_EQUAL(slot <= Filter::kFollowedMax,
                           filter.shows_write({.name = "accepted", .slot = 1}));
    }
  }

  void shows_only_a_higher_promise() {
    Filter filter({}, 0, {2, {2}});
    const auto shows = [&filter](const paxos::Ballot& ballot) {
      return !filter.select({{"promise", Phrase::Topic::kPromise, ballot}}, {}, false).empty();
    };
    CPPUNIT_ASSERT(!shows({1, {3}}) && !shows({2, {2}}));
    CPPUNIT_ASSERT(shows({3, {1}}) && !shows({3, {1}}));
  }

  void each_category_has_its_own_quota() {
    using Category = TraceStep::Category;
    StepQuota quota(1);
    CPPUNIT_ASSERT(quota.reserve(Category::kOrdinary));
    CPPUNIT_ASSERT(!quota.reserve(Category::kOrdinary));
    CPPUNIT_ASSERT(quota.reserve(Category::kElection));
    quota.release(Category::kOrdinary);
    CPPUNIT_ASSERT(quota.reserve(Category::kOrdinary));
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{1}, quota.dropped());
  }

 private:
  static constexpr std::uint64_t kMine = 7;
  static constexpr paxos::Ballot kBallot{1, {1}};

  static paxos::Value put_of(std::uint64_t client) {
    const kv::Command put{kv::Command::Kind::kPut, {client, 1, 1}, "key", "value"};
    return {{1}, 1, 1, std::make_shared<const std::string>(kv::encode_command(put))};
  }

  static std::string shown(Filter& filter, const paxos::AcceptFields& accept) {
    std::string text;
    for (const Phrase& it :
         filter.select(kPaxosVocabulary.of_request(paxos::Accept(accept)), {2}, false)) {
      const std::string command = it.command == nullptr ? "" : command_text(*it.command);
      text += std::string(it.name) + " " + text_of(it, command) + ";";
    }
    return text;
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(TraceFilterTest);

}  // namespace rkv::trace
