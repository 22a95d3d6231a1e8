#include "server/peers/peer_service.h"

#include <fmt/format.h>

#include <optional>
#include <tuple>
#include <utility>

#include "base/failpoint.h"
#include "os/net/member_address.h"
#include "server/peers/peer_checks.h"
#include "server/wire/wire.h"

namespace rkv::peers {
namespace {

// All members call the one that this replica replaces at the same address, until it has left.
bool is_for_predecessor(const Cluster& cluster, const wire::Envelope& envelope) {
  const ReplicaAddress* const meant = cluster.find(envelope.recipient);
  const ReplicaAddress* const own = cluster.find(cluster.self);
  return envelope.cluster == cluster.id && envelope.recipient < cluster.self && meant != nullptr &&
         own != nullptr && net::have_same_name(*meant, *own);
}

}  // namespace

template <typename Wanted, typename Answer>
void PeerService::add_without_owner(const wire::PeerProcedure<Wanted, Answer>& procedure) {
  add_unchecked(procedure, [this](const wire::PeerCall<Wanted>& args, auto reply) {
    EnvelopeCheck check = check_envelope(cluster_, args.envelope);
    if (check.status == KV_OK) check = {KV_UNAVAILABLE, "it has no state that others could use"};
    reply.send(refusal<Answer>(check.status, check.reason));
  });
}

PeerService::PeerService(const Cluster& cluster, Meetings& meetings, replica::Manager& manager,
                         Peers& peers, rpc::Server& server, Logger& logger)
    : cluster_(cluster),
      meetings_(meetings),
      manager_(manager),
      peers_(peers),
      server_(server),
      logger_(logger) {
  server.add_program(KV_PEER_PROG, KV_PEER_V1, dispatch, this);
  add_unchecked(wire::kRput,
                [this](const auto& args, auto reply) { rput(args, std::move(reply)); });
  add_unchecked(wire::kMeet,
                [this](const auto& args, auto reply) { meet(args, std::move(reply)); });
  add(wire::kFeatures, [](ReplicaId, wire::ReleaseNumber, auto done) {
    const bool acts_old = RKV_FAILPOINT_FAILS(members_before_naming_release);
    done(wire::ReleaseNumber{acts_old ? kRelease050 - 1 : kOwnRelease});
  });
  std::apply([this](const auto&... each) { (add_without_owner(each), ...); },
             wire::kOptionalProcedures);
}

void PeerService::show_lineage(std::function<Lineage()> lineage) {
  lineage_ = std::move(lineage);
  add(wire::kPeerLineage,
      [this](ReplicaId, const wire::ReportWanted&, auto done) { done(lineage_()); });
}

void PeerService::dispatch(svc_req* request, SVCXPRT* transport) {
  if (request->rq_proc == NULLPROC) {
    wire::Nothing nothing;
    svc_sendreply(transport, rpc::untyped(wire::kPeerNull.decode), &nothing);
    return;
  }
  const auto& procedures = rpc::context_of<PeerService>(request).procedures_;
  const auto found = procedures.find(request->rq_proc);
  if (found == procedures.end()) return svcerr_noproc(transport);
  found->second(request);
}

// check_envelope() refuses a sender that is no member.
std::string PeerService::check_certificate(ReplicaId sender, const net::TlsPeer* tls) {
  const ReplicaAddress* const member = tls == nullptr ? nullptr : cluster_.find(sender);
  if (member == nullptr || tls->is_named(member->host)) return {};
  std::string reason =
      fmt::format("the peer certificate of {} has the wrong name: it names {}, and not {}",
                  name_of(sender), net::list_of_names(tls->names), member->host);
  log_refusal("refused a message: " + reason);
  return reason;
}

EnvelopeCheck PeerService::check_sender(const wire::Envelope& envelope) const {
  EnvelopeCheck check = check_envelope(cluster_, envelope);
  if (check.status != KV_OK) return check;
  std::string reason = why_not_taken(envelope);
  return reason.empty() ? EnvelopeCheck() : EnvelopeCheck{KV_UNAVAILABLE, std::move(reason)};
}

std::string PeerService::why_not_taken(const wire::Envelope& envelope) const {
  const admission::Admission& admission = meetings_.admission();
  if (admission.takes(envelope.sender, envelope.incarnation))
    return peers_.why_too_old(envelope.sender, envelope.incarnation);
  const std::string reason = admission.why_down(envelope.sender);
  return reason.empty() ? "another start of this replica is connected" : reason;
}

void PeerService::meet(const wire::MeetArgs& args, rpc::Reply<wire::MeetResult> reply) {
  const ReplicaId sender = args.envelope.sender;
  EnvelopeCheck check;
  if (args.envelope.cluster != cluster_.id) check = check_former_self(lineage_(), args);
  if (check.status == KV_OK) check = check_envelope(cluster_, args.envelope);
  if (check.status != KV_OK) {
    if (!is_for_predecessor(cluster_, args.envelope)) {
      log_refusal(fmt::format("refused to meet a program that claims to be replica {}: {}",
                              sender.value, check.reason));
    }
    reply.send(refusal<admission::Meeting>(check.status, check.reason));
    return;
  }
  // Not by Meeting::refusal: a replica that is told one stops serving.
  if (const std::string why = peers_.why_too_old(sender, args.content.self.start); !why.empty())
    return reply.send(refusal<admission::Meeting>(KV_UNAVAILABLE, why));
  meetings_.met(sender, args.content);
  reply.send(answer_to(sender, meetings_.meeting_for(sender, args.content.self.start)));
  peers_.heard_from(sender);
}

// The way of an RPUT, which carries one phase of Paxos or 2PC from the Peers of another replica.
// This function checks the sender and the message. replica::Manager steps the protocol through it,
// and releases the answer once all that it promises is on disk.
//
// It stands in the place of rpcgen's rput_1_svc. rpcgen's dispatcher would decode each message into
// C structs, and every value would be copied again into the types of the protocol. dispatch() reads
// those types directly. The bytes are those of kv.x: tests/unit/server/wire compares them with
// rpcgen's routines.
void PeerService::rput(const wire::RputArgs& args, rpc::Reply<wire::RputResult> reply) {
  const ReplicaId sender = args.envelope.sender;
  const auto refuse = [this, &reply](kv_status status, const std::string& reason) {
    reply.send(refusal<wire::PeerAnswer>(status, reason));
  };
  const EnvelopeCheck check = check_envelope(cluster_, args.envelope);
  if (check.status != KV_OK) {
    if (!is_for_predecessor(cluster_, args.envelope)) {
      log_refusal(fmt::format("refused a message that claims to be from replica {}: {}",
                              sender.value, check.reason));
    }
    return refuse(check.status, check.reason);
  }
  const std::uint32_t phase = args.content.phase;
  if (const std::string why = why_not_taken(args.envelope); !why.empty())
    return refuse(KV_UNAVAILABLE, why);
  const Status valid = check_request(cluster_.replication, sender, args.content);
  if (!valid.ok()) {
    logger_.error("refused a message of replica {}: {}", sender.value, valid.reason());
    return refuse(KV_INVALID, valid.reason());
  }
  if (RKV_FAILPOINT_FAILS(peers_before_request)) {
    return refuse(KV_BUSY, "a failpoint has dropped it");
  }
  const env::MessageId id = reply.xid();
  manager_.peer_request(
      sender, args.content.message,
      [this, sender, phase, reply = std::move(reply)](const protocol::MessagePtr& answer) mutable {
        answer_peer(sender, phase, answer, reply);
      },
      id);
  RKV_FAILPOINT(peers_after_request);
}

void PeerService::answer_peer(ReplicaId sender, std::uint32_t phase, protocol::MessagePtr answer,
                              rpc::Reply<wire::RputResult>& reply) {
  const bool is_vote = phase == KV_PHASE_TXN_PREPARE;
  const bool is_acknowledgement = phase == KV_PHASE_TXN_DECIDE;
  RKV_FAILPOINT(peers_before_reply);
  if (is_vote) RKV_FAILPOINT(peers_before_vote);
  if (is_acknowledgement) RKV_FAILPOINT(peers_before_acknowledgement);
  reply.send(answer_to(sender, wire::PeerAnswer{phase, std::move(answer)}));
  if (is_vote) RKV_FAILPOINT(peers_after_vote);
  if (is_acknowledgement) RKV_FAILPOINT(peers_after_acknowledgement);
  RKV_FAILPOINT(peers_after_reply);
}

void PeerService::log_refusal(const std::string& line) {
  const TimePoint now = net::EventLoop::read_clock();
  if (const std::optional<std::string> due = refusals_.take(line, now)) logger_.warning("{}", *due);
}

}  // namespace rkv::peers
