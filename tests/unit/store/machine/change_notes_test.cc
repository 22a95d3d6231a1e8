#include "store/machine/change_notes.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <memory>
#include <string>

#include "base/random.h"
#include "sim/memory_store.h"
#include "store/machine/state_machine.h"

namespace rkv::kv {
namespace {

class ChangeNotesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ChangeNotesTest);
  CPPUNIT_TEST(a_key_is_noted_once);
  CPPUNIT_TEST(an_answer_has_whole_positions_and_a_limit);
  CPPUNIT_TEST(a_copy_catches_up_while_writes_go_on);
  CPPUNIT_TEST(impossible_changes_are_refused);
  CPPUNIT_TEST_SUITE_END();

  static Change put(const std::string& key) { return {key, Entry{"value", 1, 1, 1}}; }

  void a_key_is_noted_once() {
    ChangeNotes notes(10);
    notes.note(11, {put("a")}, {});
    const std::size_t bytes = notes.bytes();
    notes.note(12, {put("a")}, {});
    CPPUNIT_ASSERT_EQUAL(bytes, notes.bytes());
    notes.note(13, {{"a", std::nullopt}}, {});
    const StateChanges next = notes.next(13, 1000);
    CPPUNIT_ASSERT(next.changes.size() == 1 && !next.changes.front().entry);
    notes.forget_up_to(13);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, notes.bytes());
  }

  void an_answer_has_whole_positions_and_a_limit() {
    ChangeNotes notes(0);
    notes.note(2, {put("a"), put("b")}, {});
    notes.note(5, {put("c")}, {});
    const StateChanges first = notes.next(6, 1);
    CPPUNIT_ASSERT_EQUAL(Position{4}, first.reached);
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, first.changes.size());
    CPPUNIT_ASSERT_EQUAL(StateChanges::kPositionsMax, notes.next(1'000'000, 10'000).reached);
  }

  static Command draw_command(Random& random, std::uint64_t sequence) {
    Command command;
    command.kind = random.below(4) == 0 ? Command::Kind::kDel : Command::Kind::kPut;
    command.key = "key" + std::to_string(random.below(30));
    if (command.kind == Command::Kind::kPut) command.value = std::to_string(sequence);
    command.operation = {1 + random.below(3), sequence, sequence};
    return command;
  }

  void a_copy_catches_up_while_writes_go_on() {
    Random random(7);
    MemoryStore source;
    MemoryStore copy;
    StateMachine writer(source, {});
    StateMachine follower(copy, {});
    ChangeNotes notes(0);
    writer.watch([&notes](Position position, const auto& changes, const auto& replies) {
      notes.note(position, changes, replies);
    });
    const auto catch_up = [&] {
      notes.forget_up_to(copy.applied());
      follower.catch_up(StateChanges::decode(notes.next(source.applied(), 2000).encode()).value());
    };
    for (Position position = 1; position <= 500; ++position) {
      writer.apply(position, draw_command(random, position), {});
      if (random.below(40) == 0) catch_up();
    }
    while (copy.applied() < source.applied()) catch_up();
    follower.load_sessions();
    CPPUNIT_ASSERT(follower.sessions().digest() == writer.sessions().digest());
    StateHash expected;
    StateHash found;
    source.hash([&expected](const StateHash& hash) { expected = hash; });
    copy.hash([&found](const StateHash& hash) { found = hash; });
    CPPUNIT_ASSERT(expected.keys > 0 && found.hash == expected.hash);
  }

  void impossible_changes_are_refused() {
    const auto result = std::make_shared<const std::string>("steps");
    const Reply reply{{Applied::Outcome::kApplied, 2, 3, result}, 4};
    const std::string bytes = StateChanges{5, 6, {put("a")}, {{{1, 2}, reply}}}.encode();
    CPPUNIT_ASSERT(StateChanges::decode(bytes).value().replies.at(0).reply == reply);
    CPPUNIT_ASSERT(!StateChanges::decode(bytes.substr(0, bytes.size() - 4)).ok());
    CPPUNIT_ASSERT(!StateChanges::decode(StateChanges{5, 6, {put("")}, {}}.encode()).ok());
    CPPUNIT_ASSERT(!StateChanges::decode(StateChanges{5, 6, {}, {{{0, 2}, reply}}}.encode()).ok());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(ChangeNotesTest);

}  // namespace
}  // namespace rkv::kv
