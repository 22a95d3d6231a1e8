#include "store/machine/state_machine.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/thresholds.h"
#include "contract/deferring_store.h"
#include "model/kv/transaction.h"
#include "sim/memory_store.h"

namespace rkv::kv {
namespace {

Command put_of(std::string key, std::string value) {
  return {Command::Kind::kPut, {}, std::move(key), std::move(value)};
}

Step step(Step::Kind kind, std::string key, std::string value = {}) {
  return {kind, std::move(key), std::move(value), 1, true};
}

std::shared_ptr<const Transaction> transaction_of(std::vector<Step> steps) {
  return std::make_shared<const Transaction>(Transaction{{}, std::move(steps), {}});
}

Command command_of(std::vector<Step> steps) {
  Command command;
  command.kind = Command::Kind::kTransaction;
  command.transaction = transaction_of(std::move(steps));
  return command;
}

// The values that the first steps told, "-" for none.
std::string told(const Applied& applied) {
  const Result<StepsResult> result = decode_result(*applied.result);
  CPPUNIT_ASSERT(result.ok());
  std::string values;
  for (const StepResult& each : result.value().results) {
    values += each.entry ? each.entry->value : "-";
  }
  return values;
}

// What is the same on every store is in tests/contract; this is about a store that answers late.
class StateMachineTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(StateMachineTest);
  CPPUNIT_TEST(later_commands_wait_for_the_first);
  CPPUNIT_TEST(reads_behind_applies_wait);
  CPPUNIT_TEST(a_read_passes_commands_that_cannot_change_its_keys);
  CPPUNIT_TEST(a_compare_needs_only_the_beginning_of_a_long_value);
  CPPUNIT_TEST(reads_do_not_hold_up_applies);
  CPPUNIT_TEST(commands_and_short_reads_pass_long_reads);
  CPPUNIT_TEST(commands_pass_reads_that_are_over_the_limit);
  CPPUNIT_TEST(values_that_are_not_needed_are_not_read);
  CPPUNIT_TEST(look_ups_behind_applies_wait);
  CPPUNIT_TEST(look_ups_need_no_store);
  CPPUNIT_TEST(a_transaction_holds_up_what_is_behind_it);
  CPPUNIT_TEST(a_transaction_that_is_read_sees_one_state);
  CPPUNIT_TEST(a_transaction_looks_at_so_many_bytes_of_values);
  CPPUNIT_TEST(a_transaction_that_is_read_waits_for_applies_before_it);
  CPPUNIT_TEST(a_scan_waits_for_applies_before_it);
  CPPUNIT_TEST(a_scan_that_is_not_the_last_page_leaves_a_pin);
  CPPUNIT_TEST(callback_may_apply_more);
  CPPUNIT_TEST(callbacks_end_with_the_state_machine);
  CPPUNIT_TEST_SUITE_END();

  void later_commands_wait_for_the_first() {
    std::vector<Position> done;
    for (Position position = 1; position <= 3; ++position) {
      machine_->apply(position, put_of("key " + std::to_string(position), "v"),
                      [&](const Applied& applied) { done.push_back(applied.position); });
    }
    // The keys of the later ones are read ahead.
    CPPUNIT_ASSERT(machine_->waiting() == 3 && store_.pending() == 3 && done.empty());
    store_.finish(2);
    CPPUNIT_ASSERT(done.empty());
    store_.finish(0);
    CPPUNIT_ASSERT(machine_->waiting() == 2 && store_.applied() == 1 && done.size() == 1);
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT((done == std::vector<Position>{1, 2, 3}));
  }

  void reads_behind_applies_wait() {
    std::string seen = "unanswered";
    machine_->apply(1, put_of("key", "value"), nullptr);
    machine_->read("key", [&](const Entry* entry, Position) { seen = entry->value; });
    CPPUNIT_ASSERT(machine_->waiting() == 2 && store_.pending() == 1);
    store_.finish(0);
    CPPUNIT_ASSERT_EQUAL(std::string("value"), seen);
  }

  void a_read_passes_commands_that_cannot_change_its_keys() {
    MemoryStore store;
    StateMachine machine(store, {});
    Step leased = Step::put("l", "v");
    leased.lease = 7;
    machine.apply(1, Command::of_lease(Command::Kind::kGrant, {{7}, 1000}), nullptr);
    machine.apply(2, command_of({leased, Step::put("a", "v")}), nullptr);
    machine.allow({0, 0});
    Command branches = command_of({});
    branches.transaction = std::make_shared<const Transaction>(
        Transaction{{Compare::absent("a")},
                    {Step::del("b"), Step::get("a")},
                    {Step::incr("c", 1), Step::del_range("d", "f"), Step::del_range("y", "")}});
    machine.apply(3, branches, nullptr);
    machine.apply(4, Command::of_lease(Command::Kind::kExpire, {{7}}), nullptr);
    std::string answered;
    const auto read_each = [&](const std::string& keys) {
      for (const char key : keys) {
        machine.read({&key, 1}, [&, key](const Entry*, Position position) {
          answered += key + std::to_string(position);
        });
      }
    };
    read_each("abcdeflz");
    machine.apply(5, put_of("f", "v"), nullptr);
    read_each("af");
    for (const char* other : {"g", "b"}) {
      machine.read(transaction_of({Step::get("a"), Step::get(other)}),
                   [&](const Applied& it) { answered += "T" + std::to_string(it.position); });
    }
    CPPUNIT_ASSERT_EQUAL(std::string("a4f4a5T5"), std::exchange(answered, {}));
    machine.allow({UINT64_MAX, UINT64_MAX});
    machine.allow({0, 0});
    machine.skip(6);
    read_each("bd");
    CPPUNIT_ASSERT_EQUAL(std::string("b4c4d4e4l4z4f5T5b6d6"), answered);
  }

  void a_compare_needs_only_the_beginning_of_a_long_value() {
    MemoryStore store;
    StateMachine machine(store, {});
    const std::string value(kValueSizeMax, 'v');
    machine.apply(1, put_of("long", value), nullptr);
    for (const std::size_t size : {std::size_t{0}, value.size() - 1, value.size()}) {
      const std::uint64_t before = machine.costs().work;
      std::optional<bool> is_equal;
      machine.read(
          std::make_shared<const Transaction>(
              Transaction{{Compare::value_is("long", value.substr(0, size))}, {}, {}}),
          [&](const Applied& it) { is_equal = decode_result(*it.result).value().succeeded; });
      CPPUNIT_ASSERT(is_equal == (size == value.size()));
      CPPUNIT_ASSERT(machine.costs().work - before <= size + 1);
    }
  }

  void reads_do_not_hold_up_applies() {
    bool is_read = false;
    machine_->read("key", [&](const Entry* entry, Position) { is_read = entry != nullptr; });
    machine_->apply(1, put_of("key", "value"), nullptr);
    CPPUNIT_ASSERT(store_.pending() == 2);
    store_.finish(1);
    CPPUNIT_ASSERT(store_.applied() == 1 && !is_read);
    store_.finish(0);
    CPPUNIT_ASSERT(is_read);
  }

  void commands_and_short_reads_pass_long_reads() {
    MemoryStore store;
    StateMachine machine(store, {});
    machine.apply(1, put_of("long", std::string(100'000, 'v')), nullptr);
    std::string order;
    const auto allow = [&](std::uint64_t work) {
      machine.allow({machine.costs().work + work, UINT64_MAX});
    };
    allow(0);
    for (int i = 0; i < 2; ++i) {
      machine.read("long", [&](const Entry*, Position) { order += 'G'; });
      machine.read(transaction_of({step(Step::Kind::kGet, "long")}),
                   [&](const Applied&) { order += 'T'; });
    }
    machine.apply(2, put_of("short", "v"), [&](const Applied&) { order += 'p'; });
    machine.read("short", [&](const Entry*, Position) { order += 'g'; });
    allow(50'000);
    // A long read has the first turn, so that commands cannot hold it up for ever.
    CPPUNIT_ASSERT_EQUAL(std::string("GpgT"), order);
    machine.apply(3, put_of("short", "v"), [&](const Applied&) { order += 'p'; });
    allow(1);
    CPPUNIT_ASSERT_EQUAL(std::string("GpgTGp"), order);
    allow(1);
    CPPUNIT_ASSERT(order == "GpgTGpT" && machine.waiting() == 0);
  }

  void commands_pass_reads_that_are_over_the_limit() {
    const std::size_t turn = Thresholds{}.work_per_turn;
    MemoryStore store;
    StateMachine machine(store, {});
    std::vector<Step> gets;
    while (gets.size() * kValueSizeMax <= kTxnValuesSizeMax) {
      gets.push_back(step(Step::Kind::kGet, std::to_string(gets.size())));
      machine.apply(gets.size(), put_of(gets.back().key, std::string(kValueSizeMax, 'v')), nullptr);
    }
    machine.allow({machine.costs().work, UINT64_MAX});
    for (int i = 0; i < 10; ++i) {
      machine.read(transaction_of(gets), [](const Applied& applied) {
        CPPUNIT_ASSERT(applied.outcome == Applied::Outcome::kOverLimit);
      });
    }
    machine.allow({machine.costs().work + turn, UINT64_MAX});
    machine.apply(gets.size() + 1, put_of("short", "v"), nullptr);
    machine.allow({machine.costs().work + turn, UINT64_MAX});
    CPPUNIT_ASSERT_EQUAL(machine.last_position(), store.applied());
    CPPUNIT_ASSERT(machine.waiting() > 0);
  }

  void values_that_are_not_needed_are_not_read() {
    struct CountingStore : MemoryStore {
      Found find(std::string_view key) const override {
        return is_loaded ? MemoryStore::find(key) : Found();
      }
      void load(Wanted wanted, std::move_only_function<void()> done) override {
        heads += wanted.keys.size() - wanted.values;
        is_loaded = true;
        done();
      }
      bool is_loaded = false;
      std::size_t heads = 0;
    } store;
    StateMachine machine(store, {});
    const Transaction transaction{
        {Compare::absent("a"), Compare::absent("b")}, {step(Step::Kind::kGet, "c")}, {}};
    machine.read(std::make_shared<const Transaction>(transaction), [](const Applied&) {});
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, store.heads);
  }

  void look_ups_behind_applies_wait() {
    std::optional<Applied> known;
    Command put = put_of("key", "value");
    put.operation = {7, 1, 1};
    machine_->apply(1, put, nullptr);
    machine_->look_up(put.operation, [&](const std::optional<Applied>& it) { known = it; });
    CPPUNIT_ASSERT(machine_->waiting() == 2 && !known);
    store_.finish(0);
    CPPUNIT_ASSERT(machine_->waiting() == 0 && store_.pending() == 0);
    CPPUNIT_ASSERT(known && known->position == 1);
  }

  void look_ups_need_no_store() {
    bool is_unknown = false;
    machine_->read("key", [](const Entry*, Position) {});  // does not hold it up
    machine_->look_up({7, 1, 1}, [&](const auto& known) { is_unknown = !known.has_value(); });
    CPPUNIT_ASSERT(is_unknown && store_.pending() == 1);
  }

  void a_transaction_holds_up_what_is_behind_it() {
    std::string first;
    std::string second;
    const auto read_both = [] {
      return command_of({step(Step::Kind::kGet, "a"), step(Step::Kind::kGet, "b")});
    };
    machine_->apply(1,
                    command_of({step(Step::Kind::kPut, "a", "1"), step(Step::Kind::kPut, "b", "1"),
                                step(Step::Kind::kDelRange, "c", "d")}),
                    nullptr);
    machine_->apply(2, read_both(), [&](const Applied& applied) { first = told(applied); });
    machine_->apply(3, put_of("b", "2"), nullptr);
    machine_->apply(4, read_both(), [&](const Applied& applied) { second = told(applied); });
    while (store_.pending() > 1) store_.finish(1);
    CPPUNIT_ASSERT(machine_->waiting() == 4 && store_.applied() == 0);
    while (store_.pending() > 0) store_.finish(store_.pending() - 1);
    CPPUNIT_ASSERT(store_.applied() == 4 && machine_->waiting() == 0);
    CPPUNIT_ASSERT_EQUAL(std::string("11"), first);
    CPPUNIT_ASSERT_EQUAL(std::string("12"), second);
  }

  void a_transaction_that_is_read_sees_one_state() {
    machine_->apply(
        1, command_of({step(Step::Kind::kPut, "a", "1"), step(Step::Kind::kPut, "b", "1")}),
        nullptr);
    while (store_.pending() > 0) store_.finish(0);
    std::string seen;
    machine_->read(transaction_of({step(Step::Kind::kGet, "a"), step(Step::Kind::kGet, "b")}),
                   [&](const Applied& applied) {
                     CPPUNIT_ASSERT_EQUAL(Position{1}, applied.position);
                     seen = told(applied);
                   });
    machine_->apply(
        2, command_of({step(Step::Kind::kPut, "a", "2"), step(Step::Kind::kPut, "b", "2")}),
        nullptr);
    store_.finish(0);
    while (store_.applied() < 2) store_.finish(store_.pending() - 1);
    CPPUNIT_ASSERT(seen.empty() || seen == "11");
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT_EQUAL(std::string("11"), seen);
  }

  // A short call can name many long values.
  void a_transaction_looks_at_so_many_bytes_of_values() {
    const std::string value(kValueSizeMax, 'v');
    std::vector<Step> told;
    std::vector<Step> seen;
    Position position = 0;
    for (const char key : std::string("abcdefghijklmnopq")) {
      const std::string name(1, key);
      machine_->apply(++position, put_of(name, value), nullptr);
      told.push_back(step(Step::Kind::kGet, name));
      seen.push_back({Step::Kind::kGet, name, {}, 0, false});
    }
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT_EQUAL(kTxnValuesSizeMax + kValueSizeMax, told.size() * kValueSizeMax);
    const auto outcome_of = [&](Transaction transaction) {
      Applied outcome;
      machine_->read(std::make_shared<const Transaction>(std::move(transaction)),
                     [&](const Applied& applied) { outcome = applied; });
      while (store_.pending() > 0) store_.finish(0);
      return outcome;
    };
    // Without their values they are no matter.
    CPPUNIT_ASSERT(outcome_of({{}, seen, seen}).outcome == Applied::Outcome::kApplied);
    // Also where the other branch runs.
    const Applied refused = outcome_of({{}, {seen[0]}, told});
    CPPUNIT_ASSERT(refused.outcome == Applied::Outcome::kOverLimit);
    CPPUNIT_ASSERT_EQUAL(std::string("the values that the transaction looks at have 17825792 "
                                     "bytes, the limit is 16777216"),
                         *refused.result);
    told.pop_back();
    CPPUNIT_ASSERT(outcome_of({{}, {seen[0]}, told}).outcome == Applied::Outcome::kApplied);
  }

  void a_transaction_that_is_read_waits_for_applies_before_it() {
    std::string seen;
    machine_->apply(1, put_of("a", "1"), nullptr);
    machine_->read(transaction_of({step(Step::Kind::kGet, "a"), step(Step::Kind::kGet, "none")}),
                   [&](const Applied& applied) { seen = told(applied); });
    CPPUNIT_ASSERT(machine_->waiting() == 2 && store_.pending() == 1);
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT_EQUAL(std::string("1-"), seen);
  }

  void a_scan_waits_for_applies_before_it() {
    std::vector<std::string> keys;
    machine_->apply(1, put_of("a", "1"), nullptr);
    machine_->scan({}, false, [&](ScanPage&& page) {
      CPPUNIT_ASSERT_EQUAL(Position{1}, page.position);
      for (const ScannedEntry& entry : page.entries) keys.push_back(entry.key);
    });
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, machine_->waiting());
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT(keys == std::vector<std::string>{"a"});
  }

  // Whether a state is kept shows when it is read after it has changed.
  bool is_kept(Position at) {
    Scan scan;
    scan.at = at;
    bool gone = true;
    machine_->scan(scan, true, [&](ScanPage&& page) { gone = page.gone; });
    while (store_.pending() > 0) store_.finish(0);
    return !gone;
  }

  void a_scan_that_is_not_the_last_page_leaves_a_pin() {
    machine_->apply(1, put_of("a", "1"), nullptr);
    machine_->apply(2, put_of("b", "1"), nullptr);
    while (store_.pending() > 0) store_.finish(0);
    Position next = 3;
    for (const bool pins : {false, true}) {
      for (const std::size_t entries_max : {1U, 2U}) {
        Scan scan;
        scan.entries_max = entries_max;
        Position at = 0;
        machine_->scan(scan, pins, [&](ScanPage&& page) {
          at = page.position;
          CPPUNIT_ASSERT_EQUAL(entries_max == 1, page.more);
        });
        while (store_.pending() > 0) store_.finish(0);
        machine_->apply(next++, put_of("a", "2"), nullptr);
        while (store_.pending() > 0) store_.finish(0);
        CPPUNIT_ASSERT_EQUAL(pins && entries_max == 1, is_kept(at));
      }
    }
  }

  void callback_may_apply_more() {
    bool second = false;
    std::string seen;
    machine_->apply(1, put_of("key", "one"), [&](const Applied&) {
      machine_->apply(2, put_of("key", "two"),
                      [&](const Applied& applied) { second = applied.version == 2; });
      machine_->read("key", [&](const Entry* entry, Position) { seen = entry->value; });
    });
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT(second);
    CPPUNIT_ASSERT_EQUAL(std::string("two"), seen);
  }

  void callbacks_end_with_the_state_machine() {
    bool called = false;
    machine_->read("key", [&](const Entry*, Position) { called = true; });
    machine_->apply(1, put_of("key", "one"), [&](const Applied&) { called = true; });
    machine_->read("key", [&](const Entry*, Position) { called = true; });
    machine_->look_up({7, 1, 1}, [&](const std::optional<Applied>&) { called = true; });
    machine_->read(transaction_of({step(Step::Kind::kGet, "a")}),
                   [&](const Applied&) { called = true; });
    machine_->scan({}, true, [&](ScanPage&&) { called = true; });
    machine_.reset();
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT(!called);
    CPPUNIT_ASSERT(store_.applied() == 0);
    machine_ = std::make_unique<StateMachine>(store_, StateMachine::Options());
    machine_->read(transaction_of({step(Step::Kind::kGet, "a"), step(Step::Kind::kGet, "b")}),
                   [&](const Applied&) { called = true; });
    machine_->scan({}, true, [&](ScanPage&&) { called = true; });
    machine_.reset();
    while (store_.pending() > 0) store_.finish(0);
    CPPUNIT_ASSERT(!called);
  }

  contract::DeferringStore store_;
  std::unique_ptr<StateMachine> machine_ =
      std::make_unique<StateMachine>(store_, StateMachine::Options());
};

CPPUNIT_TEST_SUITE_REGISTRATION(StateMachineTest);

}  // namespace
}  // namespace rkv::kv
