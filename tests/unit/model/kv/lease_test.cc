#include "model/kv/lease.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/memory_store.h"
#include "store/machine/lease_evaluation.h"
#include "store/machine/state_machine.h"

namespace rkv::kv {
namespace {

class LeaseTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LeaseTest);
  CPPUNIT_TEST(a_revoke_removes_the_keys_at_one_position);
  CPPUNIT_TEST(an_expiry_is_void_after_a_renewal);
  CPPUNIT_TEST(a_put_takes_a_key_off_its_lease_and_an_increment_does_not);
  CPPUNIT_TEST(a_transaction_with_a_missing_lease_changes_nothing);
  CPPUNIT_TEST(a_transaction_compares_the_lease);
  CPPUNIT_TEST(a_lease_has_a_limited_number_of_keys);
  CPPUNIT_TEST(a_repeated_grant_gets_the_same_lease);
  CPPUNIT_TEST(only_the_owner_and_admins_use_a_lease);
  CPPUNIT_TEST(new_ids_never_change);
  CPPUNIT_TEST(a_level_is_void_after_a_change_of_members);
  CPPUNIT_TEST(a_compaction_hides_the_history_below_it);
  CPPUNIT_TEST(wrong_orders_are_no_commands);
  CPPUNIT_TEST(names_are_hexadecimal);
  CPPUNIT_TEST_SUITE_END();

  void a_revoke_removes_the_keys_at_one_position() {
    store_.keep_history(1 << 20);
    const LeaseId id = grant();
    run({}, {leased("b", id), leased("a", id), Step::put("c", "1")});
    const Applied revoked = order(Command::Kind::kRevoke, {{id}});
    CPPUNIT_ASSERT(revoked.version == 2 && store_.keys() == 1);
    const EventPage page = store_.events({.range = {}, .from = revoked.position});
    CPPUNIT_ASSERT(page.events.size() == 2 && page.events[0].key == "a" && !page.events[1].entry);
    CPPUNIT_ASSERT(order(Command::Kind::kRevoke, {{id}}).outcome == Applied::Outcome::kNotFound);
  }

  void an_expiry_is_void_after_a_renewal() {
    const LeaseId id = grant();
    const Position granted = store_.applied();
    run({}, {leased("key", id)});
    const Applied renewal = order(Command::Kind::kRenew, {{id, id + 1}});
    CPPUNIT_ASSERT_EQUAL(xdr::encode(Renewed{{5000, 0}}), *renewal.result);
    order(Command::Kind::kExpire, {{id}, 0, granted});
    CPPUNIT_ASSERT_EQUAL(id, lease_of("key"));
    order(Command::Kind::kExpire, {{id}, 0, renewal.position});
    CPPUNIT_ASSERT(store_.keys() == 0 && store_.coordination().leases().rows().empty());
  }

  void a_put_takes_a_key_off_its_lease_and_an_increment_does_not() {
    const LeaseId id = grant();
    const LeaseId other = grant();
    run({}, {leased("put", id), leased("incr", id), leased("append", id), leased("moved", id)});
    apply({Command::Kind::kPut, {}, "put", "2"});
    run({}, {Step::incr("incr", 1), Step::append("append", "x"), leased("moved", other)});
    CPPUNIT_ASSERT(lease_of("put") == 0 && lease_of("incr") == id && lease_of("moved") == other);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2}, order(Command::Kind::kRevoke, {{id}}).version);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2}, store_.keys());
  }

  void a_transaction_with_a_missing_lease_changes_nothing() {
    const Applied applied = run({}, {Step::put("a", "1"), leased("b", 0xabc)});
    CPPUNIT_ASSERT(applied.outcome == Applied::Outcome::kNotFound && store_.keys() == 0);
    CPPUNIT_ASSERT_EQUAL(no_such_lease(0xabc).reason(), *applied.result);
  }

  void a_transaction_compares_the_lease() {
    const LeaseId id = grant();
    run({}, {leased("key", id)});
    const auto is = [](const char* key, LeaseId lease) {
      return Compare{key, Compare::Target::kLease, Compare::Relation::kEqual, lease, {}};
    };
    run({is("key", id + 1)}, {Step::put("wrong", "")});
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{1}, store_.keys());
    run({is("key", id), is("absent", 0)}, {Step::put("right", "")});
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2}, store_.keys());
  }

  void a_lease_has_a_limited_number_of_keys() {
    const LeaseId id = grant();
    for (std::size_t i = 0; i < kLeaseKeysMax; ++i) run({}, {leased(std::to_string(i), id)});
    CPPUNIT_ASSERT(run({}, {leased("more", id)}).outcome == Applied::Outcome::kOverLimit);
    CPPUNIT_ASSERT(run({}, {leased("0", id)}).outcome == Applied::Outcome::kApplied);
  }

  void a_repeated_grant_gets_the_same_lease() {
    const Command command = Command::of_lease(Command::Kind::kGrant, {{0}, 5000}, {7, 1, 1});
    const LeaseId id = apply(command).version;
    CPPUNIT_ASSERT_EQUAL(id, apply(command).version);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, store_.coordination().leases().rows().size());
    CPPUNIT_ASSERT(order(Command::Kind::kGrant, {{id}, 5000}).outcome ==
                   Applied::Outcome::kInvalid);
  }

  // Replicas of different releases must agree on them.
  void only_the_owner_and_admins_use_a_lease() {
    using enum Command::Kind;
    const auto as = [this](std::string caller, Command command) {
      command.caller = std::move(caller);
      return apply(command);
    };
    const LeaseId id = as("name a", Command::of_lease(kGrant, {{0}, kTtlMsMin})).version;
    const Command put{
        .kind = kTransaction,
        .operation = {},
        .key = {},
        .value = {},
        .transaction = std::make_shared<const Transaction>(Transaction{{}, {leased("k", id)}, {}})};
    const Command renewal = Command::of_lease(kRenew, {{id}});
    for (const Command& each : {put, renewal}) {
      CPPUNIT_ASSERT(as("name a", each).outcome == Applied::Outcome::kApplied);
      CPPUNIT_ASSERT(as("", each).outcome == Applied::Outcome::kApplied);
      CPPUNIT_ASSERT(as("name b", each).outcome == Applied::Outcome::kDenied);
    }
    CPPUNIT_ASSERT(as("name b", Command::of_lease(kRevoke, {{id}})).outcome ==
                   Applied::Outcome::kDenied);
    CPPUNIT_ASSERT(store_.keys() == 1);
    const Command of_nobody = Command::of_lease(kRevoke, {{grant()}});
    CPPUNIT_ASSERT(as("name b", of_nobody).outcome == Applied::Outcome::kApplied);
  }

  void new_ids_never_change() {
    LeaseTable leases;
    CPPUNIT_ASSERT_EQUAL(LeaseId{0x558b4f5c02dc638e}, new_lease_id(leases, 1));
    leases.change({0x558b4f5c02dc638e, Lease{}});
    CPPUNIT_ASSERT_EQUAL(LeaseId{0x558b4f5c02dc638e} + 1, new_lease_id(leases, 1));
  }

  void a_level_is_void_after_a_change_of_members() {
    Command level{Command::Kind::kLevel, {}, {}, {}};
    level.level = kLevelOfLeases;
    level.position = 9;
    CPPUNIT_ASSERT(apply(level).outcome == Applied::Outcome::kInvalid);
    CPPUNIT_ASSERT_EQUAL(Level{0}, store_.coordination().marks().level);
    level.position = store_.members().slot;
    apply(level);
    CPPUNIT_ASSERT_EQUAL(kLevelOfLeases, store_.coordination().marks().level);
  }

  void a_compaction_hides_the_history_below_it() {
    store_.keep_history(1 << 20);
    for (int i = 0; i < 3; ++i) apply({Command::Kind::kPut, {}, "key", "v"});
    Command compact{Command::Kind::kCompact, {}, {}, {}};
    compact.position = 4;
    CPPUNIT_ASSERT(apply(compact).outcome == Applied::Outcome::kInvalid);
    compact.position = 3;
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, apply(compact).version);
    compact.position = 2;
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{3}, apply(compact).version);
    CPPUNIT_ASSERT_EQUAL(Position{3}, store_.events({.range = {}, .from = 2}).oldest);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, store_.events({.range = {}, .from = 3}).events.size());
  }

  void wrong_orders_are_no_commands() {
    const auto is_valid = [](Command::Kind kind, LeaseOrder order) {
      return validate_command(encode_command(Command::of_lease(kind, std::move(order)))).ok();
    };
    CPPUNIT_ASSERT(is_valid(Command::Kind::kGrant, {{0}, kTtlMsMin}));
    CPPUNIT_ASSERT(!is_valid(Command::Kind::kGrant, {{0}, kTtlMsMin - 1}));
    CPPUNIT_ASSERT(!is_valid(Command::Kind::kGrant, {{0}, kTtlMsMax + 1}));
    CPPUNIT_ASSERT(!is_valid(Command::Kind::kGrant, {{}, kTtlMsMin}));
    CPPUNIT_ASSERT(!is_valid(Command::Kind::kRevoke, {{1, 2}}));
    CPPUNIT_ASSERT(!is_valid(Command::Kind::kExpire, {}));
  }

  void names_are_hexadecimal() {
    CPPUNIT_ASSERT_EQUAL(std::string("a0f"), lease_name(0xa0f));
    CPPUNIT_ASSERT(parse_lease_name("00A0f") == LeaseId{0xa0f});
    for (const char* wrong : {"", "0", "-1", "1 ", "g", "10000000000000000"}) {
      CPPUNIT_ASSERT_MESSAGE(wrong, !parse_lease_name(wrong));
    }
  }

 private:
  static Step leased(std::string key, LeaseId id) {
    Step step = Step::put(std::move(key), "1");
    step.lease = id;
    return step;
  }
  // Each command goes through its encoding.
  Applied apply(const Command& command) {
    Applied result;
    machine_.apply(store_.applied() + 1, decode_command(encode_command(command)).value(),
                   [&result](const Applied& applied) { result = applied; });
    return result;
  }
  Applied order(Command::Kind kind, LeaseOrder order) {
    return apply(Command::of_lease(kind, std::move(order)));
  }
  LeaseId grant() { return order(Command::Kind::kGrant, {{0}, 5000}).version; }
  Applied run(std::vector<Compare> compares, std::vector<Step> steps) {
    return apply({Command::Kind::kTransaction,
                  {},
                  {},
                  {},
                  std::make_shared<const Transaction>(
                      Transaction{std::move(compares), std::move(steps), {}})});
  }
  LeaseId lease_of(const std::string& key) {
    std::optional<LeaseId> lease;
    store_.get(key, [&lease](const Entry* entry) {
      if (entry != nullptr) lease = entry->lease;
    });
    CPPUNIT_ASSERT_MESSAGE(key + " is missing", lease.has_value());
    return lease.value_or(0);
  }

  MemoryStore store_;
  StateMachine machine_{store_, {}};
};
CPPUNIT_TEST_SUITE_REGISTRATION(LeaseTest);

}  // namespace
}  // namespace rkv::kv
