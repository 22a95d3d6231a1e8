#include "sim/witnesses.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "model/kv/command.h"

namespace rkv::sim {
namespace {

constexpr Duration kWitnessInterval = milliseconds(80);

bool takes_calls_now(const Replica& replica) {
  return replica.running() && !replica.paused() && replica.serves_clients();
}

kv::Command witness_put(const std::string& name, std::size_t bytes) {
  kv::Command command;
  command.key = "witness/" + name;
  command.value.assign(bytes, 'w');
  return command;
}

}  // namespace

Witnesses::Witnesses(Scheduler& scheduler, const std::vector<Replica*>& replicas)
    : scheduler_(scheduler), tasks_(scheduler, nullptr) {
  for (Replica* const replica : replicas) witnesses_.push_back({replica});
}

void Witnesses::start() {
  is_on_ = true;
  if (!is_scheduled_) call_all();
}

void Witnesses::call_all() {
  is_scheduled_ = is_on_;
  if (!is_on_) return;
  for (Witness& witness : witnesses_) {
    if (takes_calls_now(*witness.replica)) call(witness);
  }
  tasks_.after(kWitnessInterval, [this] { call_all(); });
}

void Witnesses::call(Witness& witness) {
  const auto note = [&witness, began = scheduler_.now()](const Status& status, TimePoint& last) {
    if (status.ok()) {
      last = std::max(last, began);
    } else {
      witness.refusal = status.reason();
    }
  };
  Replica& replica = *witness.replica;
  replica.manager().read("witness", {},
                         [&witness, note](const Status& status, const kv::Entry*, Position) {
                           note(status, witness.got_at);
                         });
  if (std::exchange(witness.writes_at, replica.incarnation()) == replica.incarnation()) return;
  replica.manager().write(witness_put(std::to_string(replica.id().value), 1),
                          [&witness, note](const replica::WriteResult& result) {
                            witness.writes_at = 0;
                            note(result.status, witness.put_at);
                          });
}

void Witnesses::put_long(Replica& replica, std::size_t bytes) {
  if (bytes == 0 || !takes_calls_now(replica) || std::exchange(has_long_put_, true)) return;
  replica.manager().write(witness_put("long", bytes),
                          [this](const replica::WriteResult&) { has_long_put_ = false; });
}

std::string Witnesses::describe_unserved(const std::vector<Replica*>& replicas,
                                         TimePoint since) const {
  for (const Replica* const replica : replicas) {
    const Witness& witness = witnesses_[replica->id().value - 1];
    if (witness.put_at >= since && witness.got_at >= since) continue;
    return fmt::format("replica {} has served no {} (last refusal: {})", replica->id().value,
                       witness.put_at < since ? "put" : "get",
                       witness.refusal.empty() ? "none" : witness.refusal);
  }
  return {};
}

}  // namespace rkv::sim
