#include "etcd/services/lock_calls.h"

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "etcd/keys/txn_run.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

constexpr Duration kOwnLeaseTtl = seconds(60);  // for a contender that names no lease
constexpr Duration kLockPollWait = seconds(5);

// The first keys of a lock, by the revisions of their creation.
pb::RangeRequest queue_of(const std::string& name, pb::RangeRequest::SortOrder order, int limit) {
  const kv::Range all = kv::Range::of_prefix(lock_prefix_of(name));
  pb::RangeRequest request;
  request.set_key(all.first);
  request.set_range_end(all.end);
  request.set_sort_target(pb::RangeRequest::CREATE);
  request.set_sort_order(order);
  request.set_limit(limit);
  return request;
}

// A Txn without steps, which holds if the key was created at this revision, or last put at it.
pb::TxnRequest txn_if(const std::string& key, pb::Compare::CompareTarget target,
                      std::int64_t revision) {
  pb::TxnRequest txn;
  pb::Compare& condition = *txn.add_compare();
  condition.set_key(key);
  condition.set_target(target);
  target == pb::Compare::CREATE ? condition.set_create_revision(revision)
                                : condition.set_mod_revision(revision);
  return txn;
}

void add_put_step(pb::TxnRequest& txn, const pb::LeaderKey& leader, const std::string& value) {
  pb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(leader.key());
  put.set_value(value);
  put.set_lease(leader.lease());
}

void add_delete_step(pb::TxnRequest& txn, const std::string& key) {
  txn.add_success()->mutable_request_delete_range()->set_key(key);
}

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

// A call that reads the keys of a lock, and waits for their changes.
class LockStream : public ServerStream {
 public:
  LockStream(StreamParts parts, RangeReader& ranges)
      : ServerStream(std::move(parts)), ranges_(ranges) {}

 protected:
  UnaryCallPointer inner_call() const { return std::make_shared<UnaryCall>(upstream(), memory()); }

  void read(pb::RangeRequest range, const std::function<void(const pb::RangeResponse&)>& then) {
    ranges_.read(inner_call(), std::move(range),
                 while_open([this, then](const Error& error, const pb::RangeResponse& reply) {
                   error.ok() ? then(reply) : call().end(error);
                 }));
  }

  // `then` gets some events, or none if the history lacks them.
  void wait_for(const client::EventQuery& query,
                const std::function<void(client::EventsOutcome&)>& then) {
    const client::Watch poll{query, kLockPollWait};
    upstream().call(
        Channel::kWatches, poll, while_open([this, query, then](client::EventsOutcome outcome) {
          if (outcome.status.code() == StatusCode::kRevisionGone || !outcome.events.empty()) {
            return then(outcome);
          }
          if (!outcome.status.ok()) return call().end(upstream().error_for(outcome.status));
          client::EventQuery later = query;
          later.from = std::max(query.from, outcome.next);
          wait_for(later, then);
        }));
  }
  static Position after(const pb::RangeResponse& reply) {
    return static_cast<Position>(reply.header().revision()) + 1;
  }

  RangeReader& ranges_;
};

// The put of a contender. It is taken back with the object, unless a later call has put the key
// again: that one may have won since.
struct Claim {
  Claim(Upstream& of, MemoryBudget& budget, RangeReader& reader)
      : upstream(of), memory(budget), ranges(reader) {}
  ~Claim() {
    if (revision == 0) return;
    pb::TxnRequest txn = txn_if(key, pb::Compare::MOD, revision);
    add_delete_step(txn, key);
    answer_after_txn(ranges, std::make_shared<UnaryCall>(upstream, memory), std::move(txn));
  }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  Upstream& upstream;
  MemoryBudget& memory;
  RangeReader& ranges;
  std::string key;
  std::int64_t revision = 0;  // 0: there is nothing to take back
};

class LockWaiter final : public LockStream {
 public:
  using LockStream::LockStream;

 private:
  bool is_lock() const { return method().id == Method::Id::kLock; }

  void begin(const Message& request) override {
    const auto& asked = static_cast<const pb::CampaignRequest&>(request);
    own_.set_name(asked.name());
    if (asked.lease() != 0) return enter(asked.lease(), asked);
    upstream().call(Channel::kCalls, client::Grant{kOwnLeaseTtl},
                    while_open([this, &asked](const client::NumberOutcome& granted) {
                      granted.status.ok() ? enter(static_cast<std::int64_t>(granted.number), asked)
                                          : call().end(upstream().error_for(granted.status));
                    }));
  }

  void enter(std::int64_t lease, const pb::CampaignRequest& asked) {
    own_.set_lease(lease);
    own_.set_key(fmt::format("{}{:x}", lock_prefix_of(own_.name()), lease));
    pb::TxnRequest txn;
    add_put_step(txn, own_, is_lock() ? "" : asked.value());
    pb::RangeRequest& range = *txn.add_success()->mutable_request_range();
    range.set_key(own_.key());
    range.set_keys_only(true);
    claim_->key = own_.key();
    const auto go_on = while_open([this](const Error& error, const pb::TxnResponse& reply) {
      if (!error.ok()) return call().end(error);
      own_.set_rev(reply.responses(1).response_range().kvs(0).create_revision());
      look();
    });
    run_txn(ranges_, inner_call(), std::move(txn), LongDelete::kRefuse,
            [claim = claim_, go_on](const Error& error, const pb::TxnResponse& reply) {
              if (error.ok()) claim->revision = reply.header().revision();
              go_on(error, reply);
            });
  }

  // Reads its own key and the one before it, and waits until that one goes.
  void look() {
    pb::RangeRequest range = queue_of(own_.name(), pb::RangeRequest::DESCEND, 2);
    range.set_max_create_revision(own_.rev());
    range.set_keys_only(true);
    read(std::move(range), [this](const pb::RangeResponse& last) {
      if (last.kvs().empty() || last.kvs(0).key() != own_.key()) return call().end(kSessionOver);
      if (last.kvs_size() == 1) return win(last.header());
      wait_for(
          {.range = kv::Range::of_key(last.kvs(1).key()), .from = after(last), .wants_puts = false},
          [this](const client::EventsOutcome& /*outcome*/) { look(); });
    });
  }

  void win(const pb::ResponseHeader& head) {
    claim_->revision = 0;
    pb::LockResponse lock;
    *lock.mutable_header() = head;
    lock.set_key(own_.key());
    pb::CampaignResponse campaign;
    *campaign.mutable_header() = head;
    *campaign.mutable_leader() = own_;
    is_lock() ? call().answer(lock) : call().answer(campaign);
  }

  pb::LeaderKey own_;
  const std::shared_ptr<Claim> claim_ = std::make_shared<Claim>(upstream(), memory(), ranges_);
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

std::shared_ptr<Stream> open_lock(StreamParts parts, RangeReader& ranges) {
  return std::make_shared<LockWaiter>(std::move(parts), ranges);
}

std::shared_ptr<Stream> open_observer(StreamParts parts, RangeReader& ranges) {
  return std::make_shared<ElectionObserver>(std::move(parts), ranges);
}

void serve_unlock(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::UnlockRequest& request) {
  pb::TxnRequest txn;
  add_delete_step(txn, request.key());
  answer_after_txn(ranges, call, std::move(txn));
}

void serve_proclaim(RangeReader& ranges, const UnaryCallPointer& call,
                    const pb::ProclaimRequest& request) {
  if (!request.has_leader()) return call->fail(kNoLeaderKey);
  // A key that does not exist counts as created at 0.
  if (request.leader().rev() == 0) return call->fail(kNotElected);
  pb::TxnRequest txn = txn_if(request.leader().key(), pb::Compare::CREATE, request.leader().rev());
  add_put_step(txn, request.leader(), request.value());
  answer_after_txn(ranges, call, std::move(txn), kNotElected);
}

void serve_resign(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::ProclaimRequest& request) {
  if (!request.has_leader()) return call->fail(kNoLeaderKey);
  pb::TxnRequest txn = txn_if(request.leader().key(), pb::Compare::CREATE, request.leader().rev());
  add_delete_step(txn, request.leader().key());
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
