#include "etcd/services/move_leader.h"

#include <algorithm>
#include <cstdint>
#include <string>

namespace rkv::etcd {
namespace {

constexpr Duration kLeaderCheckInterval = milliseconds(20);
constexpr Duration kTransferTimeMax = seconds(5);

// The log gets the cause.
void fail_transfer(const UnaryCallPointer& call, const Status& status) {
  const Error error = call->upstream.error_for(status);
  if (status.code() == StatusCode::kInvalid) return call->fail(kBadTransferee);
  call->fail(error == kNoLeader ? kTimedOut : error);
}

bool is_peer_down(const client::ReplicaStatus& status, std::uint64_t id) {
  return std::ranges::any_of(status.peers,
                             [id](const auto& it) { return it.id.value == id && !it.up; });
}

void await_leader(const UnaryCallPointer& call, ReplicaId target, TimePoint until) {
  const auto on_status = [call, target, until](const Result<client::ReplicaStatus>& status) {
    if (status.ok() && status.value().leader == target) {
      pb::HeaderResponse reply;
      return call->answer(reply, call->upstream.view().seen());
    }
    if (!call->is_wanted() || call->upstream.timers().now() >= until) return call->fail(kTimedOut);
    call->upstream.after(kLeaderCheckInterval, [=] { await_leader(call, target, until); });
  };
  call->ask(Channel::kCalls, client::AskStatus(), on_status);
}

void transfer_to(const UnaryCallPointer& call, ReplicaId target) {
  const auto on_answer = [call, target](const Result<client::ChangedMembers>& changed) {
    if (!changed.ok()) return fail_transfer(call, changed.status());
    await_leader(call, target, call->upstream.timers().now() + kTransferTimeMax);
  };
  const client::MemberChange change{client::MemberChange::Kind::kLead, target, {}};
  call->ask(Channel::kCalls, client::ChangeMembers{change}, on_answer);
}

}  // namespace

void serve_move_leader(const UnaryCallPointer& call, const pb::MoveLeaderRequest& request) {
  const auto on_status = [call, id = request.targetid()](const Result<client::ReplicaStatus>& own) {
    if (!own.ok()) return call->fail(own.status());
    if (own.value().leader != own.value().replica) return call->fail(kNotLeader);
    // To rkvd, 0 means any other replica.
    if (id == 0 || id > UINT32_MAX) return call->fail(kBadTransferee);
    if (is_peer_down(own.value(), id)) {
      call->upstream.warn("MoveLeader is refused: replica " + std::to_string(id) + " is down");
      return call->fail(kBadTransferee);
    }
    if (!call->is_wanted()) return call->fail(kTooLate);
    transfer_to(call, ReplicaId{static_cast<std::uint32_t>(id)});
  };
  call->ask(Channel::kCalls, client::AskStatus(), on_status);
}

}  // namespace rkv::etcd
