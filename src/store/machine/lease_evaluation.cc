#include "store/machine/lease_evaluation.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/xdr.h"
#include "store/machine/size_limit.h"

namespace rkv::kv {
namespace {

LeaseEvaluation refused_lease_command(Applied::Outcome outcome, std::string reason) {
  return {{outcome, 0, 0, std::make_shared<const std::string>(std::move(reason))}};
}

// The proposer has asked the members of one list. Another list may have a member of an older
// release. Each level has all bits of the levels below it.
LeaseEvaluation raise_level(const Command& command, const Store& store) {
  if (command.position != store.members().slot) {
    return refused_lease_command(Applied::Outcome::kInvalid, "the members have changed meanwhile");
  }
  LeaseEvaluation result;
  result.others.marks = store.coordination().marks();
  result.others.marks->level |= command.level;
  return result;
}

LeaseEvaluation compact(Position revision, const StateMarks& marks, Position position) {
  if (revision >= position) {
    return refused_lease_command(Applied::Outcome::kInvalid,
                                 "revision " + std::to_string(revision) + " is in the future");
  }
  LeaseEvaluation result;
  result.applied.version = marks.compacted;
  result.others.marks = marks;
  result.others.marks->compacted = std::max(marks.compacted, revision);
  return result;
}

LeaseEvaluation set_size_limit(std::uint64_t bytes, const Store& store) {
  LeaseEvaluation result;
  result.applied.version = size_of_data(store);
  result.others.marks = store.coordination().marks();
  result.others.marks->size_limit = bytes;
  return result;
}

LeaseEvaluation grant(const LeaseOrder& order, const std::string& owner, const LeaseTable& leases,
                      Position position) {
  const LeaseId id = order.ids.front() != 0 ? order.ids.front() : new_lease_id(leases, position);
  if (leases.find(id) != nullptr) {
    return refused_lease_command(Applied::Outcome::kInvalid,
                                 "lease " + lease_name(id) + " exists already");
  }
  if (leases.rows().size() >= kLeasesMax) {
    return refused_lease_command(Applied::Outcome::kOverLimit,
                                 "there are " + std::to_string(kLeasesMax) + " leases, the limit");
  }
  LeaseEvaluation result;
  result.applied.version = id;
  result.others.leases.push_back({id, Lease{order.ttl_ms, position, owner}});
  return result;
}

LeaseEvaluation renew(const LeaseOrder& order, const LeaseTable& leases, Position position) {
  LeaseEvaluation result;
  Renewed renewed;
  for (const LeaseId id : order.ids) {
    const LeaseTable::Row* const row = leases.find(id);
    renewed.ttls_ms.push_back(row == nullptr ? 0 : row->lease.ttl_ms);
    if (row != nullptr)
      result.others.leases.push_back({id, Lease{row->lease.ttl_ms, position, row->lease.owner}});
  }
  result.applied.result = std::make_shared<const std::string>(xdr::encode(renewed));
  return result;
}

// An expiry was proposed a TTL after the renewal that it names, and says nothing about a later one.
LeaseEvaluation end_lease(const LeaseOrder& order, const LeaseTable& leases, bool is_expiry) {
  const LeaseId id = order.ids.front();
  const LeaseTable::Row* const row = leases.find(id);
  if (row == nullptr) {
    return refused_lease_command(Applied::Outcome::kNotFound, no_such_lease(id).reason());
  }
  LeaseEvaluation result;
  if (is_expiry && row->lease.renewed != order.renewed) return result;
  result.applied.version = row->keys.size();
  for (const std::string& key : row->keys) result.changes.push_back({key, std::nullopt});
  result.others.leases.push_back({id, std::nullopt});
  return result;
}

LeaseEvaluation evaluate_by_kind(const Command& command, const Store& store, Position position) {
  const Coordination& state = store.coordination();
  if (command.lease != nullptr && command.kind != Command::Kind::kGrant) {
    for (const LeaseId id : command.lease->ids) {
      const LeaseTable::Row* const row = state.leases().find(id);
      if (row == nullptr || row->lease.is_open_to(command.caller)) continue;
      return refused_lease_command(Applied::Outcome::kDenied,
                                   lease_of_another(id, command.caller).reason());
    }
  }
  switch (command.kind) {
    case Command::Kind::kLevel:
      return raise_level(command, store);
    case Command::Kind::kCompact:
      return compact(command.position, state.marks(), position);
    case Command::Kind::kLimit:
      return set_size_limit(command.size_limit, store);
    case Command::Kind::kGrant:
      return grant(*command.lease, command.caller, state.leases(), position);
    case Command::Kind::kRenew:
      return renew(*command.lease, state.leases(), position);
    case Command::Kind::kRevoke:
    case Command::Kind::kExpire:
      return end_lease(*command.lease, state.leases(), command.kind == Command::Kind::kExpire);
    default:
      RKV_CHECK(false, "not a command about leases");
  }
}

}  // namespace

// All replicas and all releases must choose the same id, so the formula never changes.
LeaseId new_lease_id(const LeaseTable& leases, Position position) {
  constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;  // 2^64 divided by the golden ratio
  std::uint64_t mixed = position * kOdd;
  mixed = (mixed ^ (mixed >> 32U)) * kOdd;
  LeaseId id = mixed >> 1U;
  while (id == 0 || leases.find(id) != nullptr) id = (id + 1) % (LeaseId{1} << 63U);
  return id;
}

LeaseEvaluation evaluate_lease_command(const Command& command, const Store& store,
                                       Position position) {
  LeaseEvaluation result = evaluate_by_kind(command, store, position);
  result.applied.position = position;
  return result;
}

}  // namespace rkv::kv
