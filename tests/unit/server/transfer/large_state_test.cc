#include <cppunit/extensions/HelperMacros.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "server/transfer/daily_hash.h"
#include "server/transfer/state_comparer.h"
#include "server/transfer/state_fetcher.h"
#include "server/transfer/state_sender.h"
#include "unit/stepped_timers.h"

namespace rkv::transfer {
namespace {

// The disks of both sides. The state has one file of one byte.
class SlowStateDisks final : public env::StateSource, public env::StateSink {
 public:
  explicit SlowStateDisks(SteppedTimers& timers) : timers_(timers) {}

  void make_copy(CopyDone done) override {
    ++copies;
    timers_.after(hash_time, [done] { done(env::StateFiles{0, 7, {{"file", 1, {}}}}); });
  }
  void read(std::size_t /*file*/, std::uint64_t /*offset*/, std::size_t /*size*/,
            ReadDone done) override {
    timers_.after({}, [done] { done(std::string("x")); });
  }
  void drop_copy() override {}
  void begin(const env::StateFiles& /*files*/, BeginDone done) override {
    timers_.after({}, [this, done] {
      if (!has_room) return done(Status::unavailable("no room"));
      done(std::vector<std::uint64_t>{0});
    });
  }
  void append(std::size_t /*file*/, std::string /*part*/, Done done) override {
    timers_.after({}, [done] { done({}); });
  }
  void finish(Done done) override {
    timers_.after(check_time, [done] { done({}); });
  }

  Duration hash_time;
  Duration check_time;
  bool has_room = true;
  int copies = 0;

 private:
  SteppedTimers& timers_;
};

// Replica 1 calls the sender, which is replica 2.
class CallsOfSender final : public PeerCalls {
 public:
  CallsOfSender(StateSender& sender, SteppedTimers& timers) : sender_(sender), timers_(timers) {}

  std::vector<env::PeerState> states() const override { return {{ReplicaId{2}, true, {}, {}}}; }
  void state_files(ReplicaId /*to*/, const env::StateWanted& wanted,
                   Done<env::StateFiles> done) override {
    const auto end = [done = std::make_shared<Done<env::StateFiles>>(std::move(done))](
                         const Result<env::StateFiles>& files) {
      if (!*done) return;
      std::exchange(*done,
                    nullptr)({files.status(), files.ok() ? files.value() : env::StateFiles()});
    };
    timers_.after(kCopyTime, [end] { end(Status::unavailable("no answer in time")); });
    sender_.files(ReplicaId{1}, wanted, end);
  }
  void state_part(const env::StatePartWanted& wanted, Done<env::StatePart> done) override {
    sender_.part(ReplicaId{1}, wanted, [done](const Result<env::StatePart>& part) {
      done({part.status(), part.ok() ? part.value() : env::StatePart()});
    });
  }
  void state_changes(ReplicaId /*to*/, const protocol::ChangesWanted& /*wanted*/,
                     Done<protocol::ChangesPart> /*done*/) override {}
  void change_list(ReplicaId /*to*/, const protocol::ListRequest& /*request*/,
                   Done<protocol::ListAnswer> /*done*/) override {}
  void probe(const ReplicaAddress& /*address*/, std::function<void(bool)> /*done*/) override {}

 private:
  StateSender& sender_;
  SteppedTimers& timers_;
};

// A fetcher and a sender with a state that takes hours.
class LargeStateTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LargeStateTest);
  CPPUNIT_TEST(the_sender_may_hash_for_an_hour);
  CPPUNIT_TEST(the_log_is_kept_while_the_receiver_checks);
  CPPUNIT_TEST(a_receiver_without_room_waits_and_says_so);
  CPPUNIT_TEST(the_time_for_a_comparison_grows_with_the_state);
  CPPUNIT_TEST(a_state_without_comparisons_is_hashed_once_a_day);
  CPPUNIT_TEST_SUITE_END();

  void fetch_for(Duration time) {
    for (const TimePoint end = timers_.now() + time; timers_.now() < end && !is_complete_;) {
      fetcher_.need(0, {});
      timers_.pass(seconds(1));
      CPPUNIT_ASSERT_MESSAGE("the sender keeps its log", kept_until_ > timers_.now());
    }
  }

  void the_sender_may_hash_for_an_hour() {
    disks_.hash_time = seconds(3500);
    fetch_for(seconds(3600));
    CPPUNIT_ASSERT(is_complete_);
    CPPUNIT_ASSERT_EQUAL(1, disks_.copies);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, fetcher_.failures());
  }

  void the_log_is_kept_while_the_receiver_checks() {
    disks_.check_time = seconds(3500);
    fetch_for(seconds(3000));
    CPPUNIT_ASSERT_EQUAL(std::string("it checks the whole state of replica 2"),
                         fetcher_.progress());
    fetch_for(seconds(600));
    CPPUNIT_ASSERT(is_complete_);
  }

  void a_receiver_without_room_waits_and_says_so() {
    disks_.has_room = false;
    fetch_for(seconds(55));
    CPPUNIT_ASSERT(fetcher_.lacks_room() && fetcher_.progress().ends_with("no room"));
    CPPUNIT_ASSERT(disks_.copies <= 6);
    disks_.has_room = true;
    fetch_for(seconds(15));
    CPPUNIT_ASSERT(is_complete_ && !fetcher_.lacks_room());
  }

  void the_time_for_a_comparison_grows_with_the_state() {
    CPPUNIT_ASSERT(hash_time_max(0, 0) == seconds(1800));
    CPPUNIT_ASSERT(hash_time_max(10'000'000, std::uint64_t{32} << 30) > seconds(36'000));
  }

  void a_state_without_comparisons_is_hashed_once_a_day() {
    int hashes = 0;
    {
      DailyHash daily(timers_, [&hashes] { ++hashes; });
      timers_.pass(DailyHash::kInterval * 2 + seconds(1));
    }
    timers_.pass(DailyHash::kInterval);
    CPPUNIT_ASSERT_EQUAL(2, hashes);
  }

  SteppedTimers timers_;
  NullLogger logger_;
  SlowStateDisks disks_{timers_};
  TimePoint kept_until_ = kLongAgo;
  bool is_complete_ = false;
  StateSender sender_{
      disks_, [this](TimePoint until) { kept_until_ = until; }, timers_, logger_, {}};
  CallsOfSender calls_{sender_, timers_};
  StateFetcher fetcher_{{calls_, disks_, timers_, logger_, {}, [this] { is_complete_ = true; }}};
};

CPPUNIT_TEST_SUITE_REGISTRATION(LargeStateTest);

}  // namespace
}  // namespace rkv::transfer
