#include "etcd/upstream/cluster_view.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::etcd {
namespace {

class ClusterViewTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ClusterViewTest);
  CPPUNIT_TEST(a_lagging_or_overtaken_answer_is_of_the_same_cluster);
  CPPUNIT_TEST(lower_revisions_void_all_earlier_calls);
  CPPUNIT_TEST(another_id_tells_the_answers_of_earlier_calls_apart);
  CPPUNIT_TEST_SUITE_END();

  using Source = ClusterView::Source;

  void a_lagging_or_overtaken_answer_is_of_the_same_cluster() {
    const ClusterView::Mark early = view_.mark();
    CPPUNIT_ASSERT(answer(kFirst, 9) == Source::kPresent);
    CPPUNIT_ASSERT(view_.on_answer(early, kFirst, 8, true) == Source::kPresent);
    CPPUNIT_ASSERT(view_.on_answer(view_.mark(), kFirst, 3, false) == Source::kPresent);
    CPPUNIT_ASSERT(answer(kFirst, 9) == Source::kPresent);
    CPPUNIT_ASSERT(view_.seen() == 9 && view_.generation() == 0);
  }

  void lower_revisions_void_all_earlier_calls() {
    answer(kFirst, 9);
    view_.on_compaction(7);
    const ClusterView::Mark early = view_.mark();
    CPPUNIT_ASSERT(answer(kFirst, 8) == Source::kLowerRevisions);
    CPPUNIT_ASSERT(view_.on_answer(early, kFirst, 10, true) == Source::kFormer);
    CPPUNIT_ASSERT(view_.seen() == 8 && view_.seen_formerly() == 9 && view_.compacted() == 0);
  }

  void another_id_tells_the_answers_of_earlier_calls_apart() {
    answer(kFirst, 9);
    const ClusterView::Mark early = view_.mark();
    CPPUNIT_ASSERT(answer(kSecond, 2) == Source::kOtherId);
    CPPUNIT_ASSERT(view_.on_answer(early, kFirst, 10, true) == Source::kFormer);
    CPPUNIT_ASSERT(view_.on_answer(early, {}, 10, true) == Source::kFormer);
    CPPUNIT_ASSERT(view_.on_answer(early, kSecond, 3, true) == Source::kPresent);
    CPPUNIT_ASSERT(view_.seen() == 3 && view_.generation() == 1);
  }

  Source answer(const ClusterId& cluster, Position present) {
    return view_.on_answer(view_.mark(), cluster, present, true);
  }

  static constexpr ClusterId kFirst{{1}};
  static constexpr ClusterId kSecond{{2}};
  ClusterView view_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(ClusterViewTest);

}  // namespace
}  // namespace rkv::etcd
