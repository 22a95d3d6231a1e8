#include "etcd/cluster_calls.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "client/cluster_verdict.h"
#include "net/address.h"

namespace rkv::etcd {
namespace {

// Clients choose their calls by the version. Kubernetes asks for progress only from 3.5.13 on.
constexpr const char* kEtcdVersion = "3.5.16";
constexpr const char* kEtcdClusterVersion = "3.5.0";
constexpr Duration kHealthTimeout = seconds(3);

pb::MembersReply members_of(std::vector<ReplicaAddress> replicas, const Advertised& advertised) {
  std::ranges::sort(replicas, {}, &ReplicaAddress::id);
  pb::MembersReply reply;
  for (const ReplicaAddress& each : replicas) {
    pb::Node& node = *reply.add_members();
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

void answer_with_head_only(const WorkPointer& work) {
  pb::HeadOnly reply;
  work->answer(reply, work->backend.seen());
}

class ServingWatch final : public LongCall {
 public:
  using LongCall::LongCall;
  ~ServingWatch() override { backend().loop().cancel_timer(timer_); }
  ServingWatch(const ServingWatch&) = delete;
  ServingWatch& operator=(const ServingWatch&) = delete;

 private:
  void begin(const Message& /*request*/) override { look(); }
  void look() {
    const pb::ServingReply reply = serving_of(backend());
    if (call().has_room() && std::exchange(sent_, reply.status()) != reply.status()) {
      call().send(reply);
    }
    timer_ = backend().loop().add_timer(backend().loop().now() + seconds(1), [this] { look(); });
  }

  pb::ServingReply::Serving sent_ = pb::ServingReply::UNKNOWN;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace

void serve_members(const WorkPointer& work, const Advertised& advertised) {
  const auto answer = [work, advertised](const Result<client::ReplicaList>& list) {
    if (!list.ok()) return work->fail(list.status());
    pb::MembersReply reply = members_of(list.value().replicas, advertised);
    work->answer(reply, work->backend.seen());
  };
  work->backend.calls().call(client::AskReplicas(), answer, work->options());
}

void serve_status(const WorkPointer& work) {
  const auto answer = [work,
                       mark = work->backend.mark()](const Result<client::ReplicaStatus>& result) {
    if (!result.ok()) return work->fail(result.status());
    const client::ReplicaStatus& status = result.value();
    const client::PaxosStatus paxos = status.paxos.value_or(client::PaxosStatus());
    pb::StatusReply reply;
    reply.set_version(kEtcdVersion);
    const auto bytes = [&status](const char* name) {
      return static_cast<std::int64_t>(counter_of(status, name).value_or(0));
    };
    reply.set_dbsizeinuse(std::max<std::int64_t>(bytes("size_bytes"), 1));
    reply.set_dbsize(std::max(bytes("disk_state_bytes"), reply.dbsizeinuse()));
    reply.set_leader(status.leader.value);
    reply.set_raftindex(std::max(paxos.chosen, status.applied));
    reply.set_raftappliedindex(status.applied);
    if (status.leader == ReplicaId()) reply.add_errors(std::string(kNoLeader.text));
    if (!status.problem.empty()) reply.add_errors(printable(status.problem, kReasonSizeMax));
    work->backend.check(mark, status);
    work->backend.fill(*reply.mutable_header(), work->backend.seen());
    reply.set_raftterm(reply.header().raft_term());
    reply.mutable_header()->set_member_id(status.replica.value);
    work->answer(reply);
  };
  work->backend.calls().call(client::AskStatus(), answer, work->options());
}

// rkv has no alarm that somebody must clear, so the list is always empty.
void serve_alarm(const WorkPointer& work, const pb::AlarmCall& call) {
  call.action() == pb::AlarmCall::ACTIVATE ? work->fail(kNoAlarms) : answer_with_head_only(work);
}

// rkv frees its space by itself.
void serve_defragment(const WorkPointer& work) { answer_with_head_only(work); }

void serve_auth_status(const WorkPointer& work, bool has_users) {
  pb::AuthStatusReply reply;
  reply.set_enabled(has_users);
  work->answer(reply, work->backend.seen());
}

void serve_version(Call& call) {
  pb::VersionReply reply;
  reply.set_etcdserver(kEtcdVersion);
  reply.set_etcdcluster(kEtcdClusterVersion);
  call.answer(reply);
}

// A serializable check needs only one replica that answers.
void serve_health(const WorkPointer& work, bool is_text) {
  const auto answer = [work, is_text](bool is_healthy) {
    if (!is_healthy) return work->fail(kNoLeader);
    pb::HealthReply reply;
    reply.set_health("true");
    is_text ? work->call().answer_text(kPlainTextType, "ok\n") : work->answer(reply);
  };
  client::AsyncClient& client = work->backend.calls();
  if (work->call().is_serializable) {
    return client.call(client::AskStatus(), [answer](const auto& status) { answer(status.ok()); },
                       {kHealthTimeout});
  }
  client.call(client::TryHealth(),
              [answer](const auto& read) { answer(read.ok() && read.value().was_made); },
              {kHealthTimeout});
}

pb::ServingReply serving_of(const Backend& backend) {
  pb::ServingReply reply;
  reply.set_status(backend.is_ready() && backend.has_leader() ? pb::ServingReply::SERVING
                                                              : pb::ServingReply::NOT_SERVING);
  return reply;
}

std::shared_ptr<Stream> open_serving_watch(StreamParts parts) {
  return std::make_shared<ServingWatch>(std::move(parts));
}

}  // namespace rkv::etcd
