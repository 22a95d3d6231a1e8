#include "sim/gateways/rkv_cluster.h"

#include <algorithm>

#include "etcd/upstream/cluster_view.h"
#include "sim/memory_store.h"
#include "sim/unread_log.h"

namespace rkv::sim::gateways {

// The protocol of one replica: it appends to the shared log, and applies it.
class RkvCluster::Follower final : public protocol::Protocol {
 public:
  Follower(RkvCluster& cluster, int index, const TimePoint& held_until)
      : cluster_(cluster), index_(index), held_until_(held_until) {}

  void recover(protocol::Recovery, TimePoint, protocol::Effects&) override {}
  protocol::Guarantees guarantees() const override { return {true, true, true}; }
  void tick(TimePoint, protocol::Effects&) override {}
  TimePoint next_tick() const override {
    return applied_ < cluster_.log_.size() ? held_until_ : kNever;
  }
  protocol::Role role() const override {
    return {"replica", ReplicaId{cluster_.has_majority() ? 1U : 0U}, {}};
  }

  void step(protocol::Event event, TimePoint, protocol::Effects& effects) override {
    const auto* const write = std::get_if<protocol::Propose>(&event);
    const auto* const read = std::get_if<protocol::Read>(&event);
    if (!cluster_.has_majority()) {
      const Status status = Status::unavailable("no majority");
      if (write != nullptr) effects.emplace_back(protocol::Finish{write->proposal, status, {}});
      if (read != nullptr) effects.emplace_back(protocol::RefuseRead{read->read, status});
    } else if (write != nullptr) {
      cluster_.log_.push_back({write->command, index_, write->proposal});
      cluster_.wake_all();
    } else if (read != nullptr) {
      reads_.push_back(read->read);
    }
  }

  void flush(TimePoint now, protocol::Effects& effects) override {
    while (applied_ < cluster_.log_.size()) {
      if (now < held_until_) return;
      const LogEntry& entry = cluster_.log_[applied_++];
      const protocol::ProposalId own = entry.replica == index_ ? entry.proposal : 0;
      effects.emplace_back(protocol::Apply{applied_, entry.command, own});
      if (own != 0) effects.emplace_back(protocol::Finish{own, {}, {}});
    }
    for (const protocol::ReadId read : std::exchange(reads_, {})) {
      effects.emplace_back(protocol::AllowRead{read});
    }
  }

 private:
  RkvCluster& cluster_;
  const int index_;
  const TimePoint& held_until_;
  Position applied_ = 0;
  std::vector<protocol::ReadId> reads_;
};

// A replica. The first one that applies a position records it.
class RkvCluster::Node final : private kv::MemoryStore, private replica::Manager::Transport {
 public:
  Node(RkvCluster& cluster, int index)
      : cluster_(cluster),
        manager_(std::make_unique<Follower>(cluster, index, held_until),
                 {*this, *this, &log_, ReplicaId{static_cast<std::uint32_t>(index + 1)}, 1}, {},
                 cluster.world_.now(), [this] { wake_at({}); }) {}

  replica::Manager& manager() { return manager_; }
  void wake_at(TimePoint time) {
    World& world = cluster_.world_;
    time = std::max(time, world.now());
    if (time >= next_turn_) return;
    next_turn_ = time;
    world.after(time - world.now(), [this, time] {
      if (time != next_turn_ || cluster_.is_gone) return;
      next_turn_ = kNever;
      manager_.turn(time);
      wake_at(manager_.next_turn());
    });
  }

  TimePoint held_until;

 private:
  void send(ReplicaId, protocol::MessagePtr, Done) override { RKV_CHECK(false, "it has no peer"); }
  void apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) override {
    if (position == cluster_.revisions.size()) cluster_.record(changes, others);
    MemoryStore::apply(position, std::move(changes), std::move(others));
  }

  RkvCluster& cluster_;
  TimePoint next_turn_ = kNever;
  replica::UnreadLog log_;
  replica::Manager manager_;
};

RkvCluster::RkvCluster(World& world, std::size_t ordinal, std::function<void()> on_revision)
    : number(ordinal), world_(world), on_revision_(std::move(on_revision)) {
  id.bytes.fill(static_cast<std::uint8_t>(number + 1));
  for (int i = 0; i < kReplicas; ++i) nodes_.push_back(std::make_unique<Node>(*this, i));
  kv::Command level;
  level.kind = kv::Command::Kind::kLevel;
  level.level = kLevel060;
  append(level);
}

RkvCluster::~RkvCluster() = default;

replica::Manager& RkvCluster::manager(int replica) { return nodes_.at(replica)->manager(); }

void RkvCluster::hold_back(int replica, Duration duration) {
  nodes_.at(replica)->held_until = world_.now() + duration;
}

void RkvCluster::lose_majority(Duration duration) {
  majority_from_ = world_.now() + duration;
  wake_all();
  world_.after(duration, [this] { wake_all(); });
}

void RkvCluster::append(const kv::Command& command) {
  log_.push_back({std::make_shared<const std::string>(kv::encode_command(command))});
  wake_all();
}

void RkvCluster::wake_all() {
  for (const auto& node : nodes_) node->wake_at({});
}

// The client of keys checks the order of the events against the model.
void RkvCluster::record(std::vector<kv::Change> changes, const kv::OtherChanges& others) {
  std::ranges::stable_sort(changes, {}, &kv::Change::step);
  const Revision& last = revisions.back();
  Revision next{last.keys, last.lease_ttls_s, last.compacted, {}};
  const auto keys = changes.empty() ? nullptr : std::make_shared<Keys>(*last.keys);
  for (const kv::Change& change : changes) {
    pb::Event& event = next.events.emplace_back();
    event.set_type(change.entry ? pb::Event::PUT : pb::Event::DELETE);
    *event.mutable_kv() = key_value_of(change.key, change.entry.value_or(kv::Entry()));
    event.mutable_kv()->set_mod_revision(present() + 1);
    if (const auto old = keys->extract(change.key)) {
      *event.mutable_prev_kv() = key_value_of(change.key, old.mapped());
    }
    if (change.entry) keys->emplace(change.key, *change.entry);
    next.keys = keys;
    world_.scheduler.trace("revision {} {} {}", present() + 1, change.entry ? "puts" : "deletes",
                           change.key);
  }
  for (const kv::LeaseChange& change : others.leases) {
    next.lease_ttls_s.erase(static_cast<std::int64_t>(change.id));
    if (change.lease) next.lease_ttls_s.emplace(change.id, change.lease->ttl_ms / 1000);
  }
  if (others.marks) next.compacted = static_cast<std::int64_t>(others.marks->compacted);
  revisions.push_back(std::move(next));
  on_revision_();
}

void Clusters::replace() {
  if (!all_.empty()) present().is_gone = true;
  all_.emplace_back(world_, all_.size(), [this] {
    if (on_revision) on_revision();
  });
}

const RkvCluster* Clusters::check_header(const pb::ResponseHeader& header, const Moment& least) {
  for (std::size_t i = least.cluster; i < all_.size(); ++i) {
    if (etcd::etcd_id_of(all_[i].id) != header.cluster_id()) continue;
    const std::int64_t first = i == least.cluster ? least.revision : 0;
    const bool fits = first <= header.revision() && header.revision() <= all_[i].present();
    world_.expect(fits, "a header is current", "it has revision {}, and cluster {} was at {} to {}",
                  header.revision(), i, first, all_[i].present());
    return fits ? &all_[i] : nullptr;
  }
  world_.expect(false, "a header names its cluster", "{}", header.ShortDebugString());
  return nullptr;
}

bool Clusters::any_since(const Moment& begun,
                         absl::FunctionRef<bool(const Revisions&, std::int64_t)> test) const {
  for (std::size_t i = begun.cluster; i < all_.size(); ++i) {
    for (std::int64_t at = i == begun.cluster ? begun.revision : 0; at <= all_[i].present(); ++at) {
      if (test(all_[i].revisions, at)) return true;
    }
  }
  return false;
}

}  // namespace rkv::sim::gateways
