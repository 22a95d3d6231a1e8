#include "server/replica/read_queue.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "base/check.h"
#include "model/cluster/clock_error.h"

namespace rkv::replica {

using kv::Consistency;

ReadQueue::ReadQueue(kv::StateMachine& state_machine, const kv::Store& store,
                     const protocol::Guarantees& guarantees, const Limits& limits, SyncGate& gate,
                     TurnQueue& queue)
    : state_machine_(state_machine),
      store_(store),
      guarantees_(guarantees),
      catch_up_max_(limits.catch_up_max),
      gate_(gate),
      queue_(queue) {}

void ReadQueue::read(std::string key, const kv::ReadOptions& options, Done done) {
  begin(options, {std::move(key), std::move(done), {}, options.caller});
}

void ReadQueue::wait(const kv::ReadOptions& options, Proceed proceed) {
  begin(options, {{}, {}, std::move(proceed)});
}

void ReadQueue::begin(const kv::ReadOptions& options, Read&& read) {
  ++begun_;
  if (options.consistency == Consistency::kLinearizable) {
    ask_protocol(std::move(read));
    return;
  }
  queue_.want_turn();
  local_.push_back({options, std::move(read)});
}

void ReadQueue::ask_protocol(Read&& read) {
  ++reads_asked_;
  if (guarantees_.total_order) return question_of_turn().reads.push_back(std::move(read));
  const protocol::ReadId id = queue_.next_number();
  Question& question = asked_[id];
  question.turn = queue_.turn();
  queue_.add(protocol::Read{id, question.reads.emplace_back(std::move(read)).key});
}

// The protocol steps through the question after the last of its reads has come.
ReadQueue::Question& ReadQueue::question_of_turn() {
  if (newest_ != nullptr && newest_->turn == queue_.turn()) return *newest_;
  const protocol::ReadId id = queue_.next_number();
  newest_ = &asked_[id];
  newest_->turn = queue_.turn();
  queue_.add(protocol::Read{id});
  return *newest_;
}

// A question without reads tells the protocol that somebody waits.
TimePoint ReadQueue::stay_prompt(TimePoint now) {
  if (now < prompt_again_at_) return prompt_again_at_;
  question_of_turn();
  return prompt_again_at_ = now + protocol::kPromptTime / 2;
}

void ReadQueue::begin_turn(TimePoint now) {
  turns_[queue_.turn() % kTurnsRemembered] = {queue_.turn(), now};
  for (LocalRead& local : std::exchange(local_, {})) {
    const kv::ReadOptions& options = local.options;
    // The state machine lets a read of a key see all commands that it has got.
    const Position reached = local.read.done ? state_machine_.last_position() : store_.applied();
    if (options.consistency == Consistency::kSequential && reached < options.seen) {
      if (guarantees_.total_order) stay_prompt(now);
      behind_until_ = std::min(behind_until_, now + catch_up_max_);
      behind_.emplace(options.seen, ReadBehind{now + catch_up_max_, std::move(local.read)});
    } else if (options.consistency == Consistency::kEventual && options.max_staleness.ns > 0 &&
               (!guarantees_.total_order ||
                fresh_at_ + by_slow_clock(options.max_staleness) < now)) {
      // The protocol's last answer is too old: this read asks again, and the next ones need not.
      // Without a total order that answer was about another key, and this key may be in doubt for
      // long.
      ask_protocol(std::move(local.read));
    } else {
      run(std::move(local.read), Status());
    }
  }
}

void ReadQueue::end_turn(TimePoint now) {
  while (!behind_.empty() && behind_.begin()->first <= store_.applied()) {
    Read read = std::move(behind_.begin()->second.read);
    behind_.erase(behind_.begin());
    run(std::move(read), Status());
  }
  if (behind_.empty()) behind_until_ = kNever;
  if (now >= behind_until_) refuse_late(now);
}

void ReadQueue::refuse_late(TimePoint now) {
  behind_until_ = kNever;
  for (auto it = behind_.begin(); it != behind_.end();) {
    if (it->second.until > now) {
      behind_until_ = std::min(behind_until_, it->second.until);
      ++it;
      continue;
    }
    const Status behind = Status::unavailable(
        "this replica has applied writes up to slot " + std::to_string(store_.applied()) +
        ", and the read has to see slot " + std::to_string(it->first) + "; try another one");
    Read read = std::move(it->second.read);
    it = behind_.erase(it);
    run(std::move(read), behind);
  }
}

ReadQueue::Question ReadQueue::take(protocol::ReadId id) {
  const auto found = asked_.find(id);
  RKV_CHECK(found != asked_.end(), "a read ends once");
  if (newest_ == &found->second) newest_ = nullptr;
  Question question = std::move(found->second);
  asked_.erase(found);
  reads_asked_ -= question.reads.size();
  return question;
}

// When the protocol allows a read, the state has every write that was acknowledged before the
// protocol was asked.
void ReadQueue::allowed(protocol::ReadId id) {
  Question question = take(id);
  const auto& [number, when] = turns_[question.turn % kTurnsRemembered];
  if (number == question.turn) fresh_at_ = std::max(fresh_at_, when);
  for (Read& read : question.reads) run(std::move(read), Status());
}

void ReadQueue::refused(protocol::ReadId id, const Status& status) {
  Question question = take(id);
  for (Read& read : question.reads) run(std::move(read), status);
}

void ReadQueue::run(Read&& read, const Status& status) {
  if (read.proceed) {
    read.proceed(status);
  } else if (!status.ok()) {
    read.done(status, nullptr, 0);
  } else {
    state_machine_.read(
        read.key,
        [this, done = std::move(read.done)](const kv::Entry* entry, Position at) mutable {
          finish(std::move(done), entry, at);
        },
        read.caller);
  }
}

// Holds a result back until a crash cannot undo it. With a log only durable writes are applied, so
// nothing waits. Without one, an entry waits until its write is durable. If the key is missing, the
// write that removed it is unknown, so the result waits for all applied writes.
void ReadQueue::finish(Done done, const kv::Entry* entry, Position read_at) {
  const Position needed = entry != nullptr ? entry->modified : store_.applied();
  if (guarantees_.durable_log || needed <= store_.durable()) {
    done(Status(), entry, read_at);
    return;
  }
  std::optional<kv::Entry> copy;
  if (entry != nullptr) copy = *entry;
  gate_.run_after(needed, [done = std::move(done), copy = std::move(copy), read_at]() mutable {
    done(Status(), copy ? &*copy : nullptr, read_at);
  });
}

}  // namespace rkv::replica
