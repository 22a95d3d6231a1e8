#include "server/api/write_watch.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>

#include "model/cluster/write_counters.h"

namespace rkv::api {
namespace {

class WriteWatchTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(WriteWatchTest);
  CPPUNIT_TEST(failures_are_reported_until_a_write_works);
  CPPUNIT_TEST(a_report_ends_on_an_idle_server);
  CPPUNIT_TEST(faults_of_a_client_do_not_count);
  CPPUNIT_TEST(a_delete_does_not_show_that_puts_work);
  CPPUNIT_TEST(writes_that_wait_are_reported_unless_others_work);
  CPPUNIT_TEST_SUITE_END();

 public:
  void failures_are_reported_until_a_write_works() {
    write(Status::unavailable("no leader"));
    CPPUNIT_ASSERT_EQUAL(std::string("a write failed 0 s ago: no leader"), watch_.problem(now_));
    CPPUNIT_ASSERT(watch_.trouble_age(now_) == milliseconds(1));
    pass(seconds(2));
    write(Status::unknown("no answer"));
    pass(seconds(1));
    CPPUNIT_ASSERT_EQUAL(std::string("2 writes failed, the last one 1 s ago: no answer"),
                         watch_.problem(now_));
    CPPUNIT_ASSERT(watch_.trouble_age(now_) == seconds(3));
    write({});
    CPPUNIT_ASSERT(!has_report());
    pass(seconds(4));
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{1}, watch_.worked());
    CPPUNIT_ASSERT(watch_.worked_age(now_) == seconds(4));
  }

  void a_report_ends_on_an_idle_server() {
    write(Status::unavailable("no leader"));
    pass(kWriteAgeMax - milliseconds(1));
    CPPUNIT_ASSERT(has_report());
    pass(milliseconds(1));
    CPPUNIT_ASSERT(!has_report());
    write(Status::unavailable("full"));
    CPPUNIT_ASSERT_EQUAL(std::string("a write failed 0 s ago: full"), watch_.problem(now_));
  }

  void faults_of_a_client_do_not_count() {
    write(Status::invalid("no number"));
    write({StatusCode::kOverLimit, "too long"});
    write({StatusCode::kExpired, "too old"});
    CPPUNIT_ASSERT(!has_report());
    write({StatusCode::kPartlyApplied, "not at replica 2"});
    write(Status::invalid("no number"));
    CPPUNIT_ASSERT(has_report());
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, watch_.worked());
  }

  void a_delete_does_not_show_that_puts_work() {
    write(Status::unavailable("full"));
    write({}, WriteWatch::Kind::kOnlyRemoves);
    CPPUNIT_ASSERT(has_report());
    write({});
    write(Status::unavailable("no leader"), WriteWatch::Kind::kOnlyRemoves);
    write({StatusCode::kNotFound, "no such key"}, WriteWatch::Kind::kOnlyRemoves);
    CPPUNIT_ASSERT(!has_report());
  }

  void writes_that_wait_are_reported_unless_others_work() {
    pass(seconds(60));
    watch_.begin(now_);
    pass(WriteWatch::kWaitMax - milliseconds(1));
    CPPUNIT_ASSERT(!has_report());
    watch_.begin(now_);
    pass(milliseconds(1));
    CPPUNIT_ASSERT_EQUAL(
        std::string("2 writes wait for other replicas or a disk, and none has worked for 2 s"),
        watch_.problem(now_));
    CPPUNIT_ASSERT(watch_.trouble_age(now_) == WriteWatch::kWaitMax);
    write({});
    CPPUNIT_ASSERT(!has_report());
  }

 private:
  void write(const Status& status, WriteWatch::Kind kind = WriteWatch::Kind::kAdds) {
    watch_.begin(now_);
    watch_.end(kind, status, now_);
  }
  void pass(Duration duration) { now_ = now_ + duration; }
  bool has_report() const {
    const bool has_line = !watch_.problem(now_).empty();
    CPPUNIT_ASSERT_EQUAL(has_line, watch_.trouble_age(now_).ns > 0);
    return has_line;
  }

  WriteWatch watch_;
  TimePoint now_{1'000'000'000};
};

CPPUNIT_TEST_SUITE_REGISTRATION(WriteWatchTest);

}  // namespace
}  // namespace rkv::api
