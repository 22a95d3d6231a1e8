#include "store/machine/state_machine.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/limits.h"
#include "base/thresholds.h"
#include "store/machine/change_notes.h"
#include "store/machine/evaluation.h"
#include "store/machine/lease_evaluation.h"
#include "store/machine/size_limit.h"

namespace rkv::kv {
namespace {

// The cost of a key beside its bytes: its row, and the time to find it.
constexpr std::size_t kChangeOverhead = 32;
constexpr std::size_t kWorkOfKey = 512;

// Those whose values the transaction needs come first.
Store::Wanted wanted_by(const Transaction& transaction, bool is_write, CallerProbe caller) {
  const std::set<std::string, std::less<>> with_value = keys_of_values(transaction);
  Store::Wanted wanted{{with_value.begin(), with_value.end()}, with_value.size(), is_write, caller};
  for (std::string& key : keys_of(transaction)) {
    if (!with_value.contains(key)) wanted.keys.push_back(std::move(key));
  }
  if (is_write || wanted.keys.size() == 1) wanted.values = wanted.keys.size();
  return wanted;
}

// The entries that these changes replace. A load copies each key three times. So of a searched
// range, it takes only the first keys. The history on disk gets the other values from the state.
Store::Wanted wanted_for(const std::vector<Change>& changes, const Store& store) {
  const Journal& journal = store.coordination().journal();
  const bool needs_all = journal.has_history() && !journal.is_on_disk(store.applied() + 1);
  Store::Wanted wanted{.keys = {}, .is_for_write = true, .bytes_max = journal.old_values_max()};
  std::size_t key_bytes = 0;
  for (const Change& each : changes) {
    key_bytes += each.key.size();
    if (needs_all || key_bytes <= thresholds().loaded_key_bytes || each.entry ||
        !store.is_searched(each.key)) {
      wanted.keys.push_back(each.key);
    }
  }
  if (journal.has_history()) wanted.values = wanted.keys.size();
  return wanted;
}

// How much a transaction needs of a value of this size. A compare is decided at the first byte
// beyond its operand.
std::size_t needed_size(const Transaction& transaction, const std::string& key, std::size_t size) {
  const auto is_in = [&key](const std::vector<Step>& steps) {
    return std::ranges::contains(steps, key, &Step::key);
  };
  if (size <= thresholds().short_read_bytes || is_in(transaction.then) ||
      is_in(transaction.otherwise)) {
    return size;
  }
  std::size_t needed = 0;
  for (const Compare& each : transaction.compares) {
    if (each.key == key) needed = std::max(needed, each.value.size() + 1);
  }
  return needed;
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

// The search for the keys of the ranges that a write removes. Nothing else is applied meanwhile.
struct StateMachine::RangeSearch {
  struct Branch {
    std::vector<Range> ranges;  // that are left, the next one last
    std::vector<std::string> keys = {};

    bool is_done() const { return ranges.empty() || keys.size() >= kRangeKeysMax; }
  };
  Branch then;
  Branch otherwise;
  std::move_only_function<void(RangeSearch& search)> done;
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
  passed_bytes_ = 0;
  if (may_begin_long_read(limits)) {
    const std::uint64_t before = costs_.work;
    begin_long_read();
    limits_.work += std::min(costs_.work - before, UINT64_MAX - limits_.work);
  }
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
    if (!each.entry) removed_key_bytes_ += each.key.size();
  }
  for (const ReplyChange& each : others.replies) {
    if (each.reply && each.reply->applied.result != nullptr)
      bytes += each.reply->applied.result->size();
  }
  costs_.changes += bytes;
  costs_.work += bytes + (changes.size() + others.leases.size()) * kWorkOfKey;
  const Journal& journal = store_.coordination().journal();
  const std::uint64_t old_before = journal.old_value_bytes();
  if (watcher_) watcher_(position, changes, others.replies);
  if (observer_) observer_(position, changes, others.leases);
  store_.apply(position, std::move(changes), std::move(others));
  if (position <= queued_up_to_) queued_.forget_up_to(position);
  // The history keeps replaced values. They count as far as they are longer than the new ones.
  const std::uint64_t old_beyond = std::max(journal.old_value_bytes() - old_before, bytes) - bytes;
  costs_.changes += old_beyond;
  costs_.work += old_beyond;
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

// Once a read has begun, no apply has to wait for it.
void StateMachine::after_applies(std::move_only_function<void()> task) {
  if (may_read_now()) {
    task();
    return;
  }
  waiting_.push_back({0, false, {}, nullptr, std::move(task), added_bytes_});
  run();
}

void StateMachine::run_long_read(std::move_only_function<void()> task) {
  read_much(std::move(task), kPageSizeMax);
}

void StateMachine::read_much(std::move_only_function<void()> task, std::size_t work) {
  after_applies([this, work, task = std::move(task)]() mutable {
    long_reads_.push_back({std::move(task), work});
    run();
  });
}

bool StateMachine::may_pass(std::string_view key) {
  if (queued_up_to_ < last_position_) {
    const auto is_noted = [this](const Waiting& each) {
      return each.position != 0 && each.position <= queued_up_to_;
    };
    for (auto each = std::find_if(waiting_.rbegin(), waiting_.rend(), is_noted).base();
         each != waiting_.end(); ++each) {
      queued_.add(each->position, each->command);
    }
    queued_up_to_ = last_position_;
  }
  return !queued_.may_change(key, store_);
}

// `bytes`: about what the read costs.
void StateMachine::queue_read(std::move_only_function<void()> task, std::size_t bytes,
                              bool passes) {
  if (bytes > thresholds().short_read_bytes) {
    if (!passes) return read_much(std::move(task), 0);
    long_reads_.push_back({std::move(task)});
    return run();
  }
  if (!passes || passed_bytes_ >= thresholds().work_per_turn) return after_applies(std::move(task));
  passed_bytes_ += bytes;
  task();
}

void StateMachine::read(std::string_view key, ReadDone done, CallerProbe caller) {
  if (may_read_now()) return read_now(key, 0, std::move(done), caller);
  auto task = [this, key = std::string(key), passed = last_position_, caller,
               done = std::move(done)]() mutable {
    read_now(key, passed, std::move(done), caller);
  };
  queue_read(std::move(task), store_.value_size(key), may_pass(key));
}

void StateMachine::read(std::shared_ptr<const Transaction> transaction, ApplyDone done,
                        bool is_large, CallerProbe caller) {
  const Transaction& asked = *transaction;
  auto task = [this, transaction = std::move(transaction), passed = last_position_, is_large,
               caller, done = std::move(done)]() mutable {
    gather(transaction, false, caller,
           [this, transaction, passed, is_large,
            done = std::move(done)](const ReadSet& read_set) mutable {
             const Position position = std::max(passed, store_.applied());
             done(evaluate(*transaction, read_set, position, {}, is_large).applied);
           });
  };
  if (may_read_now()) return task();
  const std::vector<std::string> keys = keys_of(asked);
  std::size_t bytes = keys.size() * kChangeOverhead;
  for (const std::string& key : keys_of_values(asked)) bytes += store_.value_size(key);
  const bool passes = std::ranges::all_of(keys, [this](const auto& key) { return may_pass(key); });
  queue_read(std::move(task), bytes, passes);
}

void StateMachine::scan(Scan scan, bool pins, Store::ScanDone done) {
  after_applies([this, scan = std::move(scan), pins, done = std::move(done)]() mutable {
    const bool may_pin = pins && scan.at == 0 && scan.as_of == 0;
    const Position pinned = may_pin ? store_.pin() : 0;
    if (may_pin) scan.at = pinned;
    store_.scan(scan, [this, alive = std::weak_ptr<bool>(alive_), may_pin, pinned,
                       done = std::move(done)](ScanPage&& page) mutable {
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

void StateMachine::read_now(std::string_view key, Position passed, ReadDone done,
                            CallerProbe caller) {
  store_.get(
      key,
      [this, alive = std::weak_ptr<bool>(alive_), passed,
       done = std::move(done)](const Entry* entry) mutable {
        if (alive.expired()) return;
        if (entry != nullptr) costs_.work += entry->value.size();
        done(entry, std::max(passed, store_.applied()));
      },
      caller);
}

void StateMachine::load(Store::Wanted wanted, std::move_only_function<void()> done) {
  store_.load(std::move(wanted),
              [alive = std::weak_ptr<bool>(alive_), done = std::move(done)]() mutable {
                if (!alive.expired()) done();
              });
}

void StateMachine::gather(const std::shared_ptr<const Transaction>& transaction, bool is_write,
                          CallerProbe caller, Gathered done) {
  if (ReadSet read_set; read_from_memory(*transaction, read_set)) return done(read_set);
  load(wanted_by(*transaction, is_write, caller), [this, transaction,
                                                   done = std::move(done)]() mutable {
    ReadSet read_set;
    RKV_CHECK(read_from_memory(*transaction, read_set), "a load brings what a transaction reads");
    done(read_set);
  });
}

// Copies only values that the transaction needs, and none beyond the limit: a short call can name
// many long values.
bool StateMachine::read_from_memory(const Transaction& transaction, ReadSet& read_set) {
  static_assert(kTxnValuesSizeMax <= Store::kLoadedBytesMax);
  read_set.leases = &store_.coordination().leases();
  std::size_t copied = 0;
  const auto take = [&](const std::string& key, bool needs_value) {
    const auto [is_known, entry] = store_.find(key);
    std::optional<Entry>& copy = read_set.entries[key];
    if (!entry) return is_known;
    copy = Entry{{}, entry->version, entry->created, entry->modified, entry->lease};
    if (needs_value) read_set.values_size += entry->value_size();
    if (!needs_value || read_set.values_size > kTxnValuesSizeMax) return true;
    copy->value = entry->value.substr(0, needed_size(transaction, key, entry->value.size()));
    copied += copy->value.size();
    return entry->missing_bytes == 0;
  };
  // A compare-and-swap is the usual transaction, and needs no list of its keys.
  if (const std::string* const key = only_key_of(transaction)) {
    if (!take(*key, true)) return false;
  } else {
    const std::set<std::string, std::less<>> with_value = keys_of_values(transaction);
    for (const std::string& each : keys_of(transaction)) {
      if (!take(each, with_value.contains(each))) return false;
    }
    costs_.work += read_set.entries.size() * kWorkOfKey;
  }
  costs_.work += copied;
  return true;
}

// A page from disk may end early, but all replicas must find the same keys.
void StateMachine::search_ranges(const std::shared_ptr<RangeSearch>& search) {
  RangeSearch::Branch& branch = search->then.is_done() ? search->otherwise : search->then;
  if (branch.is_done()) return search->done(*search);
  Scan scan{branch.ranges.back().first, branch.ranges.back().end};
  scan.what = RangeWhat::kKeys;
  scan.entries_max = kRangeKeysMax - branch.keys.size();
  scan.size_max = SIZE_MAX;
  scan.is_for_write = true;
  store_.scan(scan, [this, alive = std::weak_ptr<bool>(alive_), search, &branch](ScanPage&& page) {
    if (alive.expired()) return;
    costs_.work += page.entries.size() * kWorkOfKey;
    for (ScannedEntry& entry : page.entries) branch.keys.push_back(std::move(entry.key));
    branch.ranges.back().first = page.last + '\0';
    if (!page.more) branch.ranges.pop_back();
    search_ranges(search);
  });
}

// The commands are still applied in their order. They only wait for the disk together.
void StateMachine::prefetch() {
  std::size_t keys = 0;
  for (auto each = waiting_.begin() + 1;
       each != waiting_.end() && keys < thresholds().prefetched_keys; ++each) {
    const Command& command = each->command;
    const Transaction* const transaction = command.transaction.get();
    keys += transaction == nullptr ? 1 : 1 + transaction->then.size() / 2;
    if (std::exchange(each->is_prefetched, true)) continue;
    if (transaction == nullptr && command.key.empty()) continue;
    for (std::string& key : keys_of(command)) {
      if (!store_.find(key).is_whole()) store_.load({{std::move(key)}, 1, true}, [] {});
    }
  }
}

// A loop and not a recursion: a store that answers inline calls finish(), and so run(), from within
// begin_first(), thousands of times in a row.
void StateMachine::run() {
  if (running_) return;
  running_ = true;
  while (would_go_on(limits_)) {
    may_begin_first(limits_) ? begin_first() : begin_long_read();
  }
  running_ = false;
  if (busy_) prefetch();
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
    std::move_only_function<void()> task = std::move(first.task);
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
    finish_when_loaded(result.applied, std::move(result.changes), std::move(result.others));
    return;
  }
  if (first.command.transaction != nullptr) {
    begin_transaction(first.command.transaction, first.position);
    return;
  }
  if (store_.find(first.command.key).is_whole()) return finish_single();
  load({{first.command.key}, 1, true}, [this] { finish_single(); });
}

void StateMachine::begin_transaction(const std::shared_ptr<const Transaction>& transaction,
                                     Position position) {
  const auto run_steps = [this, transaction, position](RangeSearch& found) {
    gather(transaction, true, {},
           [this, transaction, position, then = std::move(found.then.keys),
            otherwise = std::move(found.otherwise.keys)](ReadSet& read_set) mutable {
             read_set.then_range = std::move(then);
             read_set.otherwise_range = std::move(otherwise);
             const Command& command = waiting_.front().command;
             Evaluation result =
                 evaluate(*transaction, read_set, position, command.caller, command.is_large);
             read_set = {};  // frees the keys of its ranges
             finish_when_loaded(std::move(result.applied), std::move(result.changes));
           });
  };
  RangeSearch search{
      {removed_ranges(transaction->then)}, {removed_ranges(transaction->otherwise)}, {}};
  if (search.then.is_done() && search.otherwise.is_done()) return run_steps(search);
  // The keys of a range are not needed if its branch is known not to run.
  if (ReadSet read_set; !transaction->compares.empty() && read_from_memory(*transaction, read_set))
    (compares_hold(*transaction, read_set) ? search.otherwise : search.then).ranges.clear();
  std::ranges::reverse(search.then.ranges);
  std::ranges::reverse(search.otherwise.ranges);
  search.done = run_steps;
  search_ranges(std::make_shared<RangeSearch>(std::move(search)));
}

bool StateMachine::has_session(const Command& command) const {
  return sessions_mode_ != Sessions::kNone && command.operation.client != 0;
}

void StateMachine::finish_known(const Applied& known) {
  Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  store(first.position, {}, {});
  if (first.apply_done) first.apply_done(known);
}

void StateMachine::finish_epoch() {
  Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  store(first.position, {}, sessions_.begin_epoch(first.command.epoch));
  if (first.apply_done) first.apply_done({Applied::Outcome::kApplied, 0, first.position});
}

// A list is void if it changes another one than the present list. Paxos has the same rule, because
// the list decides whose votes count from the next slot on.
void StateMachine::finish_members() {
  Waiting first = std::move(waiting_.front());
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
void StateMachine::finish_single() {
  Waiting& first = waiting_.front();
  const std::optional<EntryInRange> before = store_.find(first.command.key).entry;
  Applied applied;
  applied.position = first.position;
  std::vector<Change> changes;
  if (first.command.kind == Command::Kind::kPut) {
    applied.version = before ? before->version + 1 : 1;
    const Position created = before ? before->created : first.position;
    changes.push_back(
        {std::move(first.command.key),
         Entry{std::move(first.command.value), applied.version, created, first.position}});
  } else if (before) {
    applied.version = before->version;
    changes.push_back({std::move(first.command.key), std::nullopt});
  } else {
    applied.outcome = Applied::Outcome::kNotFound;
  }
  finish(applied, std::move(changes));
}

// The store needs the entries that the changes replace.
void StateMachine::finish_when_loaded(Applied applied, std::vector<Change> changes,
                                      OtherChanges others) {
  const auto is_loaded = [this](const Change& each) { return store_.find(each.key).is_whole(); };
  if (std::ranges::all_of(changes, is_loaded)) {
    return finish(std::move(applied), std::move(changes), std::move(others));
  }
  Store::Wanted wanted = wanted_for(changes, store_);
  load(std::move(wanted), [this, applied = std::move(applied), changes = std::move(changes),
                           others = std::move(others)]() mutable {
    finish(std::move(applied), std::move(changes), std::move(others));
  });
}

void StateMachine::finish(Applied applied, std::vector<Change> changes, OtherChanges others) {
  Waiting first = std::move(waiting_.front());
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
