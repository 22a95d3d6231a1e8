#include "client/status/recent_view.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>
#include <vector>

#include "client/status/notes_view.h"
#include "etcd/failure_window.h"
#include "server/service/gateway_list.h"

namespace rkv::client {
namespace {

class RecentViewTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RecentViewTest);
  CPPUNIT_TEST(equal_events_of_one_moment_are_one);
  CPPUNIT_TEST(a_gateway_is_silent_if_no_replica_hears_it);
  CPPUNIT_TEST(a_silent_gateway_is_forgotten_or_makes_room);
  CPPUNIT_TEST(the_newest_notes_count);
  CPPUNIT_TEST(a_gateway_fails_while_most_of_its_latest_calls_do);
  CPPUNIT_TEST_SUITE_END();

  void the_newest_notes_count() {
    CPPUNIT_ASSERT_EQUAL(std::string(), NotesView::of({{{1}, Notes()}}).text());
    const Notes older{true, 900'000, {1, "old.dump", "another file"}};
    const Notes newer{true, 7200, {86'400, "new.dump"}};
    CPPUNIT_ASSERT_EQUAL(std::string("last backup: 2 h ago\n"
                                     "restored at 1970-01-02 00:00:00 UTC from new.dump\n"
                                     "warning: replica 2: another file\n"),
                         NotesView::of({{{1}, newer}, {{2}, older}, {{3}, Notes()}}).text());
  }

  void a_gateway_fails_while_most_of_its_latest_calls_do() {
    etcd::FailureWindow window;
    const auto fails_after = [&window](std::uint64_t ended, std::uint64_t failed) {
      window.add_step({ended, failed});
      return window.mostly_fails();
    };
    CPPUNIT_ASSERT(!fails_after(9, 9) && fails_after(19, 10) && !fails_after(20, 10));
    for (std::size_t i = 0; i < etcd::FailureWindow::kSteps; ++i) {
      CPPUNIT_ASSERT(fails_after(120, 110));
    }
    CPPUNIT_ASSERT(!fails_after(120, 110));
  }

  void equal_events_of_one_moment_are_one() {
    const RecentView view = RecentView::of(
        {{{2}, {{}, {{9000, true, "down"}, {8000, true, "down"}, {100, false, "back"}}}},
         {{1}, {{}, {{8900, true, "down"}, {5000, false, "back"}}}}});
    std::string text;
    for (const auto& [happening, replicas] : view.events) {
      text += happening.text;
      for (const std::uint32_t id : replicas) text += std::to_string(id);
    }
    CPPUNIT_ASSERT_EQUAL(std::string("down12down2back1back2"), text);
  }

  void a_gateway_is_silent_if_no_replica_hears_it() {
    const Recent first{{{"a:1", 60'000}, {"b:1", 60'000}}, {}};
    CPPUNIT_ASSERT(RecentView::of({{{1}, first}}).gateway_warning().starts_with("all gateways"));
    CPPUNIT_ASSERT_EQUAL(
        std::string("1 of 2 gateways is silent: start rkv-etcd at b:1"),
        RecentView::of({{{1}, first}, {{2}, {{{"a:1", 500}}, {}}}}).gateway_warning());
  }

  void a_silent_gateway_is_forgotten_or_makes_room() {
    service::GatewayList list;
    const TimePoint start{1};
    for (std::size_t i = 0; i <= kGatewaysMax; ++i) list.heard(std::to_string(i), start);
    CPPUNIT_ASSERT_EQUAL(kGatewaysMax, list.at(start).size());
    list.heard("new", start + seconds(60));
    const std::vector<SeenGateway> later = list.at(start + seconds(3600));
    CPPUNIT_ASSERT(later.size() == 1 && later[0].address == "new" && later[0].is_silent());
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(RecentViewTest);

}  // namespace
}  // namespace rkv::client
