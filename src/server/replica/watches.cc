#include "server/replica/watches.h"

#include <algorithm>
#include <string>

#include "base/thresholds.h"

namespace rkv::replica {
namespace {

// Deadlines are rounded up to this, so that many calls share one question to the leader.
constexpr Duration kWatchDeadlineStep = milliseconds(50);

TimePoint watch_deadline(TimePoint now, Duration wait) {
  if (wait == Duration()) return now;
  const TimePoint exact = now + wait;
  return {exact.ns - exact.ns % kWatchDeadlineStep.ns + kWatchDeadlineStep.ns};
}

}  // namespace

Status history_is_gone(Position wanted, const kv::Coordination& state, bool reads_compacted) {
  const Position floor = state.floor(reads_compacted);
  const Position oldest = state.oldest(reads_compacted);
  std::string why = "this replica has not kept all of it";
  if (!state.keeps_history()) {
    why = "this replica keeps none (rkvd --history-mb 0)";
  } else if (reads_compacted && wanted <= state.journal().purged()) {
    why = "it was purged at " + std::to_string(state.journal().purged());
  } else if (wanted < floor) {
    why = "it was compacted, or the cluster restored, at " + std::to_string(floor);
  } else if (wanted < oldest) {
    why = "that of this replica begins at " + std::to_string(oldest);
  }
  return {StatusCode::kRevisionGone,
          "the history of revision " + std::to_string(wanted) + " is gone: " + why};
}

Watches::Id Watches::begin(kv::EventQuery query, Duration wait, Done done) {
  const Position from = query.from;
  calls_.emplace_hint(calls_.end(), ++last_id_,
                      Call{std::move(query), from, wait, std::move(done)});
  ready_.push_back(last_id_);
  queue_.want_turn();
  return last_id_;
}

// With its progress, a watcher can go on at any replica, however short its history is.
void Watches::end_now(Id id) {
  const auto call = calls_.find(id);
  if (call == calls_.end()) return;
  kv::EventPage page = without_events(call->second);
  const bool has_moved = call->second.is_parked && page.next > call->second.asked_from;
  end(call, has_moved ? Status() : Status::unavailable("this replica has ended the call early"),
      std::move(page));
}

void Watches::changed(Position position, const std::vector<kv::Change>& changes) {
  for (; !early_.empty() && early_.begin()->first <= position; early_.erase(early_.begin())) {
    const Id id = early_.begin()->second;
    parked_.add(calls_.at(id).query.range, id);
  }
  for (const kv::Change& change : changes) {
    if (parked_.empty()) return;
    for (const Id id : parked_.find(change.key)) {
      Call& call = calls_.at(id);
      if (position > call.query.from) call.query.skip = 0;
      call.query.from = position;
      unpark(id, call);
      ready_.push_back(id);
      queue_.want_turn();
    }
  }
}

void Watches::unpark(Id id, Call& call) {
  if (!std::exchange(call.is_parked, false)) return;
  if (early_.erase({call.query.from, id}) == 0) parked_.remove(call.query.range, id);
}

Watches::Id Watches::take_next() {
  if (may_read_disk()) return for_disk_.extract(for_disk_.begin()).value();
  const Id id = ready_.front();
  ready_.pop_front();
  return id;
}

void Watches::end_turn(TimePoint now, bool has_leader) {
  for (std::size_t work = 0; has_work() && work < thresholds().watch_work_per_turn;) {
    const auto call = calls_.find(take_next());
    if (call != calls_.end()) work += serve(call, now);
  }
  confirm_due(now);
  prompt_at_ = parked_.empty() && early_.empty() ? kNever : reads_.stay_prompt(now);
  leaderless_since_ = has_leader ? kNever : std::min(leaderless_since_, now);
  if (has_leader || now - leaderless_since_ < kLeaderlessMax) return;
  const Status status = Status::unavailable("this replica has no leader, and may miss changes");
  while (!calls_.empty()) end(calls_.begin(), status, {});
}

TimePoint Watches::next_turn() const {
  const TimePoint due =
      std::min(prompt_at_, deadlines_.empty() ? kNever : deadlines_.begin()->first);
  if (calls_.empty() || leaderless_since_ == kNever) return due;
  return std::min(due, leaderless_since_ + kLeaderlessMax);
}

std::size_t Watches::serve(Calls::iterator found, TimePoint now) {
  constexpr std::size_t kWorkOfCall = 1024;
  auto& [id, call] = *found;
  if (call.query.from == 0) {
    deadlines_.emplace(call.deadline = now, id);
    return kWorkOfCall;
  }
  kv::EventPage page = store_.events(call.query);
  const std::size_t work = page.work + kWorkOfCall;
  if (page.is_on_disk) {
    serve_from_disk(id, call.query);
  } else if (page.oldest != 0) {
    end(found, gone(call.query), std::move(page));
  } else if (!page.events.empty() || page.next <= page.position || call.is_confirmed) {
    end(found, Status(), std::move(page));
  } else {
    call.query.from = page.next;
    call.query.skip = page.next_skip;
    call.is_parked = true;
    if (page.next > page.position + 1) {
      early_.emplace(page.next, id);
    } else {
      parked_.add(call.query.range, id);
    }
    if (call.deadline == kNever)
      deadlines_.emplace(call.deadline = watch_deadline(now, call.wait), id);
  }
  return work;
}

// The answer comes even without events: the client learns how far the call has come. But a call
// that has come to the present waits as any other, because this replica may lag.
void Watches::serve_from_disk(Id id, const kv::EventQuery& query) {
  if (disk_reads_ >= kDiskReadsAtOnce) return void(for_disk_.insert(id));
  ++disk_reads_;
  store_.read_events(query, [this, id, alive = std::weak_ptr<bool>(alive_)](kv::EventPage&& page) {
    if (alive.expired()) return;
    --disk_reads_;
    if (may_read_disk()) queue_.want_turn();
    const auto call = calls_.find(id);
    if (call == calls_.end()) return;
    if (page.oldest == 0 && page.events.empty() && page.next > page.position) {
      call->second.query.from = page.next;
      call->second.query.skip = page.next_skip;
      ready_.push_back(id);
      return queue_.want_turn();
    }
    const Status status = page.oldest == 0 ? Status() : gone(call->second.query);
    end(call, status, std::move(page));
  });
}

// A replica that applies nothing must not hold a watcher with empty answers.
void Watches::confirm_due(TimePoint now) {
  std::vector<Id> due;
  for (; !deadlines_.empty() && deadlines_.begin()->first <= now;
       deadlines_.erase(deadlines_.begin())) {
    due.push_back(deadlines_.begin()->second);
  }
  if (due.empty()) return;
  reads_.wait({}, [this, due = std::move(due)](const Status& status) mutable {
    state_machine_.after_applies([this, due = std::move(due), status] { confirmed(due, status); });
  });
}

void Watches::confirmed(const std::vector<Id>& ids, const Status& status) {
  for (const Id id : ids) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) continue;
    Call& call = found->second;
    call.is_confirmed = true;
    // Otherwise a change has touched it meanwhile, and it is about to be served.
    if (!status.ok() || call.is_parked || call.query.from == 0)
      end(found, status, without_events(call));
  }
}

Status Watches::gone(const kv::EventQuery& query) const {
  return history_is_gone(query.from, store_.coordination(), query.reads_compacted);
}

kv::EventPage Watches::without_events(const Call& call) const {
  kv::EventPage page;
  page.position = store_.applied();
  page.next = std::max(call.query.from, page.position + 1);
  page.next_skip = page.next == call.query.from ? call.query.skip : 0;
  return page;
}

void Watches::end(Calls::iterator call, const Status& status, kv::EventPage&& page) {
  unpark(call->first, call->second);
  for_disk_.erase(call->first);
  deadlines_.erase({call->second.deadline, call->first});
  Done done = std::move(call->second.done);
  calls_.erase(call);
  done(status, std::move(page));
}

}  // namespace rkv::replica
