#include "etcd/services/cluster_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "client/core/cluster_verdict.h"
#include "etcd/upstream/first_server.h"
#include "etcd/upstream/purge_run.h"
#include "model/cluster/counter_names.h"
#include "os/net/address.h"

namespace rkv::etcd {
namespace {

constexpr Duration kHealthTimeout = seconds(3);

pb::MemberListResponse members_of(std::vector<ReplicaAddress> replicas,
                                  const Advertised& advertised) {
  std::ranges::sort(replicas, {}, &ReplicaAddress::id);
  pb::MemberListResponse reply;
  for (const ReplicaAddress& each : replicas) {
    pb::Member& node = *reply.add_members();
    const std::string host = printable(each.host, kHostSizeMax);
    node.set_id(each.id.value);
    node.set_name("rkv" + std::to_string(each.id.value));
    node.add_peerurls("http://" + net::join_host_port(host, each.peer_port));
    if (!advertised.urls.empty()) continue;
    node.add_clienturls(advertised.scheme + net::join_host_port(host, advertised.port));
  }
  // Each member gets a URL, and each URL a member.
  const std::size_t count = std::max(replicas.size(), advertised.urls.size());
  for (std::size_t i = 0; i < count && !replicas.empty() && !advertised.urls.empty(); ++i) {
    reply.mutable_members(static_cast<int>(i % replicas.size()))
        ->add_clienturls(advertised.urls[i % advertised.urls.size()]);
  }
  return reply;
}

pb::StatusResponse status_reply_of(const client::ReplicaStatus& status, EtcdVersion version,
                                   const ClusterView& view) {
  const client::PaxosStatus paxos = status.paxos.value_or(client::PaxosStatus());
  pb::StatusResponse reply;
  reply.set_version(version.text());
  const auto bytes = [&status](const char* name) {
    return static_cast<std::int64_t>(counter_of(status, name).value_or(0));
  };
  reply.set_dbsizeinuse(std::max<std::int64_t>(bytes(kSizeCounter), 1));
  reply.set_dbsize(std::max(bytes("disk_state_bytes"), reply.dbsizeinuse()));
  if (version.has_fields_of_3_6()) {
    reply.set_storageversion(version.cluster_text());
    reply.set_dbsizequota(bytes(kSizeLimitCounter));
    reply.mutable_downgradeinfo();
  }
  reply.set_leader(status.leader.value);
  reply.set_raftindex(std::max(paxos.chosen, status.applied));
  reply.set_raftappliedindex(status.applied);
  if (status.leader == ReplicaId()) reply.add_errors(std::string(kNoLeader.text));
  if (!status.problem.empty()) reply.add_errors(printable(status.problem, kReasonSizeMax));
  view.fill(*reply.mutable_header(), view.seen());
  reply.set_raftterm(reply.header().raft_term());
  reply.mutable_header()->set_member_id(status.replica.value);
  return reply;
}

void answer_with_header(const UnaryCallPointer& call) {
  pb::HeaderResponse reply;
  call->answer(reply, call->upstream.view().seen());
}

class ServingWatch final : public ServerStream {
 public:
  using ServerStream::ServerStream;

 private:
  void begin(const Message& /*request*/) override { look(); }
  void look() {
    const pb::HealthCheckResponse reply = serving_of(view());
    if (call().has_room() && std::exchange(sent_, reply.status()) != reply.status()) {
      call().send(reply);
    }
    timer_.start(seconds(1), [this] { look(); });
  }

  pb::HealthCheckResponse::ServingStatus sent_ = pb::HealthCheckResponse::UNKNOWN;
  env::Timer timer_{upstream().timers()};
};

}  // namespace

void serve_members(const UnaryCallPointer& call, const Advertised& advertised) {
  const auto answer = [call, advertised](const Result<client::ReplicaList>& list) {
    if (!list.ok()) return call->fail(list.status());
    pb::MemberListResponse reply = members_of(list.value().replicas, advertised);
    call->answer(reply, call->upstream.view().seen());
  };
  call->ask(Channel::kCalls, client::AskReplicas(), answer);
}

void serve_status(const UnaryCallPointer& call, EtcdVersion version,
                  const std::string& first_server) {
  const auto on_status = [call, version, first_server, mark = call->upstream.view().mark()](
                             const Result<client::ReplicaStatus>& result) {
    if (!result.ok()) return call->fail(result.status());
    const client::ReplicaStatus& status = result.value();
    call->upstream.accept(call->upstream.view().on_status(mark, status));
    pb::StatusResponse reply = status_reply_of(status, version, call->upstream.view());
    if (!is_from_server(status, first_server)) {
      reply.add_errors(
          fmt::format("this gateway answers for replica {}, not for its first one at {}",
                      status.replica.value, printable(first_server, kReasonSizeMax)));
    }
    for (const client::PeerStatus& peer : status.peers) {
      if (!is_seen_down(peer)) continue;
      reply.add_errors(fmt::format("replica {} is down as seen by replica {}: {}", peer.id.value,
                                   status.replica.value, printable(peer.reason, kReasonSizeMax)));
    }
    call->answer(reply);
  };
  call->ask(Channel::kCalls, client::AskStatus(), on_status);
}

// rkv has no alarm that somebody must clear, so the list is always empty.
void serve_alarm(const UnaryCallPointer& call, const pb::AlarmRequest& request) {
  request.action() == pb::AlarmRequest::ACTIVATE ? call->fail(kNoAlarms) : answer_with_header(call);
}

void serve_defragment(const UnaryCallPointer& call) {
  purge_and_answer(call, {kv::Purge::Scope::kState, UINT64_MAX}, call->upstream.view().seen());
}

void serve_auth_status(const UnaryCallPointer& call, bool has_users) {
  pb::AuthStatusResponse reply;
  reply.set_enabled(has_users);
  call->answer(reply, call->upstream.view().seen());
}

void serve_version(Call& call, EtcdVersion version) {
  pb::VersionResponse reply;
  reply.set_etcdserver(version.text());
  reply.set_etcdcluster(version.cluster_text());
  call.answer(reply);
}

// A serializable check needs only one replica that answers.
void serve_health(const UnaryCallPointer& call, bool is_text) {
  const auto answer = [call, is_text](bool is_healthy) {
    if (!is_healthy) return call->fail(kNoLeader);
    pb::HealthResponse reply;
    reply.set_health("true");
    is_text ? call->transport().answer_text(kPlainTextType, "ok\n") : call->answer(reply);
  };
  if (call->transport().is_serializable) {
    return call->upstream.call(Channel::kCalls, client::AskStatus(),
                               [answer](const auto& status) { answer(status.ok()); },
                               {kHealthTimeout});
  }
  call->upstream.call(Channel::kCalls, client::TryHealth(),
                      [answer](const auto& read) { answer(read.ok()); }, {kHealthTimeout});
}

pb::HealthCheckResponse serving_of(const ClusterView& view) {
  pb::HealthCheckResponse reply;
  reply.set_status(view.serves() ? pb::HealthCheckResponse::SERVING
                                 : pb::HealthCheckResponse::NOT_SERVING);
  return reply;
}

std::shared_ptr<Stream> open_serving_watch(StreamParts parts) {
  return std::make_shared<ServingWatch>(std::move(parts));
}

}  // namespace rkv::etcd
