#include "peers/peer_service.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "peers/peer_checks.h"
#include "wire/wire.h"

namespace rkv::peers {
namespace {

template <typename Result>
Result refusal(const Cluster& cluster, kv_status status, const std::string& reason) {
  Result result;
  result.status = status;
  result.reason = reason;
  result.replica = cluster.self;
  return result;
}

template <typename Result>
Result answer_to(const Cluster& cluster, ReplicaId recipient, auto content) {
  Result result;
  result.envelope = make_envelope(cluster, recipient);
  result.content = std::move(content);
  return result;
}

// Sends a content, or the reason why there is none.
template <typename Content>
auto replying(const Cluster& cluster, ReplicaId recipient,
              rpc::Reply<wire::PeerResultOf<Content>> reply) {
  return [&cluster, recipient, reply = std::move(reply)](Result<Content> content) mutable {
    if (content.ok()) {
      reply.send(
          answer_to<wire::PeerResultOf<Content>>(cluster, recipient, std::move(content).value()));
    } else {
      const Status status = content.status();
      reply.send(refusal<wire::PeerResultOf<Content>>(cluster, wire::to_wire(status.code()),
                                                      status.reason()));
    }
  };
}

}  // namespace

PeerService::PeerService(const Cluster& cluster, Meetings& meetings, replica::Manager& manager,
                         Peers& peers, Logger& logger)
    : cluster_(cluster), meetings_(meetings), manager_(manager), peers_(peers), logger_(logger) {}

void PeerService::serve_on(rpc::Server& server) {
  server.add_program(KV_PEER_PROG, KV_PEER_V1, dispatch_peer_call, this);
  const std::string reason =
      "this replica takes no more messages now: too many are waiting, or it is stopping";
  const auto busy = refusal<wire::RputResult>(cluster_, KV_BUSY, reason);
  server.set_overload_reply(KV_PEER_PROG, KV_PEER_V1, RPUT, rpc::untyped(wire::xdr_rput_result),
                            &busy);
  const auto busy_files = refusal<wire::StateFilesResult>(cluster_, KV_BUSY, reason);
  server.set_overload_reply(KV_PEER_PROG, KV_PEER_V1, STATE_FILES,
                            rpc::untyped(wire::xdr_state_files_result), &busy_files);
  const auto busy_part = refusal<wire::StatePartResult>(cluster_, KV_BUSY, reason);
  server.set_overload_reply(KV_PEER_PROG, KV_PEER_V1, STATE_PART,
                            rpc::untyped(wire::xdr_state_part_result), &busy_part);
  const auto busy_hash = refusal<wire::HashStateResult>(cluster_, KV_BUSY, reason);
  server.set_overload_reply(KV_PEER_PROG, KV_PEER_V1, HASH_STATE,
                            rpc::untyped(wire::xdr_hash_state_result), &busy_hash);
  const auto busy_list = refusal<wire::ChangeListResult>(cluster_, KV_BUSY, reason);
  server.set_overload_reply(KV_PEER_PROG, KV_PEER_V1, CHANGE_LIST,
                            rpc::untyped(wire::xdr_change_list_result), &busy_list);
  const auto busy_meeting = refusal<wire::MeetResult>(cluster_, KV_BUSY, reason);
  server.set_overload_reply(KV_PEER_PROG, KV_PEER_V1, MEET, rpc::untyped(wire::xdr_meet_result),
                            &busy_meeting);
}

void PeerService::meet(const wire::MeetArgs& args, rpc::Reply<wire::MeetResult> reply) {
  const ReplicaId sender = args.envelope.sender;
  const EnvelopeCheck check = check_envelope(cluster_, args.envelope);
  if (check.status != KV_OK) {
    log_refusal(fmt::format("refused to meet a program that claims to be replica {}: {}",
                            sender.value, check.reason));
    reply.send(refusal<wire::MeetResult>(cluster_, check.status, check.reason));
    return;
  }
  meetings_.met(sender, args.content);
  reply.send(answer_to<wire::MeetResult>(cluster_, sender,
                                         meetings_.meeting_for(sender, args.content.self.start)));
  peers_.heard_from(sender);
}

void PeerService::rput(const wire::RputArgs& args, rpc::Reply<wire::RputResult> reply) {
  const ReplicaId sender = args.envelope.sender;
  const auto refuse = [this, &reply](kv_status status, const std::string& reason) {
    reply.send(refusal<wire::RputResult>(cluster_, status, reason));
  };
  const EnvelopeCheck check = check_envelope(cluster_, args.envelope);
  if (check.status != KV_OK) {
    log_refusal(fmt::format("refused a message that claims to be from replica {}: {}", sender.value,
                            check.reason));
    return refuse(check.status, check.reason);
  }
  const std::uint32_t phase = args.content.phase;
  const bool is_hello = phase == KV_PHASE_HELLO;
  if (is_hello) peers_.heard_from(sender);
  if (!meetings_.admission().takes(sender, args.envelope.incarnation)) {
    std::string reason = meetings_.admission().why_down(sender);
    if (reason.empty()) reason = "another start of this replica is connected";
    return refuse(KV_UNAVAILABLE, reason);
  }
  if (is_hello) return answer_peer(sender, phase, nullptr, reply);
  const Status valid = check_request(cluster_.replication, sender, args.content);
  if (!valid.ok()) {
    logger_.error("refused a message of replica {}: {}", sender.value, valid.reason());
    return refuse(KV_INVALID, valid.reason());
  }
  if (RKV_FAILPOINT_FAILS(peers_before_request)) {
    return refuse(KV_BUSY, "a failpoint has dropped it");
  }
  manager_.peer_request(
      sender, args.content.message,
      [this, sender, phase, reply = std::move(reply)](const protocol::MessagePtr& answer) mutable {
        answer_peer(sender, phase, answer, reply);
      });
  RKV_FAILPOINT(peers_after_request);
}

// Whether this replica serves a call about its state or its members to the sender of this envelope.
// `is_served`: whether it has such a state or list at all.
EnvelopeCheck PeerService::check_receiver(const wire::Envelope& envelope, bool is_served) const {
  EnvelopeCheck check = check_envelope(cluster_, envelope);
  if (check.status != KV_OK) return check;
  if (!is_served) return {KV_UNAVAILABLE, "it has no state that others could use"};
  if (meetings_.admission().takes(envelope.sender, envelope.incarnation)) return {};
  return {KV_UNAVAILABLE, meetings_.admission().why_down(envelope.sender)};
}

void PeerService::state_files(const wire::StateFilesArgs& args,
                              rpc::Reply<wire::StateFilesResult> reply) {
  const EnvelopeCheck check = check_receiver(args.envelope, state_sender_ != nullptr);
  if (check.status != KV_OK) {
    return reply.send(refusal<wire::StateFilesResult>(cluster_, check.status, check.reason));
  }
  const ReplicaId receiver = args.envelope.sender;
  RKV_CHECK(state_sender_ != nullptr, "check_receiver() refuses the call otherwise");
  state_sender_->files(receiver, args.content, replying(cluster_, receiver, std::move(reply)));
}

void PeerService::state_part(const wire::StatePartArgs& args,
                             rpc::Reply<wire::StatePartResult> reply) {
  const EnvelopeCheck check = check_receiver(args.envelope, state_sender_ != nullptr);
  if (check.status != KV_OK) {
    return reply.send(refusal<wire::StatePartResult>(cluster_, check.status, check.reason));
  }
  const ReplicaId receiver = args.envelope.sender;
  RKV_CHECK(state_sender_ != nullptr, "check_receiver() refuses the call otherwise");
  state_sender_->part(receiver, args.content, replying(cluster_, receiver, std::move(reply)));
}

void PeerService::hash_state(const wire::HashStateArgs& args,
                             rpc::Reply<wire::HashStateResult> reply) {
  const EnvelopeCheck check = check_receiver(args.envelope, state_comparer_ != nullptr);
  if (check.status != KV_OK) {
    return reply.send(refusal<wire::HashStateResult>(cluster_, check.status, check.reason));
  }
  RKV_CHECK(state_comparer_ != nullptr, "check_receiver() refuses the call otherwise");
  state_comparer_->hash(args.envelope.sender, args.content.position,
                        replying(cluster_, args.envelope.sender, std::move(reply)));
}

void PeerService::change_list(const wire::ChangeListArgs& args,
                              rpc::Reply<wire::ChangeListResult> reply) {
  const EnvelopeCheck check = check_receiver(args.envelope, list_driver_ != nullptr);
  if (check.status != KV_OK) {
    return reply.send(refusal<wire::ChangeListResult>(cluster_, check.status, check.reason));
  }
  const ReplicaId sender = args.envelope.sender;
  RKV_CHECK(list_driver_ != nullptr, "check_receiver() refuses the call otherwise");
  list_driver_->take(
      sender, args.content,
      [this, sender, reply = std::move(reply)](protocol::ListAnswer answer) mutable {
        reply.send(answer_to<wire::ChangeListResult>(cluster_, sender, std::move(answer)));
      });
}

void PeerService::answer_peer(ReplicaId sender, std::uint32_t phase, protocol::MessagePtr answer,
                              rpc::Reply<wire::RputResult>& reply) {
  const bool is_vote = phase == KV_PHASE_TXN_PREPARE;
  const bool is_acknowledgement = phase == KV_PHASE_TXN_DECIDE;
  RKV_FAILPOINT(peers_before_reply);
  if (is_vote) RKV_FAILPOINT(peers_before_vote);
  if (is_acknowledgement) RKV_FAILPOINT(peers_before_acknowledgement);
  reply.send(
      answer_to<wire::RputResult>(cluster_, sender, wire::PeerAnswer{phase, std::move(answer)}));
  if (is_vote) RKV_FAILPOINT(peers_after_vote);
  if (is_acknowledgement) RKV_FAILPOINT(peers_after_acknowledgement);
  RKV_FAILPOINT(peers_after_reply);
}

void PeerService::log_refusal(const std::string& line) {
  const TimePoint now = net::EventLoop::read_clock();
  if (const std::optional<std::string> due = refusals_.take(line, now)) logger_.warning("{}", *due);
}

}  // namespace rkv::peers
