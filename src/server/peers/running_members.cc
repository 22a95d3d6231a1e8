#include "server/peers/running_members.h"

#include <kv.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <span>

#include "base/bytes.h"
#include "base/log.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"

namespace rkv::peers {
namespace {

constexpr rpc::Procedure<kv_lineage_args, kv_lineage_result> kAskLineage = {
    KV_PROG, KV_V1, LINEAGE, xdr_kv_lineage_args, xdr_kv_lineage_result};
// It covers the second attempt of TCP to connect, which comes after a second.
constexpr Duration kMemberCheckTime = seconds(3);

ClusterId cluster_from_wire(const char* bytes) {
  ClusterId id;
  std::memcpy(id.bytes.data(), bytes, id.bytes.size());
  return id;
}

bool is_related(const Lineage& own, const kv_lineage& other) {
  const ClusterId id = cluster_from_wire(other.cluster);
  const auto is_own = [&own](const kv_former_id& it) {
    return cluster_from_wire(it.cluster) == own.cluster;
  };
  return id == own.cluster || own.former.contains(id) ||
         std::ranges::any_of(std::span(other.former.former_val, other.former.former_len), is_own);
}

// Sets `may_serve` and `text`. A replica answers LINEAGE at any time, so only a host without a
// replica answers KV_UNAVAILABLE.
void judge_answer(const Lineage& own, const kv_lineage_result& result, MemberFinding& finding) {
  const kv_lineage_ok& ok = result.kv_lineage_result_u.ok;
  finding.may_serve = false;
  if (result.status == KV_UNAVAILABLE) {
    finding.text = "it has no replica";
  } else if (result.status != KV_OK) {
    finding.may_serve = true;
    finding.text = "it refuses the question: " +
                   printable(result.kv_lineage_result_u.failure.reason, KV_REASON_MAX);
  } else if (!is_related(own, ok.lineage)) {
    finding.text = "it belongs to another cluster";
  } else if (ok.extension.revision == 1 &&
             ok.extension.kv_lineage_ok_extension_u.is_shut_out != FALSE) {
    finding.text = "it never serves again";
  } else {
    finding.may_serve = true;
    finding.text = "it runs as a replica of this cluster";
  }
}

void ask_members(const Lineage& own, const std::vector<MemberFinding*>& findings,
                 const rpc::ChannelTls& tls) {
  net::EventLoop loop;
  net::Resolver resolver(loop);
  NullLogger no_log;
  rpc::ChannelOptions options;
  options.tls = tls;
  std::size_t unanswered = findings.size();
  std::vector<std::unique_ptr<rpc::Channel>> channels;
  const TimePoint deadline = net::EventLoop::read_clock() + kMemberCheckTime;
  for (MemberFinding* const finding : findings) {
    const auto take = [&, finding](const rpc::CallOutcome& outcome, kv_lineage_result& result) {
      --unanswered;
      if (outcome.answered()) return judge_answer(own, result, *finding);
      finding->may_serve |= outcome.kind != rpc::CallOutcome::Kind::kNotSent;
      const clnt_stat error = outcome.error.re_status;
      finding->text = error == RPC_CANTDECODEARGS || error == RPC_PROCUNAVAIL
                          ? "it runs an older release, which cannot tell more"
                          : outcome.reason;
    };
    const ReplicaAddress& at = finding->member;
    channels.push_back(
        std::make_unique<rpc::Channel>(loop, resolver, no_log, at.host, at.client_port, options));
    channels.back()->call<kv_lineage_args, kv_lineage_result>(kAskLineage, {{1, {}}}, deadline,
                                                              take);
  }
  loop.run_until([&unanswered] { return unanswered == 0; }, kNever);
}

}  // namespace

// The plain call comes first, because a failed handshake does not tell whether the port is open.
std::vector<MemberFinding> find_running_members(const Lineage& own,
                                                const std::vector<ReplicaAddress>& members,
                                                const rpc::ChannelTls& tls) {
  std::vector<MemberFinding> findings;
  findings.reserve(members.size());
  std::vector<MemberFinding*> open;
  open.reserve(members.size());
  for (const ReplicaAddress& each : members) open.push_back(&findings.emplace_back(each));
  ask_members(own, open, {});
  std::erase_if(open, [](const MemberFinding* it) { return !it->may_serve; });
  if (tls.mode != net::TlsMode::kOff) ask_members(own, open, tls);
  return findings;
}

}  // namespace rkv::peers
