#include "client/core/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/counted.h"
#include "base/limits.h"
#include "os/net/event_loop.h"

namespace rkv::client {
namespace {

std::vector<Compare> compares_of(const std::string& key, const WriteConditions& conditions) {
  std::vector<Compare> compares;
  if (conditions.if_absent) compares.push_back(Compare::absent(key));
  if (conditions.if_version) compares.push_back(Compare::version(key, *conditions.if_version));
  if (conditions.if_value) compares.push_back(Compare::value_is(key, *conditions.if_value));
  return compares;
}

// The outcome of a transaction with one step, whose other branch is a get for when the condition
// does not hold.
WriteOutcome write_outcome(TransactOutcome&& transacted) {
  WriteOutcome outcome;
  static_cast<Outcome&>(outcome) = transacted;
  if (!outcome.status.ok()) return outcome;
  outcome.condition_held = transacted.succeeded;
  if (transacted.results.empty()) return outcome;
  StepResult& result = transacted.results.front();
  outcome.key_version = transacted.succeeded ? result.version : 0;
  outcome.previous = std::move(result.entry);
  outcome.number = result.number;
  outcome.size = result.size;
  return outcome;
}

Transact one_step(Step step, const WriteConditions& conditions) {
  Transaction transaction;
  transaction.compares = compares_of(step.key, conditions);
  if (!transaction.compares.empty()) {
    Step look = Step::get(step.key);
    look.wants_entry = conditions.wants_previous;
    transaction.otherwise.push_back(std::move(look));
  }
  transaction.then.push_back(std::move(step));
  return {std::move(transaction)};
}

// The outcome of a del in a transaction, which itself succeeds without a key.
WriteOutcome del_outcome(WriteOutcome outcome) {
  if (outcome.status.ok() && outcome.condition_held && outcome.key_version == 0) {
    outcome.status = {StatusCode::kNotFound,
                      fmt::format("there is no such key ({})", outcome.server)};
  }
  return outcome;
}

void begin_write(AsyncClient& client, const Step& write, const CallOptions& options,
                 Done<Put> done) {
  if (write.kind == Step::Kind::kPut && !write.wants_entry && write.lease == 0) {
    return client.call(Put{write.key, write.value}, std::move(done), options);
  }
  const bool is_del = write.kind == Step::Kind::kDel;
  if (is_del && !write.wants_entry) return client.call(Del{write.key}, std::move(done), options);
  client.call(
      Transact{{{}, {write}, {}}},
      [is_del, done = std::move(done)](TransactOutcome transacted) mutable {
        WriteOutcome outcome = write_outcome(std::move(transacted));
        done(is_del ? del_outcome(std::move(outcome)) : std::move(outcome));
      },
      options);
}

// The progress of write_many(). The callbacks share it, since an exception may end the call first.
struct Batch {
  static constexpr std::size_t kCallsMax = 512;          // under way at once
  static constexpr std::size_t kBytesMax = 1024 * 1024;  // of their keys and values

  std::vector<WriteOutcome> outcomes;
  std::set<std::string> keys;  // of the writes under way
  std::size_t bytes = 0;
  Status stop;  // why no more writes are sent

  bool has_room(const std::string& key) const {
    return keys.size() < kCallsMax && bytes < kBytesMax && !keys.contains(key);
  }
  void take(std::size_t index, WriteOutcome outcome) {
    const StatusCode code = outcome.status.code();
    const bool is_unclear = code == StatusCode::kUnavailable || code == StatusCode::kBusy ||
                            code == StatusCode::kUnknown || code == StatusCode::kExpired;
    if (is_unclear && stop.ok()) {
      stop = Status::unavailable("not sent, since an earlier write failed: " +
                                 outcome.status.reason());
    }
    outcomes[index] = std::move(outcome);
  }
};

}  // namespace

// Every operation ends by its deadline, so the loop needs none.
void Client::await(AsyncClient& client, net::EventLoop& loop,
                   const std::function<bool()>& has_ended) {
  if (cancellation_ == nullptr) {
    loop.run_until(has_ended, kNever);
    return;
  }
  cancellation_->run_until(loop, has_ended);
  if (!has_ended()) client.abandon_all();
}

WriteOutcome Client::put(std::string_view key, std::string_view value, const CallOptions& options) {
  return call(Put{std::string(key), std::string(value)}, options);
}

WriteOutcome Client::put(std::string_view key, std::string_view value,
                         const WriteConditions& conditions, const CallOptions& options) {
  if (conditions == WriteConditions{}) return put(key, value, options);
  Step step = Step::put(std::string(key), std::string(value), conditions.wants_previous);
  step.lease = conditions.lease;
  return write_outcome(call(one_step(std::move(step), conditions), options));
}

WriteOutcome Client::del(std::string_view key, const CallOptions& options) {
  return call(Del{std::string(key)}, options);
}

WriteOutcome Client::del(std::string_view key, const WriteConditions& conditions,
                         const CallOptions& options) {
  if (conditions == WriteConditions{}) return del(key, options);
  Step step = Step::del(std::string(key), conditions.wants_previous);
  return del_outcome(write_outcome(call(one_step(std::move(step), conditions), options)));
}

WriteOutcome Client::incr(std::string_view key, std::int64_t amount, const CallOptions& options) {
  return write_outcome(call(one_step(Step::incr(std::string(key), amount), {}), options));
}

WriteOutcome Client::append(std::string_view key, std::string_view value,
                            const CallOptions& options) {
  return write_outcome(
      call(one_step(Step::append(std::string(key), std::string(value)), {}), options));
}

std::vector<WriteOutcome> Client::write_many(const std::vector<Step>& writes,
                                             const CallOptions& options) {
  const auto batch = std::make_shared<Batch>();
  batch->outcomes.resize(writes.size());
  for (std::size_t i = 0; i < writes.size(); ++i) {
    const Step& write = writes[i];
    loop_.run_until([&] { return batch->has_room(write.key); }, kNever);
    if (!batch->stop.ok()) {
      batch->outcomes[i].status = batch->stop;
      continue;
    }
    const std::size_t size = write.key.size() + write.value.size();
    batch->bytes += size;
    const auto key = batch->keys.insert(write.key).first;
    begin_write(client_, write, options, [batch, i, key, size](WriteOutcome outcome) {
      batch->keys.erase(key);
      batch->bytes -= size;
      batch->take(i, std::move(outcome));
    });
  }
  loop_.run_until([&batch] { return batch->keys.empty(); }, kNever);
  return std::move(batch->outcomes);
}

ReadOutcome Client::get(std::string_view key, const CallOptions& options) {
  return call(Get{std::string(key)}, options);
}

ReadManyOutcome Client::get_many(const std::vector<std::string>& keys, const CallOptions& options) {
  ReadManyOutcome outcome;
  outcome.at_once = keys.size() <= kStepsMax;
  for (std::size_t first = 0; first < keys.size(); first += kStepsMax) {
    Transaction transaction;
    const std::size_t end = std::min(keys.size(), first + kStepsMax);
    for (std::size_t i = first; i < end; ++i) transaction.then.push_back(Step::get(keys[i]));
    TransactOutcome transacted = call(Transact{std::move(transaction)}, options);
    static_cast<Outcome&>(outcome) = transacted;
    if (!outcome.status.ok()) {
      outcome.entries.clear();
      return outcome;
    }
    for (StepResult& result : transacted.results) {
      outcome.entries.push_back(std::move(result.entry));
    }
  }
  return outcome;
}

RemoveRangeOutcome Client::delete_range(const Range& range, const CallOptions& options,
                                        const std::function<Status()>& may_go_on) {
  RemoveRangeOutcome outcome;
  const Transaction transaction{{}, {Step::del_range(range.first, range.end)}, {}};
  // Each round removes kDelRangeMax keys, so the loop ends unless others write faster than that.
  while (outcome.status.ok()) {
    const TransactOutcome transacted = call(Transact{transaction}, options);
    static_cast<Outcome&>(outcome) = transacted;
    if (!outcome.status.ok()) break;
    if (outcome.at_once) outcome.first_position = transacted.position;
    outcome.removed += transacted.results.front().removed;
    if (!transacted.results.front().more) return outcome;
    outcome.at_once = false;
    if (may_go_on) outcome.status = may_go_on();
  }
  if (outcome.removed > 0) {
    outcome.status = Status::unknown(fmt::format(
        "it removed {}; then: {}", counted(outcome.removed, "key"), outcome.status.to_string()));
  }
  return outcome;
}

RenewOutcome Client::renew(LeaseId id, const CallOptions& options) {
  RenewOutcome outcome = call(Renew{{id}}, options);
  if (outcome.status.ok() && outcome.ttls.front() == Duration())
    outcome.status = kv::no_such_lease(id);
  return outcome;
}

LeasesOutcome Client::read_leases(LeaseQuery query, const CallOptions& options) {
  LeasesOutcome all;
  for (bool more = true; more;) {
    const LeasesOutcome outcome = call(ReadLeases{query}, options);
    static_cast<Outcome&>(all) = outcome;
    const kv::LeasePage& page = outcome.page;
    if (!query.all) all.page.leases.clear();
    all.page.leases.insert(all.page.leases.end(), page.leases.begin(), page.leases.end());
    all.page.keys.insert(all.page.keys.end(), page.keys.begin(), page.keys.end());
    more = outcome.status.ok() && page.more;
    if (more && query.all) query.id = page.leases.back().id;
    if (more && !query.all) query.keys_after = page.keys.back();
  }
  return all;
}

}  // namespace rkv::client
