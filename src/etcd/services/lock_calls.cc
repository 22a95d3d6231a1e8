#include "etcd/services/lock_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "etcd/keys/txn_run.h"
#include "etcd/proto/ranges.h"
#include "etcd/services/lock_queue.h"

namespace rkv::etcd {
namespace {

constexpr Duration kOwnLeaseTtl = seconds(60);  // for a waiter that names no lease
constexpr Duration kLockPollWait = seconds(5);

// `if_failed`: for a compare that does not hold.
void answer_after_txn(RangeReader& ranges, const UnaryCallPointer& call, pb::TxnRequest txn,
                      Error if_failed = {}) {
  run_txn(ranges, call, std::move(txn), LongDelete::kRefuse,
          [call, if_failed](const Error& error, const pb::TxnResponse& done) {
            if (!error.ok()) return call->fail(error);
            if (!done.succeeded() && !if_failed.ok()) return call->fail(if_failed);
            pb::HeaderResponse reply;
            *reply.mutable_header() = done.header();
            call->answer(reply);
          });
}

pb::LeaderResponse leader_in(const pb::RangeResponse& contenders) {
  pb::LeaderResponse reply;
  *reply.mutable_header() = contenders.header();
  *reply.mutable_kv() = contenders.kvs(0);
  return reply;
}

// A call that reads the keys of a lock, and waits for their changes. It repeats each step after a
// passing failure.
class LockStream : public ServerStream {
 public:
  LockStream(StreamParts parts, RangeReader& ranges)
      : ServerStream(std::move(parts)), ranges_(ranges) {}
  ~LockStream() override { upstream().cancel_poll(poll_tag_); }
  LockStream(const LockStream&) = delete;
  LockStream& operator=(const LockStream&) = delete;

 protected:
  void transact(pb::TxnRequest txn, TxnDone done) {
    run_txn(ranges_, inner_call(), std::move(txn), LongDelete::kRefuse, std::move(done));
  }

  void read(const pb::RangeRequest& range,
            const std::function<void(const pb::RangeResponse&)>& then) {
    const auto on_read = [this, range, then](const Error& error, const pb::RangeResponse& reply) {
      error.ok() ? then(reply) : retry(error, [this, range, then] { read(range, then); });
    };
    ranges_.read(inner_call(), range, while_open(on_read));
  }

  // `then` gets some events, or none if the history lacks them.
  void wait_for(const client::EventQuery& query,
                const std::function<void(client::EventsOutcome&)>& then) {
    const auto on_answer = [this, query, then](client::EventsOutcome outcome) {
      if (outcome.status.code() == StatusCode::kRevisionGone) return then(outcome);
      if (!outcome.status.ok()) {
        return retry(upstream().error_for(outcome.status),
                     [this, query, then] { wait_for(query, then); });
      }
      if (!outcome.events.empty()) return then(outcome);
      client::EventQuery later = query;
      later.from = std::max(query.from, outcome.next);
      wait_for(later, then);
    };
    upstream().call(Channel::kWatches, client::Watch{query, kLockPollWait, poll_tag_},
                    while_open(on_answer));
  }

  void retry(const Error& error, const std::function<void()>& step) {
    is_passing(error) ? run_after(kRetryPause, step) : call().end(error);
  }
  void run_after(Duration pause, const std::function<void()>& step) {
    pause_.start(pause, while_open(step));
  }

  static Position after(const pb::RangeResponse& reply) {
    return static_cast<Position>(reply.header().revision()) + 1;
  }

 private:
  UnaryCallPointer inner_call() const { return std::make_shared<UnaryCall>(upstream(), memory()); }

  RangeReader& ranges_;
  const std::uint64_t poll_tag_ = upstream().new_poll_tag();
  env::Timer pause_{upstream().timers()};
};

// What a waiter has put. It outlives the waiter until a put that is under way has ended.
struct Claim {
  void on_put(const Error& error, const pb::TxnResponse& reply, bool creates) {
    is_putting = false;
    is_in_doubt = is_in_doubt || error == kTimedOut;
    if (error.ok() && reply.succeeded()) {
      key.put_at = reply.header().revision();
      key.is_created = creates;
    }
    if (has_left) leave();
  }
  void leave() {
    has_left = true;
    if (!is_putting && (is_in_doubt || key.put_at != 0)) abandoned.add(key);
  }

  AbandonedKeys& abandoned;
  AbandonedKeys::Key key = {};
  bool is_putting = false;
  bool is_in_doubt = false;  // the outcome of a put is unknown
  bool has_left = false;
};

class LockWaiter final : public LockStream {
 public:
  LockWaiter(StreamParts parts, RangeReader& ranges, AbandonedKeys& abandoned)
      : LockStream(std::move(parts), ranges), claim_(std::make_shared<Claim>(Claim{abandoned})) {}
  ~LockWaiter() override {
    if (!has_won_) claim_->leave();
  }
  LockWaiter(const LockWaiter&) = delete;
  LockWaiter& operator=(const LockWaiter&) = delete;

 private:
  bool is_lock() const { return method().id == Method::Id::kLock; }

  void begin(const Message& request) override {
    const auto& asked = static_cast<const pb::CampaignRequest&>(request);
    own_.set_name(asked.name());
    if (!is_lock()) value_ = asked.value();
    if (asked.lease() != 0) return enter(asked.lease());
    const auto on_granted = [this](const client::NumberOutcome& granted) {
      if (!granted.status.ok()) return call().end(upstream().error_for(granted.status));
      enter(static_cast<std::int64_t>(granted.number));
    };
    upstream().call(Channel::kCalls, client::Grant{kOwnLeaseTtl}, while_open(on_granted));
  }

  void enter(std::int64_t lease) {
    own_.set_lease(lease);
    own_.set_key(fmt::format("{}{:x}", lock_prefix_of(own_.name()), lease));
    claim_->key = {own_.name(), own_.key()};
    put(0);
  }

  // Puts the key if it was `created` at that revision. The first try expects no key. So a call that
  // its client has given up and repeated long ago does not touch the key of the later call.
  void put(std::int64_t created) {
    pb::TxnRequest txn;
    require_created(txn, own_.key(), created);
    then_put(txn, own_, value_);
    else_read(txn, own_.key());
    const auto go_on = while_open([this, created](const Error& error, const pb::TxnResponse& done) {
      if (!error.ok()) return retry(error, [this, created] { put(created); });
      if (!done.succeeded()) {
        const std::int64_t found = found_in(done).create_revision();
        // A key of release 0.1.0 has no revision of its creation, and so no place in the queue.
        if (found == created) return call().end(kSessionOver);
        // The transport reports a client that has left at the end of this turn.
        return run_after({}, [this, found] { put(found); });
      }
      own_.set_rev(created != 0 ? created : done.header().revision());
      look();
    });
    claim_->is_putting = true;
    transact(std::move(txn), [claim = claim_, &cluster = view(), created, go_on](
                                 const Error& error, const pb::TxnResponse& done) {
      claim->key.generation = cluster.generation();
      claim->on_put(error, done, created == 0);
      go_on(error, done);
    });
  }

  // Reads its own key and the one before it, and waits until that one goes.
  void look() {
    pb::RangeRequest range = queue_of(own_.name(), pb::RangeRequest::DESCEND, 2);
    range.set_max_create_revision(own_.rev());
    range.set_keys_only(true);
    read(range, [this](const pb::RangeResponse& last) {
      if (last.kvs().empty() || last.kvs(0).key() != own_.key()) return call().end(kSessionOver);
      if (last.kvs_size() == 1) return win(last.header());
      wait_for(
          {.range = kv::Range::of_key(last.kvs(1).key()), .from = after(last), .wants_puts = false},
          [this](const client::EventsOutcome& /*outcome*/) { look(); });
    });
  }

  void win(const pb::ResponseHeader& head) {
    has_won_ = true;
    pb::LockResponse lock;
    *lock.mutable_header() = head;
    lock.set_key(own_.key());
    pb::CampaignResponse campaign;
    *campaign.mutable_header() = head;
    *campaign.mutable_leader() = own_;
    is_lock() ? call().answer(lock) : call().answer(campaign);
  }

  pb::LeaderKey own_;
  std::string value_;
  const std::shared_ptr<Claim> claim_;
  bool has_won_ = false;
};

// Sends each leader, and each value that it proclaims.
class ElectionObserver final : public LockStream {
 public:
  using LockStream::LockStream;

  void on_room() override {
    if (next_step_) std::exchange(next_step_, nullptr)();
  }

 private:
  void begin(const Message& request) override {
    name_ = static_cast<const pb::CampaignRequest&>(request).name();
    find_leader();
  }

  void with_room(std::function<void()> step) {
    next_step_ = std::move(step);
    if (call().has_room()) on_room();
  }

  void find_leader() {
    read(queue_of(name_, pb::RangeRequest::ASCEND, 1), [this](const pb::RangeResponse& first) {
      if (first.kvs().empty()) {
        return wait_for({kv::Range::of_prefix(lock_prefix_of(name_)), after(first)},
                        [this](const client::EventsOutcome& /*outcome*/) { find_leader(); });
      }
      call().send(leader_in(first));
      follow(first.kvs(0).key(), after(first));
    });
  }

  void follow(const std::string& key, Position from) {
    with_room([this, key, from] {
      wait_for({kv::Range::of_key(key), from}, [this, key](client::EventsOutcome& outcome) {
        for (client::Event& event : outcome.events) {
          if (!event.entry) return find_leader();
          pb::LeaderResponse reply;
          view().fill(*reply.mutable_header(), event.position);
          fill_key_value(*reply.mutable_kv(), key, std::move(*event.entry));
          call().send(reply);
        }
        outcome.events.empty() ? find_leader() : follow(key, outcome.events.back().position + 1);
      });
    });
  }

  std::string name_;
  std::function<void()> next_step_;  // waits for room
};

}  // namespace

std::shared_ptr<Stream> open_lock(StreamParts parts, RangeReader& ranges,
                                  AbandonedKeys& abandoned) {
  return std::make_shared<LockWaiter>(std::move(parts), ranges, abandoned);
}

std::shared_ptr<Stream> open_observer(StreamParts parts, RangeReader& ranges) {
  return std::make_shared<ElectionObserver>(std::move(parts), ranges);
}

void serve_unlock(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::UnlockRequest& request) {
  pb::TxnRequest txn;
  then_delete(txn, request.key());
  answer_after_txn(ranges, call, std::move(txn));
}

void serve_proclaim(RangeReader& ranges, const UnaryCallPointer& call,
                    const pb::ProclaimRequest& request) {
  if (!request.has_leader()) return call->fail(kNoLeaderKey);
  // A key that does not exist counts as created at 0.
  if (request.leader().rev() == 0) return call->fail(kNotElected);
  pb::TxnRequest txn;
  require_created(txn, request.leader().key(), request.leader().rev());
  then_put(txn, request.leader(), request.value());
  answer_after_txn(ranges, call, std::move(txn), kNotElected);
}

void serve_resign(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::ProclaimRequest& request) {
  if (!request.has_leader()) return call->fail(kNoLeaderKey);
  pb::TxnRequest txn;
  require_created(txn, request.leader().key(), request.leader().rev());
  then_delete(txn, request.leader().key());
  answer_after_txn(ranges, call, std::move(txn));
}

void serve_leader(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::CampaignRequest& request) {
  ranges.read(call, queue_of(request.name(), pb::RangeRequest::ASCEND, 1),
              [call](const Error& error, const pb::RangeResponse& first) {
                if (!error.ok()) return call->fail(error);
                first.kvs().empty() ? call->fail(kNobodyElected) : call->answer(leader_in(first));
              });
}

}  // namespace rkv::etcd
