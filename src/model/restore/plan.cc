#include "model/restore/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "model/cluster/cluster.h"
#include "model/kv/row_memory.h"

namespace rkv::restore {
namespace {

// Beyond these, a revision is not exact in JSON, and an epoch has no room in an operation id.
constexpr Position kPlannedRevisionMax = Position{1} << 53;
constexpr std::uint64_t kPlannedEpochMax = std::uint64_t{3} << 30;
// On disk: for the new log, and for merges.
constexpr std::uint64_t kStagedOverheadBytes = std::uint64_t{48} << 20;
// A store passes its limit of memory by its last writes, and its backup must still fit.
constexpr std::uint64_t kPartOverMemory = 20;

Status check_room(const Contents& contents, const MemberState& member) {
  const std::uint64_t limit = member.configuration.size_limit_bytes;
  const std::uint64_t size = contents.size_bytes();
  if (limit != 0 && size > limit && size - limit > limit / kPartOverSizeLimit) {
    return {StatusCode::kOverLimit,
            fmt::format("the data has {}, and the limit of size is {}: raise it with 'rkv limit'",
                        size_text(size), size_text(limit))};
  }
  const std::uint64_t room =
      std::max(member.disk_room_bytes, kStagedOverheadBytes) - kStagedOverheadBytes;
  if (size >= room) {
    return {StatusCode::kOverLimit,
            fmt::format("the data has {}, and the disk of {} has room for {} beside its present "
                        "data and its reserve: make room on that disk, or first delete keys with "
                        "'rkv del {}'. Their space is freed about 10 s later",
                        size_text(size), name_of(member.id), size_text(room),
                        member.is_paxos ? "--prefix P" : "KEY...")};
  }
  const std::uint64_t memory = member.is_paxos ? contents.lease_memory_bytes
                                               : kv::memory_of_rows(contents.keys, contents.bytes);
  if (memory - memory / kPartOverMemory <= member.memory_bytes) return {};
  return {StatusCode::kOverLimit,
          fmt::format("the {} need {} of memory, and {} has {} for them: raise its --memory-mb",
                      member.is_paxos ? "leases" : "keys", size_text(memory), name_of(member.id),
                      size_text(member.memory_bytes))};
}

bool has_disk_of(const Configuration& configuration, const MemberState& member) {
  const auto found = configuration.disks.find(member.id);
  return found != configuration.disks.end() && found->second == member.disk;
}

Status check_configuration(const Configuration& expected, const MemberState& member) {
  if (member.configuration == expected && has_disk_of(expected, member) &&
      !member.are_members_changing) {
    return {};
  }
  return Status::unavailable("the cluster, its members or its limit of size have changed at " +
                             name_of(member.id) + ": try again");
}

}  // namespace

Status check_protocol(const Contents& contents, bool is_paxos) {
  if (is_paxos || (contents.level == 0 && !contents.is_snapshot)) return {};
  if (contents.is_snapshot) return Status::invalid("a snapshot of etcd needs replication paxos");
  return Status::invalid(
      fmt::format("the file has {}, which need replication paxos",
                  contents.level >= kLevel050 ? "long keys or values" : "keys with leases"));
}

Status check_member(const Contents& contents, const MemberState& member) {
  if (Status status = check_protocol(contents, member.is_paxos); !status.ok()) return status;
  if (!member.problem.empty()) {
    return Status::unavailable(name_of(member.id) + " is not ready: " + member.problem);
  }
  if (member.are_members_changing) {
    return Status::unavailable(
        "a change of members is not finished: let it end, or undo it; see 'rkv member list'");
  }
  return check_room(contents, member);
}

Status another_restore(ReplicaId member, const Plan& plan) {
  return Status::unavailable(fmt::format(
      "{} has another restore under way, from {}. If its rkv has died, it ends within {} s",
      name_of(member), printable(plan.source, kSourceSizeMax), kClientSilenceMax.ms() / 1000));
}

Result<Plan> make_draft(const Contents& contents, std::string_view source,
                        const std::vector<MemberState>& members) {
  Plan draft;
  draft.old = members.front().configuration;
  draft.contents = contents;
  draft.source = source.substr(0, kSourceSizeMax);
  draft.revision = contents.revision;
  draft.level = contents.level;
  for (const MemberState& member : members) {
    Status status = check_member(contents, member);
    if (status.ok()) status = check_configuration(draft.old, member);
    if (!status.ok()) return status;
    draft.revision = std::max(draft.revision, member.position + kRevisionLead);
    draft.epoch = std::max(draft.epoch, member.epoch);
    draft.level = std::max(draft.level, member.level);
  }
  if (members.size() == draft.old.disks.size()) return draft;
  return Status::unavailable("the members have just changed: try again");
}

Status check_plan(const Plan& plan, const MemberState& member) {
  constexpr std::array kLevels = {kLevelOfLeases, kLevel050, kLevel060};
  const bool is_level =
      plan.level == 0 || (member.is_paxos && std::ranges::contains(kLevels, plan.level));
  const bool takes_limit = plan.old.size_limit_bytes == 0 || plan.level >= kLevel050;
  if (plan.id == ClusterId() || plan.id == plan.old.cluster || !is_level || !takes_limit ||
      plan.revision > kPlannedRevisionMax || plan.epoch > kPlannedEpochMax) {
    return Status::invalid("the plan has an impossible id, level, revision or epoch");
  }
  if (Status status = check_configuration(plan.old, member); !status.ok()) return status;
  // The saved copy of the old data may have filled it, and a start needs room.
  if (member.disk_room_bytes == 0) {
    return {StatusCode::kOverLimit, "the disk of " + name_of(member.id) + " is nearly full"};
  }
  if (member.position + kWritesUnderWayMax < plan.revision &&
      member.epoch + kEpochsToExpire <= plan.epoch) {
    return {};
  }
  return Status::unavailable(name_of(member.id) +
                             " has reached the revision or the epoch of the plan: try again");
}

// A member without the restore can never vote yes, because a new staging has another ticket.
Outcome outcome_of(const Plan& plan, const Report& report) {
  const MemberState& member = report.member;
  const bool has_it = report.plan && report.plan->id == plan.id;
  if (member.configuration.cluster == plan.id || (has_it && report.phase == Phase::kDecided)) {
    return Outcome::kDone;
  }
  const bool is_planned =
      has_disk_of(plan.old, member) && member.configuration.cluster == plan.old.cluster;
  return is_planned && !has_it ? Outcome::kDropped : Outcome::kOpen;
}

}  // namespace rkv::restore
