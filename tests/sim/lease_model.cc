#include "sim/lease_model.h"

#include <algorithm>
#include <optional>

#include "model/kv/lease_table.h"
#include "store/machine/lease_evaluation.h"

namespace rkv::sim {

Effect LeaseModel::apply(const kv::Command& command, const KeyStates& keys, Position position) {
  switch (command.kind) {
    case kv::Command::Kind::kMembers:
      if (follows(*command.members, members_, position)) members_ = {position, *command.members};
      return {};
    case kv::Command::Kind::kLevel:
      return command.position == members_.slot ? Effect() : refusal(kv::Applied::Outcome::kInvalid);
    case kv::Command::Kind::kCompact:
      return compact(command.position, position);
    case kv::Command::Kind::kLimit:
      size_limit_ = command.size_limit;
      return {{}, kv::Applied::Outcome::kApplied, size_of(keys), {}};
    case kv::Command::Kind::kGrant:
      return grant(*command.lease, keys, position);
    case kv::Command::Kind::kRenew:
      return renew(*command.lease, position);
    default:
      return end(command, keys, position);
  }
}

std::uint64_t LeaseModel::size_of(const KeyStates& keys) const {
  std::uint64_t size = 64 * present_.size();
  for (const auto& [key, state] : keys) {
    if (state.present) size += 64 + key.size() + state.value.size();
  }
  return size;
}

bool LeaseModel::forbids(const KeyStates& keys, const KeyStates& changes, bool adds_lease) const {
  if (size_limit_ == 0) return false;
  KeyStates replaced;
  bool adds = adds_lease;
  for (const auto& [key, state] : changes) {
    if (const auto found = keys.find(key); found != keys.end()) replaced.insert(*found);
    adds = adds || (state.present && !replaced[key].present);
  }
  const std::uint64_t before = size_of(keys);
  const std::uint64_t after = before + size_of(changes) - size_of(replaced) + (adds_lease ? 64 : 0);
  return after > before && after > size_limit_ + (adds ? 0 : size_limit_ / 20);
}

const LeaseModel::Life* LeaseModel::life_at(kv::LeaseId id, Position position) const {
  const auto found = lives_.find(id);
  if (found == lives_.end()) return nullptr;
  for (const Life& life : found->second) {
    if (life.granted <= position && (life.ended == 0 || position < life.ended)) return &life;
  }
  return nullptr;
}

Effect LeaseModel::compact(Position revision, Position position) {
  if (revision >= position) return refusal(kv::Applied::Outcome::kInvalid);
  Effect effect;
  effect.version = std::exchange(compacted_, std::max(compacted_, revision));
  return effect;
}

// An id that the state chooses never meets one that a simulated client has chosen.
Effect LeaseModel::grant(const kv::LeaseOrder& order, const KeyStates& keys, Position position) {
  const kv::LeaseId id = order.ids[0] != 0 ? order.ids[0] : kv::new_lease_id({}, position);
  if (present_.contains(id)) return refusal(kv::Applied::Outcome::kInvalid);
  if (forbids(keys, {}, true)) return refusal(kv::Applied::Outcome::kOverSize);
  Effect effect;
  effect.version = id;
  effect.leases[id] = present_[id] = {order.ttl_ms, position};
  lives_[id].push_back({order.ttl_ms, position});
  return effect;
}

Effect LeaseModel::renew(const kv::LeaseOrder& order, Position position) {
  Effect effect;
  effect.renewed.emplace();
  for (const kv::LeaseId id : order.ids) {
    const auto found = present_.find(id);
    effect.renewed->ttls_ms.push_back(found == present_.end() ? 0 : found->second.ttl_ms);
    if (found == present_.end()) continue;
    found->second.renewed = position;
    effect.leases[id] = found->second;
  }
  return effect;
}

Effect LeaseModel::end(const kv::Command& command, const KeyStates& keys, Position position) {
  const kv::LeaseId id = command.lease->ids[0];
  const auto found = present_.find(id);
  if (found == present_.end()) return refusal(kv::Applied::Outcome::kNotFound);
  const bool is_expiry = command.kind == kv::Command::Kind::kExpire;
  if (is_expiry && found->second.renewed != command.lease->renewed) {
    ++void_expiries_;
    return {};
  }
  present_.erase(found);
  Effect effect;
  effect.leases[id] = std::nullopt;
  for (const auto& [key, state] : keys) {
    if (state.lease == id) effect.changes[key] = {};
  }
  effect.version = effect.changes.size();
  Life& life = lives_[id].back();
  life.ended = position;
  if (!is_expiry) return effect;
  ++expiries_;
  if (expired_) expired_(id, life);
  return effect;
}

}  // namespace rkv::sim
