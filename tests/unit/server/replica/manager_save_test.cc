// When the manager has the state saved, under a protocol whose log is the durability.

#include <cppunit/extensions/HelperMacros.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "scripted_protocol.h"
#include "server/replica/manager.h"
#include "sim/memory_store.h"

namespace rkv::replica {
namespace {

constexpr Duration kStateAgeMax = seconds(2);

// A store whose writes are finished by the test.
class HeldStore final : public kv::MemoryStore {
 public:
  void freeze() override {
    CPPUNIT_ASSERT_MESSAGE("two at a time", writing_ == 0);
    frozen_ = applied();
  }
  void write_frozen() override {
    CPPUNIT_ASSERT_MESSAGE("two at a time", writing_ == 0);
    writing_ = frozen_;
  }
  void set_durable_listener(DurableListener listener) override { listener_ = std::move(listener); }
  Position durable() const override { return durable_; }
  bool wants_write() const override { return wants_write_; }

  void want_write(bool wants) { wants_write_ = wants; }
  // Up to where a write is under way; 0: there is none.
  Position writing() const { return writing_; }
  void finish_write() {
    durable_ = std::exchange(writing_, 0);
    listener_(durable_);
  }

 private:
  DurableListener listener_;
  Position frozen_ = 0;
  Position writing_ = 0;
  Position durable_ = 0;
  bool wants_write_ = false;
};

// Decides every write at once.
class AloneProtocol final : public protocol::Protocol {
 public:
  void recover(protocol::Recovery recovery, TimePoint, protocol::Effects&) override {
    position_ = recovery.applied;
  }
  // Writes without an operation id get none: there is nothing to forget, and no time for it.
  protocol::Guarantees guarantees() const override {
    return {.durable_log = true, .total_order = false, .atomic = true};
  }
  std::optional<protocol::SyncPoint> applied_sync() const override { return applied_sync_; }
  void step(protocol::Event event, TimePoint, protocol::Effects& effects) override {
    if (const auto* room = std::get_if<protocol::LogRoom>(&event)) has_backlog_ = room->has_backlog;
    const auto* propose = std::get_if<protocol::Propose>(&event);
    if (propose == nullptr) return;
    effects.emplace_back(protocol::Apply{++position_, propose->command, propose->proposal});
    effects.emplace_back(protocol::Finish{propose->proposal, Status(), {}, 0});
  }
  void tick(TimePoint, protocol::Effects&) override {}
  TimePoint next_tick() const override { return kNever; }
  void flush(TimePoint, protocol::Effects&) override {}
  protocol::Role role() const override { return {"alone", kSelf, ""}; }

  void set_applied_sync(std::optional<protocol::SyncPoint> sync) { applied_sync_ = sync; }
  bool has_backlog() const { return has_backlog_; }

 private:
  Position position_ = 0;
  bool has_backlog_ = false;
  std::optional<protocol::SyncPoint> applied_sync_ = 0;
};

// A log that is durable up to where the test says.
class HeldLog final : public UnreadLog {
 public:
  BatchNumber durable() const override { return durable_; }
  void set_durable_listener(DurableListener listener) override { listener_ = std::move(listener); }

  void become_durable(BatchNumber batch) {
    durable_ = batch;
    listener_(batch);
  }

 private:
  BatchNumber durable_ = 0;
  DurableListener listener_;
};

class ManagerSaveTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ManagerSaveTest);
  CPPUNIT_TEST(so_many_writes_are_saved);
  CPPUNIT_TEST(so_many_bytes_are_saved);
  CPPUNIT_TEST(what_is_so_old_is_saved);
  CPPUNIT_TEST(what_the_store_wants_is_saved);
  CPPUNIT_TEST(one_save_at_a_time);
  CPPUNIT_TEST(what_gathered_during_a_save_keeps_its_age);
  CPPUNIT_TEST(nothing_new_is_not_saved);
  CPPUNIT_TEST(a_save_waits_for_the_log);
  CPPUNIT_TEST(nothing_is_saved_that_the_log_cannot_have);
  CPPUNIT_TEST(what_is_hashed_is_saved_first);
  CPPUNIT_TEST(what_is_saved_is_hashed_at_once);
  CPPUNIT_TEST(applying_pauses_while_too_many_changes_are_unsaved);
  CPPUNIT_TEST(a_paused_apply_reaches_an_awaited_position);
  CPPUNIT_TEST(a_turn_does_a_bounded_amount_of_work);
  CPPUNIT_TEST(costly_writes_have_a_limit_that_cheap_ones_pass);
  CPPUNIT_TEST(a_value_under_way_makes_appends_costly);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { start({}); }
  void start(Manager::Limits limits, std::size_t unsaved_bytes_max = 1000) {
    manager_.reset();
    limits.applied_unsaved_max = 10;
    limits.unsaved_bytes_max = unsaved_bytes_max;
    limits.unsaved_age_max = kStateAgeMax;
    limits.backlog_max = 8;
    auto protocol = std::make_unique<AloneProtocol>();
    protocol_ = protocol.get();
    manager_ = std::make_unique<Manager>(std::move(protocol),
                                         Manager::Environment{store_, transport_, &log_, kSelf, 1},
                                         limits, now_, [this] { wanted_ = true; });
  }
  void tearDown() override { manager_.reset(); }

  void so_many_writes_are_saved() {
    write(9);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{10}, store_.writing());
    store_.finish_write();
    turn();
    write(9);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    write(3);
    CPPUNIT_ASSERT_EQUAL(Position{22}, store_.writing());
  }

  void so_many_bytes_are_saved() {
    write(1, std::string(800, 'v'));
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    write(1, std::string(200, 'v'));
    CPPUNIT_ASSERT_EQUAL(Position{2}, store_.writing());
    store_.finish_write();
    write(1, std::string(800, 'v'));
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
  }

  void what_is_so_old_is_saved() {
    write(1);
    const TimePoint due = now_ + kStateAgeMax;
    CPPUNIT_ASSERT(manager_->next_turn() == due);
    now_ = now_ + (kStateAgeMax - milliseconds(1));
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    CPPUNIT_ASSERT(manager_->next_turn() == due);
    now_ = due;
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{2}, store_.writing());
  }

  void what_the_store_wants_is_saved() {
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    store_.want_write(true);
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{2}, store_.writing());
    store_.want_write(false);
    store_.finish_write();
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
  }

  // Nor is the manager woken by time meanwhile: it could do nothing.
  void one_save_at_a_time() {
    start({}, 100'000);
    write(1);
    write(9);
    for (int i = 0; i < 5; ++i) {
      write(20);
      now_ = now_ + kStateAgeMax;
      turn();
      CPPUNIT_ASSERT_EQUAL(Position{10}, store_.writing());
      CPPUNIT_ASSERT(manager_->next_turn() == kNever);
    }
    wanted_ = false;
    store_.finish_write();
    CPPUNIT_ASSERT(wanted_);
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{110}, store_.writing());
  }

  void what_gathered_during_a_save_keeps_its_age() {
    write(10);
    write(1);
    const TimePoint due = now_ + kStateAgeMax;
    now_ = now_ + milliseconds(500);
    store_.finish_write();
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    CPPUNIT_ASSERT(manager_->next_turn() == due);
    now_ = due;
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{11}, store_.writing());
  }

  void nothing_new_is_not_saved() {
    write(10);
    store_.finish_write();
    turn();
    CPPUNIT_ASSERT(manager_->next_turn() == kNever);
    now_ = now_ + kStateAgeMax + kStateAgeMax;
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
  }

  // Of the state as it was when it was found to be time; what comes meanwhile is the next one's.
  void a_save_waits_for_the_log() {
    protocol_->set_applied_sync(3);
    write(10);
    protocol_->set_applied_sync(4);
    write(5);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    CPPUNIT_ASSERT(manager_->next_turn() == kNever);
    wanted_ = false;
    log_.become_durable(2);
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    log_.become_durable(3);
    CPPUNIT_ASSERT(wanted_);
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{10}, store_.writing());
    store_.finish_write();
    write(5);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    log_.become_durable(4);
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{20}, store_.writing());
  }

  void nothing_is_saved_that_the_log_cannot_have() {
    protocol_->set_applied_sync(std::nullopt);
    write(15);
    now_ = now_ + kStateAgeMax;
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
    CPPUNIT_ASSERT(manager_->next_turn() == kNever);
    protocol_->set_applied_sync(0);
    write(1);
    CPPUNIT_ASSERT_EQUAL(Position{17}, store_.writing());
  }

  void what_is_hashed_is_saved_first() {
    write(3);
    wanted_ = false;
    hash();
    CPPUNIT_ASSERT(wanted_);
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{3}, store_.writing());
    write(1);
    hash();
    turn();
    CPPUNIT_ASSERT(hashed_.empty());
    store_.finish_write();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, hashed_.size());
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{4}, store_.writing());
    store_.finish_write();
    CPPUNIT_ASSERT((hashed_ == std::vector<Position>{4, 4}));
  }

  void what_is_saved_is_hashed_at_once() {
    hash();
    turn();
    CPPUNIT_ASSERT((hashed_ == std::vector<Position>{0}));
    write(10);
    store_.finish_write();
    hash();
    turn();
    CPPUNIT_ASSERT((hashed_ == std::vector<Position>{0, 10}));
    CPPUNIT_ASSERT_EQUAL(Position{0}, store_.writing());
  }

  // Each append of one byte changes 700 bytes.
  void applying_pauses_while_too_many_changes_are_unsaved() {
    write(1, std::string(700, 'v'));
    append(20);
    turn();
    turn();
    CPPUNIT_ASSERT_EQUAL(Position{3}, store_.writing());
    CPPUNIT_ASSERT_EQUAL(Position{6}, store_.applied());
    CPPUNIT_ASSERT(protocol_->has_backlog());
    std::size_t size = 0;
    manager_->read(
        "key", {kv::Consistency::kEventual, 0, {}},
        [&size](const Status&, const kv::Entry* entry, Position) { size = entry->value.size(); });
    while (store_.applied() < 21) {
      CPPUNIT_ASSERT(size == 0 && store_.applied() <= store_.durable() + 6);
      store_.finish_write();
      run_wanted_turns();
    }
    CPPUNIT_ASSERT_EQUAL(std::size_t{720}, size);
    CPPUNIT_ASSERT(!protocol_->has_backlog());
    CPPUNIT_ASSERT_EQUAL(20, worked_);
  }

  void a_paused_apply_reaches_an_awaited_position() {
    write(1, std::string(700, 'v'));
    append(10);
    Position reached = 0;
    manager_->when_at(8, [&] { reached = store_.applied(); });
    run_wanted_turns();
    store_.finish_write();
    run_wanted_turns();
    CPPUNIT_ASSERT_EQUAL(Position{9}, store_.applied());
    CPPUNIT_ASSERT_EQUAL(Position{8}, reached);
  }

  void a_turn_does_a_bounded_amount_of_work() {
    start({.work_per_turn_max = 30'000}, 1'000'000);
    write(1, std::string(10'000, 'v'));
    append(6);
    CPPUNIT_ASSERT_EQUAL(Position{3}, store_.applied());
    run_wanted_turns();
    CPPUNIT_ASSERT_EQUAL(6, worked_);
  }

  void costly_writes_have_a_limit_that_cheap_ones_pass() {
    start({.costly_writes_bytes_max = 30'000, .cheap_write_bytes = 1000}, 1'000'000);
    write(1, std::string(10'000, 'v'));
    begin_appends(5, "key");
    begin_appends(5, "short");
    run_wanted_turns();
    CPPUNIT_ASSERT_EQUAL(3 + 5, worked_);
    append(1);
    CPPUNIT_ASSERT_EQUAL(3 + 5 + 1, worked_);
  }

  void a_value_under_way_makes_appends_costly() {
    start({.costly_writes_bytes_max = 30'000, .cheap_write_bytes = 1000}, 1'000'000);
    begin_appends(1, "key", std::string(10'000, 'v'));
    begin_appends(5, "key");
    run_wanted_turns();
    CPPUNIT_ASSERT_EQUAL(1 + 3, worked_);
  }

 private:
  void run_wanted_turns() {
    while (std::exchange(wanted_, false)) turn();
  }
  void begin_appends(int count, const std::string& key, const std::string& value = "x") {
    kv::Command command;
    command.kind = kv::Command::Kind::kTransaction;
    command.transaction = std::make_shared<const kv::Transaction>(
        kv::Transaction{{}, {kv::Step::append(key, value)}, {}});
    for (int i = 0; i < count; ++i) {
      manager_->write(command,
                      [this](const WriteResult& result) { worked_ += result.status.ok() ? 1 : 0; });
    }
  }
  // A turn with so many appends.
  void append(int count) {
    begin_appends(count, "key");
    turn();
  }
  void turn() { manager_->turn(now_); }
  void hash() {
    manager_->hash([this](const kv::StateHash& hash) { hashed_.push_back(hash.position); });
  }
  // A turn with so many writes.
  void write(int count, const std::string& value = "") {
    for (int i = 0; i < count; ++i) {
      manager_->write({kv::Command::Kind::kPut, {}, "key", value}, [](const WriteResult&) {});
    }
    turn();
  }

  TimePoint now_{1000};
  HeldStore store_;
  SilentTransport transport_;
  HeldLog log_;
  AloneProtocol* protocol_ = nullptr;
  std::unique_ptr<Manager> manager_;
  std::vector<Position> hashed_;  // where the state was
  bool wanted_ = false;
  int worked_ = 0;  // appends
};

CPPUNIT_TEST_SUITE_REGISTRATION(ManagerSaveTest);

}  // namespace
}  // namespace rkv::replica
