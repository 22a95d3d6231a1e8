#include "etcd/proto/ranges.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

#include "base/limits.h"

namespace rkv::etcd {
namespace {

class EtcdRangesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(EtcdRangesTest);
  CPPUNIT_TEST(a_span_has_the_keys_that_etcd_means);
  CPPUNIT_TEST(a_span_goes_on_behind_its_longest_key);
  CPPUNIT_TEST(choosing_may_be_repeated);
  CPPUNIT_TEST_SUITE_END();

  void a_span_has_the_keys_that_etcd_means() {
    const std::vector<std::string> bounds = bounds_near_the_limit();
    for (const std::string& first : bounds) {
      for (const std::string& end : bounds) {
        if (!first.empty()) expect_span(first, end);
      }
    }
  }

  void a_span_goes_on_behind_its_longest_key() {
    const std::string last(kLargeBounds.key_size, 'k');
    const kv::Range rest = span_behind({"a", "z"}, last, false);
    CPPUNIT_ASSERT(rest.first.size() <= kLargeBounds.key_size && !rest.contains(last) &&
                   rest.contains("l"));
    CPPUNIT_ASSERT(
        span_behind({"a", ""}, std::string(kLargeBounds.key_size, '\xff'), false).is_empty());
    CPPUNIT_ASSERT((span_behind({"a", "z"}, "k", true) == kv::Range{"a", "k"}));
  }

  void choosing_may_be_repeated() {
    pb::RangeRequest call;
    call.set_sort_target(pb::RangeRequest::MOD);
    call.set_sort_order(pb::RangeRequest::DESCEND);
    call.set_max_mod_revision(8);
    call.set_limit(2);
    pb::RangeResponse reply;
    char key = 'a';
    for (const Position modified : {3, 7, 9, 5, 7, 7}) {
      fill_key_value(*reply.add_kvs(), std::string(1, key++), {"", 1, 1, modified});
      choose_pairs(call, reply);
    }
    CPPUNIT_ASSERT(reply.more() && reply.kvs_size() == 2);
    CPPUNIT_ASSERT_EQUAL(std::string("be"), reply.kvs(0).key() + reply.kvs(1).key());
  }

 private:
  static std::vector<std::string> bounds_near_the_limit() {
    std::vector<std::string> bounds = {"", std::string(1, '\0'), "k", "l"};
    for (const char fill : {'k', '\xff'}) {
      for (const char last : {'\0', 'k', '\xff'}) {
        bounds.push_back(std::string(kLargeBounds.key_size - 1, fill) + last);
        bounds.push_back(std::string(kLargeBounds.key_size, fill) + last);
      }
    }
    return bounds;
  }

  static void expect_span(const std::string& first, const std::string& end) {
    const kv::Range span = span_of(first, end);
    CPPUNIT_ASSERT(span.first.size() <= kLargeBounds.key_size &&
                   span.end.size() <= kLargeBounds.key_size);
    for (const std::string& key : bounds_near_the_limit()) {
      if (key.empty() || key.size() > kLargeBounds.key_size) continue;
      const bool is_meant =
          end.empty() ? key == first : key >= first && (end == std::string(1, '\0') || key < end);
      CPPUNIT_ASSERT_EQUAL(is_meant, span.contains(key));
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(EtcdRangesTest);

}  // namespace
}  // namespace rkv::etcd
