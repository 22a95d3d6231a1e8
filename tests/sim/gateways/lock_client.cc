#include <algorithm>
#include <deque>
#include <vector>

#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Several programs that take turns with one lock, or one election. Each turn has a lease of its
// own, which never expires. So a key that a gateway leaves behind blocks all others.
class LockClient final : public EtcdClient {
 public:
  LockClient(Site& site, bool is_election) : EtcdClient(site), is_election_(is_election) {}

  void leave() override {
    for (Turn& turn : turns_) {
      if (turn.state == TurnState::kHolding) expect_holds(turn);
      if (turn.state != TurnState::kWaiting) continue;
      world_.expect(holder() != turn.key, kServed, "{} is first, and waits", turn.key);
      turn.call->give_up();
    }
  }

  void expect_nothing_left() override {
    for (Turn& turn : turns_) {
      if (turn.state == TurnState::kHolding) expect_holds(turn);
      const bool has_failed = turn.state == TurnState::kIdle || turn.state == TurnState::kAbandoned;
      world_.expect(!has_failed || !has_key(turn) || may_keep_key(turn),
                    "a waiter that has failed leaves no key", "{}", turn.key);
      if (turn.state != TurnState::kOver) revoke(turn);
    }
  }

  void behave_well(GatewayProcess& at) override { lock(begin_turn(), {.at = &at}); }

 private:
  static constexpr int kPrograms = 3;

  enum class TurnState { kIdle, kWaiting, kHolding, kReleasing, kAbandoned, kOver };
  struct Turn {
    std::int64_t lease = 0;
    std::string key;
    std::size_t cluster = 0;
    TurnState state = TurnState::kIdle;
    ExchangePointer call;                                // the latest one
    std::vector<std::pair<GatewayProcess*, int>> tries;  // with the starts of that process
    std::int64_t created = 0;                            // of the key with which it has won
    bool is_last = false;                                // it has begun after the faults
  };

  std::string name() const { return is_election_ ? kElectionName : "lock/job"; }
  const Keys& keys() { return *clusters_.present().revisions.back().keys; }
  std::string holder() { return holder_of(keys(), name()).key(); }
  bool has_key(const Turn& turn) { return keys().contains(turn.key); }

  // A gateway cannot remove a key if it has died, or if another call may have won with that key.
  bool may_keep_key(const Turn& turn) {
    const auto has_died = [](const auto& each) { return each.first->starts != each.second; };
    return std::ranges::any_of(turn.tries, has_died) ||
           clusters_.keys_in_doubt.contains(turn.key) ||
           (holder() == turn.key && (turn.tries.size() > 1 || turn.call->has_sent_reply()));
  }

  void act() override {
    int programs = 0;
    for (Turn& turn : turns_) {
      if (turn.state < TurnState::kAbandoned) ++programs;
      if (turn.state == TurnState::kIdle) lock(turn, {});
      if (turn.state == TurnState::kHolding) hold(turn);
      if (turn.state == TurnState::kWaiting && world_.chance(hedge_share_)) hedge(turn);
      if (turn.state == TurnState::kAbandoned && has_key(turn) && may_keep_key(turn)) revoke(turn);
    }
    if (programs < kPrograms) lock(begin_turn(), {});
  }

  Turn& begin_turn() {
    Turn& turn = turns_.emplace_back();
    turn.lease = (is_election_ ? 0x20000 : 0x10000) + std::ssize(turns_);
    turn.key = fmt::format("{}/{:x}", name(), turn.lease);
    turn.cluster = clusters_.now().cluster;
    turn.is_last = world_.is_calm;
    change_lease(turn, kv::Command::Kind::kGrant, kForEver);
    return turn;
  }
  void revoke(Turn& turn) {
    turn.state = TurnState::kOver;
    change_lease(turn, kv::Command::Kind::kRevoke, {});
  }
  void change_lease(const Turn& turn, kv::Command::Kind kind, Duration ttl) {
    const kv::LeaseOrder order{{static_cast<kv::LeaseId>(turn.lease)},
                               static_cast<std::uint64_t>(ttl.ms())};
    clusters_.present().append(kv::Command::of_lease(kind, order));
  }

  ExchangePointer send(Turn& turn, const Manner& manner,
                       std::function<void(const Error&, const pb::HeaderResponse&)> done) {
    pb::CampaignRequest request;
    request.set_name(name());
    request.set_lease(turn.lease);
    const char* const path = is_election_ ? "election/campaign" : "lock/lock";
    const ExchangePointer call = ask<pb::HeaderResponse>(path, request, manner, std::move(done));
    turn.tries.emplace_back(&call->process, call->process.starts);
    return call;
  }

  // Repeats the call while it waits, and soon gives that copy up.
  void hedge(Turn& turn) {
    give_up_after(world_.up_to(milliseconds(300)), send(turn, {}, [](const auto&, const auto&) {}));
  }

  void lock(Turn& turn, const Manner& manner) {
    turn.state = TurnState::kWaiting;
    const auto done = [this, &turn, begun = clusters_.now()](const Error& error,
                                                             const pb::HeaderResponse& response) {
      error.ok() ? on_won(turn, response.header(), begun) : on_failed(turn, error);
    };
    turn.call = send(turn, manner, done);
    if (world_.fault(0.4)) give_up_after(world_.up_to(seconds(2)), turn.call);
  }

  void on_failed(Turn& turn, const Error& error) {
    if (turn.cluster != clusters_.now().cluster) return revoke(turn);
    // As in etcd, an earlier call that is given up may remove the key of one that waits.
    const bool is_repeated = turn.tries.size() > 1;
    world_.expect(is_outage(error) || (error == etcd::kSessionOver && is_repeated), kErrorFitsModel,
                  "{}: {}", turn.key, error.text);
    const bool is_by_outage =
        (error == etcd::kNoLeader && !turn.call->needs_leader) || error == etcd::kTimedOut;
    world_.expect(!is_by_outage || is_repeated || !has_key(turn),
                  "a waiter lives through an outage", "{}: {}", turn.key, error.text);
    turn.state = world_.chance(0.6) ? TurnState::kIdle : TurnState::kAbandoned;
    world_.count("waiters failed");
    if (turn.state == TurnState::kIdle && error == kGivenUp && !world_.is_calm) lock(turn, {});
  }

  void on_won(Turn& turn, const pb::ResponseHeader& header, const Clusters::Moment& begun) {
    const RkvCluster* const cluster = clusters_.check_header(header, begun);
    if (cluster == nullptr) return revoke(turn);
    const pb::KeyValue first = holder_of(*cluster->revisions[header.revision()].keys, name());
    world_.expect(first.key() == turn.key, kFitsModel, "{} wins before {}", turn.key, first.key());
    for (const Turn& other : turns_) {
      world_.expect(other.state != TurnState::kHolding || other.cluster != turn.cluster,
                    "a lock never has two holders", "{} and {}", other.key, turn.key);
    }
    world_.count(turn.tries.size() > 1 ? "locks won by a repeated call" : "locks won");
    turn.created = first.create_revision();
    turn.state = TurnState::kHolding;
    if (turn.is_last) release(turn);
  }

  void expect_holds(const Turn& turn) {
    world_.expect(turn.cluster != clusters_.now().cluster ||
                      holder_of(keys(), name()).create_revision() == turn.created,
                  "a holder keeps its key", "{}", turn.key);
  }

  pb::ProclaimRequest as_leader(const Turn& turn) {
    pb::ProclaimRequest request;
    request.mutable_leader()->set_key(turn.key);
    request.mutable_leader()->set_rev(turn.created);
    request.mutable_leader()->set_lease(turn.lease);
    request.set_value(std::to_string(world_.now().ns));
    return request;
  }

  void hold(Turn& turn) {
    expect_holds(turn);
    if (world_.chance(0.3)) return world_.chance(0.2) ? revoke(turn) : release(turn);
    if (!is_election_) return;
    const auto done = [this, &turn](const Error& error, const pb::HeaderResponse& /*response*/) {
      const bool leads =
          turn.state == TurnState::kHolding && turn.cluster == clusters_.now().cluster;
      world_.expect(error.ok() || is_outage(error) || (!leads && error == etcd::kNotElected),
                    kErrorFitsModel, "Proclaim: {}", error.text);
    };
    ask<pb::HeaderResponse>("election/proclaim", as_leader(turn), {}, done);
  }

  void release(Turn& turn) {
    turn.state = TurnState::kReleasing;
    const auto done = [this, &turn](const Error& error, const pb::HeaderResponse& /*response*/) {
      const bool is_free =
          !has_key(turn) || std::cmp_not_equal(keys().at(turn.key).created, turn.created);
      world_.expect(error.ok() ? is_free : is_outage(error), kFitsModel, "the release of {} {}",
                    turn.key, error.text);
      revoke(turn);
    };
    pb::UnlockRequest unlock;
    unlock.set_key(turn.key);
    is_election_ ? ask<pb::HeaderResponse>("election/resign", as_leader(turn), {}, done)
                 : ask<pb::HeaderResponse>("lock/unlock", unlock, {}, done);
  }

  const bool is_election_;
  const double hedge_share_ = world_.one_of({0.0, 0.0, 0.3});
  std::deque<Turn> turns_;
};

// Follows the leaders of that election.
class ObserverClient final : public EtcdClient {
 public:
  using EtcdClient::EtcdClient;

  void leave() override {
    if (stream_ == nullptr) return;
    const pb::KeyValue leader =
        holder_of(*clusters_.present().revisions.back().keys, kElectionName);
    world_.expect(leader.key().empty() || are_equal(leader, last_), kServed, "Observe lacks {}",
                  leader.key());
    stream_->give_up();
  }

 private:
  void act() override {
    if (stream_ != nullptr) {
      if (world_.chance(0.1)) stream_->stop_reading(world_.up_to(seconds(3)));
      return;
    }
    seen_ = clusters_.now();
    const auto on_closed = [this](const Error& error) {
      const ExchangePointer ended = std::exchange(stream_, nullptr);
      if (error != etcd::kNewCluster) expect_final_end(*ended, error);
    };
    stream_ = open<pb::LeaderResponse>(
        "election/observe", {}, [this](const auto& response) { on_leader(response); }, on_closed);
    pb::CampaignRequest request;
    request.set_name(kElectionName);
    stream_->write(request);
  }

  void on_leader(const pb::LeaderResponse& response) {
    const RkvCluster* const cluster = clusters_.check_header(response.header(), seen_);
    if (cluster == nullptr) return;
    seen_ = {cluster->number, response.header().revision()};
    last_ = response.kv();
    world_.expect(
        are_equal(last_, holder_of(*cluster->revisions[seen_.revision].keys, kElectionName)),
        kFitsModel, "Observe has {}", last_.key());
    world_.count("leaders observed");
  }

  ExchangePointer stream_;
  Clusters::Moment seen_;
  pb::KeyValue last_;
};

}  // namespace

std::unique_ptr<EtcdClient> make_lock_client(Site& site, bool is_election) {
  return std::make_unique<LockClient>(site, is_election);
}

std::unique_ptr<EtcdClient> make_observer_client(Site& site) {
  return std::make_unique<ObserverClient>(site);
}

}  // namespace rkv::sim::gateways
