#include "server/api/result_shares.h"

#include <cppunit/extensions/HelperMacros.h>

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "server/api/result_sizes.h"

namespace rkv::api {
namespace {

class ResultSharesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ResultSharesTest);
  CPPUNIT_TEST(a_caller_at_all_replicas_stays_below_three_quarters);
  CPPUNIT_TEST(writes_under_way_count);
  CPPUNIT_TEST(a_write_that_fails_frees_nothing);
  CPPUNIT_TEST(full_windows_are_never_refused);
  CPPUNIT_TEST(a_thousand_new_clients_a_second_are_never_refused);
  CPPUNIT_TEST(replies_that_were_freed_at_another_replica_do_not_count);
  CPPUNIT_TEST(replies_under_way_count);
  CPPUNIT_TEST(a_value_under_way_counts_for_a_result);
  CPPUNIT_TEST_SUITE_END();

  static constexpr std::size_t kMib = 1 << 20;

  void a_caller_at_all_replicas_stays_below_three_quarters() {
    // Too many bytes, clients, and replies.
    for (const auto& [bytes, writes] :
         {std::pair<std::size_t, std::uint64_t>(kMib / 8, 1), {0, 1}, {0, 1000}}) {
      table_ = kv::SessionTable();
      std::array<ResultShares, 3> replicas;
      for (ResultShares& each : replicas) {
        for (bool is_taken = true; is_taken;) {
          ++client_;
          for (std::uint64_t i = 1; i <= writes; ++i) {
            is_taken = write(each, "greedy", {client_, i, 1}, bytes);
          }
        }
      }
      CPPUNIT_ASSERT(!table_.wants_epoch());
      CPPUNIT_ASSERT(write(replicas[0], "other", {++client_, 1, 1}, bytes));
    }
  }

  void writes_under_way_count() {
    std::size_t taken = 0;
    while (begin(shares_, "greedy", {++client_, 1, 1}, kMib).ok()) ++taken;
    CPPUNIT_ASSERT(taken > 1 && 3 * taken <= 24);
    CPPUNIT_ASSERT(!begin(shares_, "greedy", {}, kMib).ok());
    CPPUNIT_ASSERT(write(shares_, "other", {++client_, 1, 1}, kMib));
  }

  void a_write_that_fails_frees_nothing() {
    std::uint64_t next = 1;
    while (write(shares_, "greedy", {1, next, 1}, kMib)) ++next;
    CPPUNIT_ASSERT(begin(shares_, "greedy", {1, 1, 1}, kMib).ok());  // a retry
    const auto freeing = begin(shares_, "greedy", {1, next, next}, kMib);
    shares_.end(freeing.value(), {Status::unavailable("no leader"), {}, {}});
    CPPUNIT_ASSERT(!write(shares_, "greedy", {2, 1, 1}, kMib));
    CPPUNIT_ASSERT(write(shares_, "greedy", {1, next, next}, kMib));
    CPPUNIT_ASSERT(write(shares_, "greedy", {2, 1, 1}, kMib));
  }

  void full_windows_are_never_refused() {
    constexpr std::uint64_t kClients = 8;
    std::deque<std::pair<ResultShares::Ticket, OperationId>> waiting;
    for (std::uint64_t i = 0; i < 200'000; ++i) {
      const std::uint64_t sequence = i / kClients + 1;
      const OperationId id{i % kClients + 1, sequence, sequence > 1023 ? sequence - 1023 : 1};
      if (waiting.size() == kClients * 1024) {
        apply(shares_, waiting.front().first, waiting.front().second, 100);
        waiting.pop_front();
      }
      const auto ticket = begin(shares_, "gateway", id, 100);
      CPPUNIT_ASSERT(ticket.ok() && !shares_.take_wish_for_epoch({}, now_));
      waiting.emplace_back(ticket.value(), id);
    }
  }

  void a_thousand_new_clients_a_second_are_never_refused() {
    TimePoint begun = now_;
    for (int i = 0; i < 100'000; ++i) {
      now_ = now_ + milliseconds(1);
      const std::uint64_t first = kv::first_sequence_of(table_.epoch());
      CPPUNIT_ASSERT(write(shares_, "script", {++client_, first, first}, 0));
      if (!shares_.take_wish_for_epoch(seconds(10), now_)) continue;
      CPPUNIT_ASSERT(now_ - std::exchange(begun, now_) >= seconds(10));
      table_.begin_epoch(table_.epoch() + 1);
    }
  }

  // As loads that begin at a follower and end at the leader.
  void replies_that_were_freed_at_another_replica_do_not_count() {
    ResultShares leader;
    for (int load = 0; load < 200; ++load) {
      ++client_;
      for (std::uint64_t i = 1; i <= 1000; ++i) {
        CPPUNIT_ASSERT(write(shares_, "script", {client_, i, 1}, 0));
      }
      CPPUNIT_ASSERT(write(leader, "script", {client_, 1001, 1001}, 0));
    }
  }

  void replies_under_way_count() {
    const std::size_t half = kv::SessionLimits().replies_max / 2;
    std::size_t taken = 0;
    while (taken < 2 * half &&
           begin(shares_, "greedy", {taken / 1000 + 1, taken % 1000 + 1, 1}, 0).ok()) {
      ++taken;
    }
    CPPUNIT_ASSERT_EQUAL(half + 1, taken);
  }

  void a_value_under_way_counts_for_a_result() {
    ResultSizes sizes(1);
    const auto nothing = [](std::string_view) { return std::size_t{0}; };
    kv::Command reads{kv::Command::Kind::kTransaction, {}, {}, {}};
    reads.transaction = std::make_shared<const kv::Transaction>(
        kv::Transaction{{}, {kv::Step::get("k"), kv::Step::put("seen", "")}, {}});
    CPPUNIT_ASSERT(sizes.expect(reads, nothing, now_) < 100);
    const kv::Command put{kv::Command::Kind::kPut, {}, "k", std::string(kMib, 'v')};
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, sizes.expect(put, nothing, now_));
    CPPUNIT_ASSERT(sizes.expect(reads, nothing, now_) > kMib);
    CPPUNIT_ASSERT(sizes.expect(reads, nothing, now_ + seconds(3)) < 100);
  }

 private:
  Result<ResultShares::Ticket> begin(ResultShares& shares, const char* caller,
                                     const OperationId& id, std::size_t bytes) {
    return shares.begin({id, bytes, 3}, [caller] { return std::string(caller); }, table_, now_);
  }
  void apply(ResultShares& shares, ResultShares::Ticket ticket, const OperationId& id,
             std::size_t bytes) {
    const kv::Applied applied{kv::Applied::Outcome::kApplied, 1, 1,
                              std::make_shared<const std::string>(bytes, 'r')};
    table_.remember(id, applied);
    shares.end(ticket, {{}, applied, {}});
  }
  // False if it is refused.
  bool write(ResultShares& shares, const char* caller, const OperationId& id, std::size_t bytes) {
    const auto ticket = begin(shares, caller, id, bytes);
    if (ticket.ok()) apply(shares, ticket.value(), id, bytes);
    return ticket.ok();
  }

  kv::SessionTable table_;
  ResultShares shares_;
  TimePoint now_{1'000'000'000};
  std::uint64_t client_ = 0;
};

CPPUNIT_TEST_SUITE_REGISTRATION(ResultSharesTest);

}  // namespace
}  // namespace rkv::api
