#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/limits.h"
#include "base/time.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "model/cluster/release.h"
#include "model/restore/record.h"

namespace rkv::restore {

// The arguments and results of RESTORE and PEER_RESTORE. kv.x describes the same bytes for others,
// and PROTOCOL.txt has the rules.

constexpr std::size_t kSourceSizeMax = 300;
// A client ends a part at kPartBytes. Its last record may be as long as any.
constexpr std::size_t kPartBytes = std::size_t{256} << 10;
constexpr std::size_t kPartBytesMax = std::size_t{4} << 20;
// A member takes no further part while this many bytes wait for its disk.
constexpr std::uint64_t kQueuedBytesMax = std::uint64_t{2} << 20;
// After a hold of this length the driver says no, and the other members ask it.
constexpr Duration kHoldTime = seconds(5);
// Before its hold, a member drops a restore whose rkv has been silent for this long.
constexpr Duration kClientSilenceMax = seconds(60);
static_assert(2 * kPartBytes + kLargeBounds.value_size < kPartBytesMax);

// What a restore keeps of a cluster. All members must have the same, from the plan to the hold.
struct Configuration {  // kv_restore_configuration
  ClusterId cluster;
  Position members_slot = 0;  // 0: the members never changed
  std::map<ReplicaId, DiskId> disks;
  std::uint64_t size_limit_bytes = 0;

  bool operator==(const Configuration&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.cluster, it.members_slot, xdr::list(it.disks, kReplicasMax), it.size_limit_bytes);
  }
};

// A member at one moment.
struct MemberState {  // kv_restore_member
  ReplicaId id;
  DiskId disk;
  bool is_paxos = false;
  Configuration configuration;
  bool are_members_changing = false;
  std::string problem;  // why it does not serve, or lacks a peer; empty: all is well
  Position position = 0;
  std::uint64_t epoch = 0;
  Level level = 0;
  std::uint64_t keys = 0;
  std::uint64_t size_bytes = 0;
  std::uint64_t disk_room_bytes = 0;  // for a second state
  std::uint64_t memory_bytes = 0;     // under paxos for leases, else for all keys

  static void fields(auto& io, auto& it) {
    io(it.id, it.disk, it.is_paxos, it.configuration, it.are_members_changing,
       xdr::text(it.problem, kReasonSizeMax), it.position, it.epoch, it.level, it.keys,
       it.size_bytes, it.disk_room_bytes, it.memory_bytes);
  }
};

// In a draft, the id is 0, and revision and epoch are the highest of the file and the members.
struct Plan {    // kv_restore_plan
  ClusterId id;  // of the new cluster; it also names the restore
  Configuration old;
  Contents contents;
  std::string source;  // the file, for people
  Position revision = 0;
  std::uint64_t epoch = 0;
  Level level = 0;

  // The plan must have a member.
  ReplicaId driver() const { return old.disks.begin()->first; }
  static void fields(auto& io, auto& it) {
    io(it.id, it.old, it.contents, xdr::bytes(it.source, kSourceSizeMax), it.revision, it.epoch,
       it.level);
  }
};

using Hash = std::array<std::uint8_t, 16>;

// What a member has staged.
struct Receipt {             // kv_restore_receipt
  std::uint64_t ticket = 0;  // drawn at random for each staging
  Hash hash{};               // of the new state and the plan
  static void fields(auto& io, auto& it) { io(it.ticket, it.hash); }
};

// ---- between rkv and a member -------------------------------------------------------------------

enum class Step : std::uint32_t { kReport = 1, kPlan, kBegin, kPart, kEnd, kCommit, kDrop };
constexpr Step last_of(Step /*any*/) { return Step::kDrop; }

struct Request {  // kv_restore_args
  Step step = Step::kReport;
  ClusterId id = {};                           // of the restore
  std::optional<Plan> plan = {};               // kPlan: a draft; kBegin
  Position wanted_revision = 0;                // kPlan; 0: by the driver's clock
  std::uint64_t part = 0;                      // kPart: its number, from 0; kEnd: their count
  std::string records = {};                    // kPart: encoded, one after the other
  std::map<ReplicaId, Receipt> receipts = {};  // kCommit

  static void fields(auto& io, auto& it) {
    io(it.step, it.id, it.plan, it.wanted_revision, it.part, xdr::bytes(it.records, kPartBytesMax),
       xdr::list(it.receipts, kReplicasMax), xdr::Extension());
  }
};

enum class Phase : std::uint32_t {
  kIdle = 1,
  kStaging,
  kStaged,
  kMarking,  // from here on, the member does not serve
  kHeld,
  kDeciding,
  kDecided,
  kReleasing,  // the restore is dropped, and the mark is being removed
};
constexpr Phase last_of(Phase /*any*/) { return Phase::kReleasing; }

struct Report {  // kv_restore_ok
  MemberState member;
  Phase phase = Phase::kIdle;
  std::optional<Plan> plan;  // none if idle
  std::uint64_t queued_bytes = 0;
  Receipt receipt;          // from kStaged on
  std::string why_dropped;  // the restore of the request, if the member remembers it

  static void fields(auto& io, auto& it) {
    io(it.member, it.phase, it.plan, it.queued_bytes, it.receipt,
       xdr::text(it.why_dropped, kReasonSizeMax), xdr::Extension());
  }
};

// ---- between members ----------------------------------------------------------------------------

enum class Word : std::uint32_t { kHold = 1, kAsk, kYes, kWait, kDone, kNo };
constexpr Word last_of(Word /*any*/) { return Word::kNo; }

// A call, or its answer.
struct PeerMessage {  // kv_restore_message
  Word word = Word::kWait;
  ClusterId id = {};         // of the restore
  ClusterId cluster = {};    // of the sender
  DiskId disk = {};          // the same
  std::uint64_t ticket = 0;  // kHold
  std::string reason = {};   // kNo

  static void fields(auto& io, auto& it) {
    io(it.word, it.id, it.cluster, it.disk, it.ticket, xdr::text(it.reason, kReasonSizeMax));
  }
};

}  // namespace rkv::restore
