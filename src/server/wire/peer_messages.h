#pragma once

#include <kv.h>
#include <rpc/rpc.h>

#include <array>
#include <cstdint>
#include <string>
#include <tuple>

#include "base/env/state_files.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/recent.h"
#include "base/xdr.h"
#include "model/cluster/lineage.h"
#include "model/cluster/release.h"
#include "model/restore/messages.h"
#include "replication/admission/meeting.h"
#include "replication/protocol/list_change.h"
#include "replication/protocol/message.h"
#include "rpc/call_channel.h"
#include "rpc/xdr_stream.h"

namespace rkv::wire {

// The arguments and results of KV_PEER_PROG, as types of this program. kv.x describes the same
// bytes for others. A new message of a protocol is defined in kv.x and in the protocol's folder, as
// in replication/paxos/paxos_messages.h; nothing here names it.

struct Envelope {  // kv_envelope
  ClusterId cluster;
  std::uint32_t group = 0;
  ReplicaId sender;
  ReplicaId recipient;
  Incarnation incarnation = 0;
  std::uint32_t replication = 0;  // a kv_replication, or a value of another release
  std::uint32_t lease_ms = 0;
  ReplicaId coordinator;
  static void fields(auto& io, auto& it) {
    io(it.cluster, it.group, it.sender, it.recipient, it.incarnation, it.replication, it.lease_ms,
       it.coordinator, xdr::Extension());
  }
};

// A request of a protocol (kv_peer_message).
struct PeerRequest {
  std::uint32_t phase = 0;  // a kv_phase
  protocol::MessagePtr message;
  static void fields(auto& io, auto& it);
};
// The answer to a request (kv_peer_answer).
struct PeerAnswer {
  std::uint32_t phase = 0;  // of the request
  protocol::MessagePtr message;
  static void fields(auto& io, auto& it);
};

struct HashWanted {  // kv_hash_wanted
  Position position = 0;
  static void fields(auto& io, auto& it) { io(it.position); }
};
struct HashedState {  // kv_state_hash
  std::array<std::uint8_t, 16> hash{};
  Position position = 0;
  std::uint64_t keys = 0;
  static void fields(auto& io, auto& it) { io(it.hash, it.position, it.keys); }
};

struct ReleaseNumber {  // kv_features: a release, or a level
  Release number = 0;
  static void fields(auto& io, auto& it) { io(it.number); }
};

struct ReportWanted {  // kv_report_args
  static void fields(auto& /*io*/, auto& /*it*/) {}
};
struct Report {  // kv_report_ok
  std::string status;
  std::array<std::uint64_t, KV_BUCKETS> reads{};
  std::array<std::uint64_t, KV_BUCKETS> writes{};
  std::uint64_t disk_free_bytes = 0;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.status, KV_REPORT_MAX));
    for (auto& count : it.reads) io(count);
    for (auto& count : it.writes) io(count);
    io(it.disk_free_bytes);
  }
};

template <typename Content>
struct PeerCall {  // kv_rput_args, kv_meet_args, kv_state_files_args, ...
  Envelope envelope;
  Content content;
  static void fields(auto& io, auto& it) { io(it.envelope, it.content, xdr::Extension()); }
};

// The head of every result: the envelope of an answer, or the reason why there is no answer.
struct PeerResult {
  std::uint32_t status = 0;  // a kv_status; if not KV_OK: a reason, no envelope
  Envelope envelope;
  std::string reason;  // a printable line
  ReplicaId replica;   // that gives the reason
};
template <typename Content>
struct PeerResultOf : PeerResult {  // kv_rput_result, kv_meet_result, ...
  Content content;
  static void fields(auto& io, auto& it) {
    io(it.status);
    if (it.status == 0) {
      io(it.envelope, it.content, xdr::Extension());
    } else {
      io(xdr::text(it.reason, kReasonSizeMax), it.replica, xdr::Extension());
    }
  }
};

// A procedure of KV_PEER_PROG, by the contents of its call and of its answer.
template <typename Wanted, typename Answer>
using PeerProcedure = rpc::Procedure<PeerCall<Wanted>, PeerResultOf<Answer>>;

template <typename Wanted, typename Answer>
constexpr PeerProcedure<Wanted, Answer> peer_procedure(std::uint32_t number) {
  return {KV_PEER_PROG, KV_PEER_V1, number, rpc::xdr_fields<PeerCall<Wanted>>,
          rpc::xdr_fields<PeerResultOf<Answer>>};
}

struct Nothing {  // void
  static void fields(auto& /*io*/, auto& /*it*/) {}
};
inline constexpr rpc::Procedure<Nothing, Nothing> kPeerNull = {
    KV_PEER_PROG, KV_PEER_V1, NULLPROC, rpc::xdr_fields<Nothing>, rpc::xdr_fields<Nothing>};

using MeetArgs = PeerCall<admission::Meeting>;
using MeetResult = PeerResultOf<admission::Meeting>;

// The routines of RPUT know the messages of all protocols, so they are compiled once.
using RputArgs = PeerCall<PeerRequest>;
using RputResult = PeerResultOf<PeerAnswer>;
bool_t xdr_rput_args(XDR* stream, RputArgs* args);
bool_t xdr_rput_result(XDR* stream, RputResult* result);

inline constexpr PeerProcedure<PeerRequest, PeerAnswer> kRput = {KV_PEER_PROG, KV_PEER_V1, RPUT,
                                                                 xdr_rput_args, xdr_rput_result};
inline constexpr auto kMeet = peer_procedure<admission::Meeting, admission::Meeting>(MEET);
inline constexpr auto kStateFiles = peer_procedure<env::StateWanted, env::StateFiles>(STATE_FILES);
inline constexpr auto kStatePart = peer_procedure<env::StatePartWanted, env::StatePart>(STATE_PART);
inline constexpr auto kHashState = peer_procedure<HashWanted, HashedState>(HASH_STATE);
inline constexpr auto kChangeList =
    peer_procedure<protocol::ListRequest, protocol::ListAnswer>(CHANGE_LIST);
inline constexpr auto kFeatures = peer_procedure<ReleaseNumber, ReleaseNumber>(FEATURES);
inline constexpr auto kRaiseLevel = peer_procedure<ReleaseNumber, ReleaseNumber>(RAISE_LEVEL);
inline constexpr auto kReport = peer_procedure<ReportWanted, Report>(REPORT);
inline constexpr auto kPeerRecent = peer_procedure<ReportWanted, Recent>(PEER_RECENT);
inline constexpr auto kPeerNotes = peer_procedure<ReportWanted, Notes>(PEER_NOTES);
inline constexpr auto kPeerLineage = peer_procedure<ReportWanted, Lineage>(PEER_LINEAGE);
inline constexpr auto kPeerRestore =
    peer_procedure<restore::PeerMessage, restore::PeerMessage>(PEER_RESTORE);
inline constexpr auto kStateChanges =
    peer_procedure<protocol::ChangesWanted, protocol::ChangesPart>(STATE_CHANGES);

// The procedures that only some replicas serve. The others refuse them with KV_UNAVAILABLE.
inline constexpr std::tuple kOptionalProcedures = {kStateFiles, kStatePart,    kHashState,
                                                   kChangeList, kStateChanges, kRaiseLevel};

}  // namespace rkv::wire
