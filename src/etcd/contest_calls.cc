#include "etcd/contest_calls.h"

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "etcd/range_read.h"
#include "etcd/ranges.h"
#include "etcd/txn_run.h"

namespace rkv::etcd {
namespace {

constexpr Duration kOwnLeaseTtl = seconds(60);  // for a contender that names no lease
constexpr Duration kContestPollWait = seconds(5);

// The first keys of a contest, by the revisions of their creation.
pb::RangeCall contenders_of(const std::string& name, pb::RangeCall::Order order, int limit) {
  const kv::Range all = kv::Range::of_prefix(prefix_of_contest(name));
  pb::RangeCall call;
  call.set_key(all.first);
  call.set_range_end(all.end);
  call.set_sort_target(pb::RangeCall::CREATE);
  call.set_sort_order(order);
  call.set_limit(limit);
  return call;
}

// A Txn without steps, which holds if the key was created at this revision, or last put at it.
pb::TxnCall txn_if(const std::string& key, pb::Condition::Of target, std::int64_t revision) {
  pb::TxnCall txn;
  pb::Condition& condition = *txn.add_compare();
  condition.set_key(key);
  condition.set_target(target);
  target == pb::Condition::CREATE ? condition.set_create_revision(revision)
                                  : condition.set_mod_revision(revision);
  return txn;
}

void add_put_step(pb::TxnCall& txn, const pb::LeaderKey& leader, const std::string& value) {
  pb::PutCall& put = *txn.add_success()->mutable_request_put();
  put.set_key(leader.key());
  put.set_value(value);
  put.set_lease(leader.lease());
}

void add_delete_step(pb::TxnCall& txn, const std::string& key) {
  txn.add_success()->mutable_request_delete_range()->set_key(key);
}

// `if_failed`: for a compare that does not hold.
void answer_with_head(const WorkPointer& work, pb::TxnCall txn, Error if_failed = {}) {
  run_txn(work, std::move(txn), LongDelete::kRefuse,
          [work, if_failed](const Error& error, const pb::TxnReply& done) {
            if (!error.ok()) return work->fail(error);
            if (!done.succeeded() && !if_failed.ok()) return work->fail(if_failed);
            pb::HeadOnly reply;
            *reply.mutable_header() = done.header();
            work->answer(reply);
          });
}

pb::LeaderReply leader_in(const pb::RangeReply& contenders) {
  pb::LeaderReply reply;
  *reply.mutable_header() = contenders.header();
  *reply.mutable_kv() = contenders.kvs(0);
  return reply;
}

// A call that reads the keys of a contest, and waits for their changes.
class ContestCall : public LongCall {
 public:
  using LongCall::LongCall;

 protected:
  WorkPointer inner_work() const { return make_inner_work(backend(), parts().memory); }

  void read(pb::RangeCall range, const std::function<void(const pb::RangeReply&)>& then) {
    read_range(inner_work(), std::move(range),
               while_open([this, then](const Error& error, const pb::RangeReply& reply) {
                 error.ok() ? then(reply) : call().end(error);
               }));
  }

  // `then` gets some events, or none if the history lacks them.
  void wait_for(const client::EventQuery& query,
                const std::function<void(client::EventsOutcome&)>& then) {
    const client::Watch poll{query, kContestPollWait};
    backend().watches().call(
        poll, while_open([this, query, then](client::EventsOutcome outcome) {
          if (outcome.status.code() == StatusCode::kRevisionGone || !outcome.events.empty()) {
            return then(outcome);
          }
          if (!outcome.status.ok()) return call().end(backend().error_for(outcome.status));
          client::EventQuery later = query;
          later.from = std::max(query.from, outcome.next);
          wait_for(later, then);
        }));
  }
  static Position after(const pb::RangeReply& reply) {
    return static_cast<Position>(reply.header().revision()) + 1;
  }
};

// The put of a contender. It is taken back with the object, unless a later call has put the key
// again: that one may have won since.
struct Claim {
  explicit Claim(const StreamParts& parts) : backend(parts.backend), memory(parts.memory) {}
  ~Claim() {
    if (revision == 0 || backend.is_closing()) return;
    pb::TxnCall txn = txn_if(key, pb::Condition::MOD, revision);
    add_delete_step(txn, key);
    answer_with_head(make_inner_work(backend, memory), std::move(txn));
  }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  Backend& backend;
  ReplyMemory& memory;
  std::string key;
  std::int64_t revision = 0;  // 0: there is nothing to take back
};

class Contender final : public ContestCall {
 public:
  using ContestCall::ContestCall;

 private:
  bool is_lock() const { return parts().method.id == Method::Id::kLock; }

  void begin(const Message& request) override {
    const auto& asked = static_cast<const pb::ContendCall&>(request);
    own_.set_name(asked.name());
    if (asked.lease() != 0) return enter(asked.lease(), asked);
    backend().calls().call(client::Grant{kOwnLeaseTtl},
                           while_open([this, &asked](const client::NumberOutcome& granted) {
                             granted.status.ok()
                                 ? enter(static_cast<std::int64_t>(granted.number), asked)
                                 : call().end(backend().error_for(granted.status));
                           }));
  }

  void enter(std::int64_t lease, const pb::ContendCall& asked) {
    own_.set_lease(lease);
    own_.set_key(fmt::format("{}{:x}", prefix_of_contest(own_.name()), lease));
    pb::TxnCall txn;
    add_put_step(txn, own_, is_lock() ? "" : asked.value());
    pb::RangeCall& range = *txn.add_success()->mutable_request_range();
    range.set_key(own_.key());
    range.set_keys_only(true);
    claim_->key = own_.key();
    const auto go_on = while_open([this](const Error& error, const pb::TxnReply& reply) {
      if (!error.ok()) return call().end(error);
      own_.set_rev(reply.responses(1).response_range().kvs(0).create_revision());
      look();
    });
    run_txn(inner_work(), std::move(txn), LongDelete::kRefuse,
            [claim = claim_, go_on](const Error& error, const pb::TxnReply& reply) {
              if (error.ok()) claim->revision = reply.header().revision();
              go_on(error, reply);
            });
  }

  // Reads its own key and the one before it, and waits until that one goes.
  void look() {
    pb::RangeCall range = contenders_of(own_.name(), pb::RangeCall::DESCEND, 2);
    range.set_max_create_revision(own_.rev());
    range.set_keys_only(true);
    read(std::move(range), [this](const pb::RangeReply& last) {
      if (last.kvs().empty() || last.kvs(0).key() != own_.key()) return call().end(kSessionOver);
      if (last.kvs_size() == 1) return win(last.header());
      wait_for(
          {.range = kv::Range::of_key(last.kvs(1).key()), .from = after(last), .wants_puts = false},
          [this](const client::EventsOutcome& /*outcome*/) { look(); });
    });
  }

  void win(const pb::Head& head) {
    claim_->revision = 0;
    pb::LockReply lock;
    *lock.mutable_header() = head;
    lock.set_key(own_.key());
    pb::CampaignReply campaign;
    *campaign.mutable_header() = head;
    *campaign.mutable_leader() = own_;
    is_lock() ? call().answer(lock) : call().answer(campaign);
  }

  pb::LeaderKey own_;
  const std::shared_ptr<Claim> claim_ = std::make_shared<Claim>(parts());
};

// Sends each leader, and each value that it proclaims.
class ElectionObserver final : public ContestCall {
 public:
  using ContestCall::ContestCall;

  void on_room() override {
    if (next_step_) std::exchange(next_step_, nullptr)();
  }

 private:
  void begin(const Message& request) override {
    name_ = static_cast<const pb::ContendCall&>(request).name();
    find_leader();
  }

  void with_room(std::function<void()> step) {
    next_step_ = std::move(step);
    if (call().has_room()) on_room();
  }

  void find_leader() {
    read(contenders_of(name_, pb::RangeCall::ASCEND, 1), [this](const pb::RangeReply& first) {
      if (first.kvs().empty()) {
        return wait_for({kv::Range::of_prefix(prefix_of_contest(name_)), after(first)},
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
          pb::LeaderReply reply;
          backend().fill(*reply.mutable_header(), event.position);
          fill_pair(*reply.mutable_kv(), key, std::move(*event.entry));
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

std::shared_ptr<Stream> open_contender(StreamParts parts) {
  return std::make_shared<Contender>(std::move(parts));
}

std::shared_ptr<Stream> open_observer(StreamParts parts) {
  return std::make_shared<ElectionObserver>(std::move(parts));
}

void serve_unlock(const WorkPointer& work, const pb::UnlockCall& call) {
  pb::TxnCall txn;
  add_delete_step(txn, call.key());
  answer_with_head(work, std::move(txn));
}

void serve_proclaim(const WorkPointer& work, const pb::LeaderCall& call) {
  if (!call.has_leader()) return work->fail(kNoLeaderKey);
  // A key that does not exist counts as created at 0.
  if (call.leader().rev() == 0) return work->fail(kNotElected);
  pb::TxnCall txn = txn_if(call.leader().key(), pb::Condition::CREATE, call.leader().rev());
  add_put_step(txn, call.leader(), call.value());
  answer_with_head(work, std::move(txn), kNotElected);
}

void serve_resign(const WorkPointer& work, const pb::LeaderCall& call) {
  if (!call.has_leader()) return work->fail(kNoLeaderKey);
  pb::TxnCall txn = txn_if(call.leader().key(), pb::Condition::CREATE, call.leader().rev());
  add_delete_step(txn, call.leader().key());
  answer_with_head(work, std::move(txn));
}

void serve_leader(const WorkPointer& work, const pb::ContendCall& call) {
  read_range(work, contenders_of(call.name(), pb::RangeCall::ASCEND, 1),
             [work](const Error& error, const pb::RangeReply& first) {
               if (!error.ok()) return work->fail(error);
               first.kvs().empty() ? work->fail(kNobodyElected) : work->answer(leader_in(first));
             });
}

}  // namespace rkv::etcd
