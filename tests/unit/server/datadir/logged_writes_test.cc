#include "server/datadir/logged_writes.h"

#include <cppunit/extensions/HelperMacros.h>

#include <functional>
#include <initializer_list>
#include <memory>
#include <string>

#include "contract/temporary_directory.h"
#include "model/kv/command.h"
#include "replication/paxos/paxos_records.h"
#include "server/datadir/first_revision.h"

namespace rkv::datadir {
namespace {

LogRecord vote_for_put(Position slot, const std::string& value) {
  kv::Command command;
  command.key = "key";
  command.value = value;
  paxos::SlotRecord record;
  record.slot = slot;
  record.value.command = std::make_shared<const std::string>(kv::encode_command(command));
  return paxos::encode_record(record);
}

RecoveredLog log_with_votes(std::initializer_list<Position> slots, Position chosen) {
  RecoveredLog log;
  for (const Position slot : slots) log.records.push_back(vote_for_put(slot, "first"));
  paxos::HardState hard_state;
  hard_state.chosen = chosen;
  log.hard_state = paxos::encode_hard_state(hard_state);
  return log;
}

class LoggedWritesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LoggedWritesTest);
  CPPUNIT_TEST(votes_behind_a_gap_are_kept_but_do_not_make_a_directory_newer);
  CPPUNIT_TEST(the_last_vote_of_a_slot_counts);
  CPPUNIT_TEST(a_first_revision_is_above_what_is_known_and_within_its_limit);
  CPPUNIT_TEST_SUITE_END();

 public:
  void votes_behind_a_gap_are_kept_but_do_not_make_a_directory_newer() {
    const LoggedWrites writes = writes_of_paxos(log_with_votes({1, 2, 3, 4, 900}, 3), 2);
    CPPUNIT_ASSERT_EQUAL(Position{3}, writes.decided);
    CPPUNIT_ASSERT_EQUAL(Position{4}, writes.whole);
    CPPUNIT_ASSERT(writes.commands.size() == 3 && writes.commands.contains(900));

    const contract::TemporaryDirectory folder;
    storage::RocksStore::Options options;
    options.directory = (folder.path() / "store").string();
    options.create = true;
    options.post = [](const std::function<void()>&) {};
    const std::unique_ptr<storage::RocksStore> store = storage::RocksStore::open(options).value();
    store->skip_to(2, {});
    net::EventLoop loop;
    apply_logged(writes, true, *store, loop);
    store->get("key", [](const kv::Entry* entry) {
      CPPUNIT_ASSERT(entry != nullptr && entry->version == 3 && entry->modified == 900);
    });
  }

  void the_last_vote_of_a_slot_counts() {
    RecoveredLog log = log_with_votes({1}, 0);
    log.records.push_back(vote_for_put(1, "second"));
    const LoggedWrites writes = writes_of_paxos(log, 0);
    CPPUNIT_ASSERT_EQUAL(std::string("second"),
                         kv::decode_command(*writes.commands.at(1)).value().value);
  }

  void a_first_revision_is_above_what_is_known_and_within_its_limit() {
    constexpr Position kJump = Position{1} << 40;
    CPPUNIT_ASSERT_EQUAL(Position{11}, posix::first_revision(10, 11).value());
    CPPUNIT_ASSERT_EQUAL(10 + kJump, posix::first_revision(10, 10).value());
    CPPUNIT_ASSERT_EQUAL(10 + kJump, posix::first_revision(10, 0).value());
    CPPUNIT_ASSERT(!posix::first_revision(posix::kFirstRevisionMax - 1, 0).ok());
    CPPUNIT_ASSERT(!posix::first_revision(~Position{0}, 0).ok());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(LoggedWritesTest);

}  // namespace
}  // namespace rkv::datadir
