#include "kv/state_machine.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/limits.h"
#include "kv/change_notes.h"
#include "kv/evaluation.h"
#include "kv/lease_evaluation.h"
#include "kv/size_limit.h"

namespace rkv::kv {
namespace {

// The cost of a key beside its bytes: its row, and the time to find it.
constexpr std::size_t kChangeOverhead = 32;
constexpr std::size_t kWorkOfKey = 512;
// A read of more bytes than this lets commands and other reads pass while it waits.
constexpr std::size_t kCheapReadBytes = std::size_t{64} << 10;

std::size_t work_of(const ReadSet& read_set) {
  const std::size_t keys =
      read_set.entries.size() + read_set.then_range.size() + read_set.otherwise_range.size();
  return keys * kWorkOfKey + read_set.values_size;
}

// The only key that a transaction names; null if it has several, or removes a range.
const std::string* only_key_of(const Transaction& transaction) {
  const std::string* key = nullptr;
  const auto is_the_key = [&key](const std::string& each) {
    if (key == nullptr) key = &each;
    return *key == each;
  };
  const auto fits = [&](const Step& step) {
    return step.kind != Step::Kind::kDelRange && is_the_key(step.key);
  };
  const bool has_one = std::ranges::all_of(transaction.compares, is_the_key, &Compare::key) &&
                       std::ranges::all_of(transaction.then, fits) &&
                       std::ranges::all_of(transaction.otherwise, fits);
  return has_one ? key : nullptr;
}

}  // namespace

// Reads the keys and ranges that a transaction needs, and passes them on when all have arrived. All
// reads begin at once. The store answers each one from the state at the time of its call, so all of
// them see one state, even if more is applied before the last answer. Only the ranges are read one
// after the other: they belong to a write, and nothing else is applied while it waits.
class StateMachine::ReadSetLoader : public std::enable_shared_from_this<ReadSetLoader> {
 public:
  ReadSetLoader(Store& store, std::weak_ptr<bool> alive,
                std::shared_ptr<const Transaction> transaction,
                UniqueFunction<void(const ReadSet&)> done)
      : store_(store),
        alive_(std::move(alive)),
        transaction_(std::move(transaction)),
        keys_(keys_of(*transaction_)),
        with_value_(keys_of_values(*transaction_)),
        done_(std::move(done)) {}

  // The callbacks keep the object alive.
  void run() {
    waiting_ = 1;  // for run() itself
    // Only a write looks at them, and nothing else is applied while it waits.
    read_set_.leases = &store_.coordination().leases();
    for (const std::string& key : keys_) look_for(key);
    look_for(removed_ranges(transaction_->then), 0, &read_set_.then_range);
    look_for(removed_ranges(transaction_->otherwise), 0, &read_set_.otherwise_range);
    arrived();
  }

 private:
  void look_for(const std::string& key) {
    ++waiting_;
    Store::GetDone done = [self = shared_from_this(), &key](const Entry* entry) {
      self->take(key, entry);
      self->arrived();
    };
    if (with_value_.contains(key)) return store_.get(key, std::move(done));
    store_.get_head(key, std::move(done));
  }

  // Copies only values that the transaction needs, and none beyond the limit: a short call can name
  // many long values.
  void take(const std::string& key, const Entry* entry) {
    std::optional<Entry>& found = read_set_.entries[key];
    if (entry == nullptr) return;
    found = without_value(*entry);
    if (!with_value_.contains(key)) return;
    read_set_.values_size += entry->value.size();
    if (read_set_.values_size <= kTxnValuesSizeMax) found->value = entry->value;
  }

  void look_for(std::vector<Range> ranges, std::size_t index, std::vector<std::string>* keys) {
    if (index == ranges.size() || keys->size() >= kRangeKeysMax || alive_.expired()) return;
    ++waiting_;
    Scan scan{std::move(ranges[index].first), std::move(ranges[index].end)};
    scan.what = RangeWhat::kKeys;
    scan.entries_max = kRangeKeysMax - keys->size();
    scan.size_max = SIZE_MAX;
    store_.scan(scan, [self = shared_from_this(), ranges = std::move(ranges), index,
                       keys](ScanPage&& page) mutable {
      for (ScannedEntry& entry : page.entries) keys->push_back(std::move(entry.key));
      self->look_for(std::move(ranges), index + 1, keys);
      self->arrived();
    });
  }

  void arrived() {
    if (--waiting_ == 0 && !alive_.expired()) done_(read_set_);
  }

  Store& store_;
  const std::weak_ptr<bool> alive_;
  const std::shared_ptr<const Transaction> transaction_;
  const std::vector<std::string> keys_;
  const std::set<std::string, std::less<>> with_value_;
  UniqueFunction<void(const ReadSet&)> done_;
  ReadSet read_set_;
  std::size_t waiting_ = 0;  // reads without an answer, and run()
};

StateMachine::StateMachine(Store& store, const Options& options)
    : store_(store),
      sessions_mode_(options.sessions),
      session_limits_(options.limits),
      sessions_(options.limits),
      last_position_(store.applied()),
      alive_(std::make_shared<bool>(true)) {
  load_sessions();
}

void StateMachine::load_sessions() {
  if (sessions_mode_ == Sessions::kNone) return;
  sessions_ = SessionTable(session_limits_);
  sessions_.load_epoch(store_.epoch());
  store_.visit_replies(
      [this](const ReplyId& id, const Reply& reply) { sessions_.load(id, reply); });
}

StateMachine::~StateMachine() = default;

void StateMachine::apply(Position position, Command command, ApplyDone done, std::size_t size) {
  add({position, false, std::move(command), std::move(done), {}}, size);
}

void StateMachine::skip(Position position) { add({position, true, {}, nullptr, {}}, 0); }

void StateMachine::allow(const Costs& limits) {
  limits_ = limits;
  is_long_read_due_ = !long_reads_.empty();
  run();
}

bool StateMachine::would_go_on(const Costs& limits) const {
  return may_begin_first(limits) || may_begin_long_read(limits);
}

bool StateMachine::may_begin_long_read(const Costs& limits) const {
  return !long_reads_.empty() && costs_.work < limits.work;
}

bool StateMachine::may_begin_first(const Costs& limits) const {
  if (busy_ || waiting_.empty() || costs_.work >= limits.work) return false;
  return waiting_.front().position == 0 || costs_.changes < limits.changes;
}

void StateMachine::catch_up(StateChanges changes) {
  RKV_CHECK(waiting_.empty() && changes.reached > last_position_,
            "a copy catches up while it is idle");
  while (++last_position_ < changes.reached) store_.apply(last_position_, {}, {});
  OtherChanges others{std::move(changes.replies)};
  if (changes.epoch != store_.epoch()) others.epoch = changes.epoch;
  store_.apply(last_position_, std::move(changes.changes), std::move(others));
}

void StateMachine::store(Position position, std::vector<Change> changes, OtherChanges others) {
  std::size_t bytes = others.leases.size() * kChangeOverhead;
  for (const Change& each : changes) {
    bytes += kChangeOverhead + each.key.size() + (each.entry ? each.entry->value.size() : 0);
  }
  for (const ReplyChange& each : others.replies) {
    if (each.reply && each.reply->applied.result != nullptr)
      bytes += each.reply->applied.result->size();
  }
  costs_.changes += bytes;
  costs_.work += bytes + (changes.size() + others.leases.size()) * kWorkOfKey;
  if (watcher_) watcher_(position, changes, others.replies);
  if (observer_) observer_(position, changes, others.leases);
  store_.apply(position, std::move(changes), std::move(others));
  if (on_progress_) on_progress_();
}

void StateMachine::add(Waiting waiting, std::size_t size) {
  RKV_CHECK(waiting.position == last_position_ + 1,
            "commands are applied in the order of their positions");
  last_position_ = waiting.position;
  waiting.added_before = std::exchange(added_bytes_, added_bytes_ + size);
  waiting_.push_back(std::move(waiting));
  run();
}

// Once a read has begun, no apply has to wait for it: the store answers from the state at the time
// of the call.
void StateMachine::after_applies(UniqueFunction<void()> task) {
  if (may_read_now()) {
    task();
    return;
  }
  waiting_.push_back({0, false, {}, nullptr, std::move(task), added_bytes_});
  run();
}

void StateMachine::run_long_read(UniqueFunction<void()> task) {
  read_much(std::move(task), kPageSizeMax);
}

void StateMachine::read_much(UniqueFunction<void()> task, std::size_t work) {
  after_applies([this, work, task = std::move(task)]() mutable {
    long_reads_.push_back({std::move(task), work});
    run();
  });
}

void StateMachine::read(std::string_view key, Store::GetDone done) {
  if (may_read_now()) {
    read_now(key, std::move(done));
    return;
  }
  auto task = [this, key = std::string(key), done = std::move(done)]() mutable {
    read_now(key, std::move(done));
  };
  if (store_.value_size(key) > kCheapReadBytes) return read_much(std::move(task), 0);
  after_applies(std::move(task));
}

void StateMachine::read(std::shared_ptr<const Transaction> transaction, ApplyDone done,
                        bool is_large) {
  std::size_t bytes = 0;
  if (!may_read_now()) {
    for (const std::string& key : keys_of_values(*transaction)) bytes += store_.value_size(key);
  }
  auto task = [this, transaction = std::move(transaction), is_large,
               done = std::move(done)]() mutable {
    const Position position = store_.applied();
    gather(transaction,
           [transaction, position, is_large, done = std::move(done)](const ReadSet& read_set) {
             done(evaluate(*transaction, read_set, position, {}, is_large).applied);
           });
  };
  if (bytes > kCheapReadBytes) return read_much(std::move(task), 0);
  after_applies(std::move(task));
}

void StateMachine::scan(Scan scan, bool pins, Store::ScanDone done) {
  after_applies([this, scan = std::move(scan), pins, done = std::move(done)]() mutable {
    const bool may_pin = pins && scan.at == 0 && scan.as_of == 0;
    const Position pinned = may_pin ? store_.pin() : 0;
    store_.scan(scan, [this, alive = std::weak_ptr<bool>(alive_), may_pin, pinned,
                       done = std::move(done)](ScanPage&& page) {
      if (alive.expired()) return;
      if (may_pin && !page.more) store_.unpin(pinned);
      done(std::move(page));
    });
  });
}

void StateMachine::look_up(const OperationId& operation, LookUpDone done) {
  after_applies([this, operation, done = std::move(done)] {
    done(sessions_.answer(operation, store_.applied()));
  });
}

void StateMachine::read_now(std::string_view key, Store::GetDone done) {
  store_.get(
      key, [this, alive = std::weak_ptr<bool>(alive_), done = std::move(done)](const Entry* entry) {
        if (alive.expired()) return;
        if (entry != nullptr) costs_.work += entry->value.size();
        done(entry);
      });
}

void StateMachine::gather(const std::shared_ptr<const Transaction>& transaction,
                          UniqueFunction<void(const ReadSet&)> done) {
  // A compare-and-swap is the usual transaction, and needs no loader.
  if (const std::string* const key = only_key_of(*transaction)) {
    return store_.get(
        *key, [this, alive = std::weak_ptr<bool>(alive_), transaction, key,
               shared = std::make_shared<decltype(done)>(std::move(done))](const Entry* entry) {
          if (alive.expired()) return;
          ReadSet read_set;
          read_set.leases = &store_.coordination().leases();
          std::optional<Entry>& found = read_set.entries[*key];
          if (entry != nullptr) found = *entry;
          if (entry != nullptr) costs_.work += entry->value.size();
          (*shared)(read_set);
        });
  }
  std::make_shared<ReadSetLoader>(store_, std::weak_ptr<bool>(alive_), transaction,
                                  [this, done = std::move(done)](const ReadSet& read_set) mutable {
                                    costs_.work += work_of(read_set);
                                    done(read_set);
                                  })
      ->run();
}

// A loop and not a recursion: a store that answers inline calls finish(), and so run(), from within
// begin_first(), thousands of times in a row.
void StateMachine::run() {
  if (running_) return;
  running_ = true;
  while (would_go_on(limits_)) {
    const bool is_due = std::exchange(is_long_read_due_, false) && may_begin_long_read(limits_);
    if (is_due || !may_begin_first(limits_)) {
      begin_long_read();
    } else {
      begin_first();
    }
  }
  running_ = false;
  const bool holds_back = (!busy_ && !waiting_.empty()) || !long_reads_.empty();
  if (holds_back && on_progress_) on_progress_();
}

void StateMachine::begin_long_read() {
  LongRead read = std::move(long_reads_.front());
  long_reads_.pop_front();
  costs_.work += read.work;
  read.task();
}

void StateMachine::begin_first() {
  Waiting& first = waiting_.front();
  if (first.position == 0) {
    UniqueFunction<void()> task = std::move(first.task);
    waiting_.pop_front();
    task();
    return;
  }
  if (first.nothing) {
    store(first.position, {}, {});
    waiting_.pop_front();
    return;
  }
  if (first.command.kind == Command::Kind::kEpoch) {
    finish_epoch();
    return;
  }
  if (first.command.kind == Command::Kind::kMembers) {
    finish_members();
    return;
  }
  // Everything before the first one has been applied. So the table has the same contents at every
  // replica that applies in this order.
  if (sessions_mode_ == Sessions::kRecognise && has_session(first.command)) {
    const std::optional<Applied> known = sessions_.answer(first.command.operation, first.position);
    if (known) {
      finish_known(*known);
      return;
    }
  }
  busy_ = true;
  if (is_lease_command(first.command)) {
    LeaseEvaluation result = evaluate_lease_command(first.command, store_, first.position);
    finish(result.applied, std::move(result.changes), std::move(result.others));
    return;
  }
  if (first.command.transaction != nullptr) {
    begin_transaction(first.command.transaction, first.position);
    return;
  }
  store_.get_head(first.command.key,
                  [this, alive = std::weak_ptr<bool>(alive_)](const Entry* before) {
                    if (!alive.expired()) finish_single(before);
                  });
}

void StateMachine::begin_transaction(const std::shared_ptr<const Transaction>& transaction,
                                     Position position) {
  gather(transaction, [this, transaction, position](const ReadSet& read_set) {
    const Command& command = waiting_.front().command;
    Evaluation evaluation =
        evaluate(*transaction, read_set, position, command.caller, command.is_large);
    finish(std::move(evaluation.applied), std::move(evaluation.changes));
  });
}

bool StateMachine::has_session(const Command& command) const {
  return sessions_mode_ != Sessions::kNone && command.operation.client != 0;
}

void StateMachine::finish_known(const Applied& known) {
  const Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  store(first.position, {}, {});
  if (first.apply_done) first.apply_done(known);
}

void StateMachine::finish_epoch() {
  const Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  store(first.position, {}, sessions_.begin_epoch(first.command.epoch));
  if (first.apply_done) first.apply_done({Applied::Outcome::kApplied, 0, first.position});
}

// A list is void if it changes another one than the present list. Paxos has the same rule, because
// the list decides whose votes count from the next slot on.
void StateMachine::finish_members() {
  const Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  Applied applied{Applied::Outcome::kApplied, 0, first.position};
  OtherChanges others;
  if (follows(*first.command.members, store_.members(), first.position)) {
    others.members = MembersAt{first.position, *first.command.members};
  } else {
    applied.outcome = Applied::Outcome::kInvalid;
    applied.result = std::make_shared<const std::string>("another change of members came first");
  }
  store(first.position, {}, std::move(others));
  if (first.apply_done) first.apply_done(applied);
}

// A put or a del.
void StateMachine::finish_single(const Entry* before) {
  Waiting& first = waiting_.front();
  Applied applied;
  applied.position = first.position;
  std::vector<Change> changes;
  if (first.command.kind == Command::Kind::kPut) {
    applied.version = before == nullptr ? 1 : before->version + 1;
    const Position created = before == nullptr ? first.position : before->created;
    changes.push_back(
        {std::move(first.command.key),
         Entry{std::move(first.command.value), applied.version, created, first.position}});
  } else if (before != nullptr) {
    applied.version = before->version;
    changes.push_back({std::move(first.command.key), std::nullopt});
  } else {
    applied.outcome = Applied::Outcome::kNotFound;
  }
  finish(applied, std::move(changes));
}

void StateMachine::finish(Applied applied, std::vector<Change> changes, OtherChanges others) {
  const Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  if (auto refusal = refusal_by_size(store_, first.position, changes, others.leases)) {
    applied = std::move(*refusal);
    changes.clear();
    others = {};
  }
  // With kRecognise a known operation does not get here. With kRemember every command is applied. A
  // later command may have reported already that no client waits for this one, or its epoch may be
  // over: then its result is not remembered.
  const bool may_be_known = sessions_mode_ == Sessions::kRemember;
  if (has_session(first.command) &&
      !(may_be_known && sessions_.known(first.command.operation, first.position))) {
    others.replies = sessions_.remember(first.command.operation, applied);
  }
  store(first.position, std::move(changes), std::move(others));
  busy_ = false;
  if (first.apply_done) first.apply_done(applied);
  run();
}

}  // namespace rkv::kv
