#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/restore/messages.h"

namespace rkv::restore {

// The checks of a restore, for rkv and for the members. A reason names the member and the remedy.

// Writes that are under way may still move a member that holds by this many positions.
constexpr Position kWritesUnderWayMax = Position{1} << 15;
// The operations of an epoch are expired when the next but one has begun.
constexpr std::uint64_t kEpochsToExpire = 2;
// A plan lies this far above the members, so that they may go on while they stage.
constexpr Position kRevisionLead = 2 * kWritesUnderWayMax;
constexpr std::uint64_t kEpochLead = 16;

// So the clock's revisions have an epoch for each 4 seconds, and revision 2^53 has epoch 2^31.
constexpr std::uint64_t epoch_of_revision(Position revision) { return revision >> 22; }

// kInvalid if only paxos can hold this data, and the protocol is another one.
Status check_protocol(const Contents& contents, bool is_paxos);

// Whether this member can stage a backup now. kInvalid: its protocol cannot hold the data.
// kOverLimit: its limit of size, its disk or its memory cannot. kUnavailable: it is not ready.
Status check_member(const Contents& contents, const MemberState& member);

// kUnavailable: the refusal by a member that has this restore under way.
Status another_restore(ReplicaId member, const Plan& plan);

// The draft for the driver. `members` must not be empty. Fails as check_member() does, and if they
// are not all members of one cluster.
Result<Plan> make_draft(const Contents& contents, std::string_view source,
                        const std::vector<MemberState>& members);

// Whether the plan is for this member as it is now, and lies above its revisions and epochs.
Status check_plan(const Plan& plan, const MemberState& member);

// What the report of a member proves, if it was asked after all members gave their receipts.
enum class Outcome { kOpen, kDone, kDropped };
Outcome outcome_of(const Plan& plan, const Report& report);

}  // namespace rkv::restore
