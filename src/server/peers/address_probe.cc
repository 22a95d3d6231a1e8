#include "server/peers/address_probe.h"

#include <kv.h>

#include <cstring>
#include <string_view>
#include <utility>

namespace rkv::peers {
namespace {

constexpr Duration kProbeTime = seconds(2);
constexpr rpc::Procedure<kv_status_args, kv_status_result> kStatus = {
    KV_PROG, KV_V1, STATUS, xdr_kv_status_args, xdr_kv_status_result};

bool_t encode_no_arguments(XDR* /*stream*/, char* /*none*/) { return TRUE; }

rpc::ChannelOptions with_tls(rpc::ChannelOptions options, const rpc::ChannelTls& tls) {
  options.tls = tls;
  return options;
}

}  // namespace

AddressProbe::AddressProbe(const Cluster& cluster, const ReplicaAddress& address,
                           net::EventLoop& loop, net::Resolver& resolver, Logger& logger,
                           const rpc::ChannelOptions& options,
                           const rpc::ChannelTls& client_port_tls,
                           std::function<void(bool answers)> done)
    : done_(std::move(done)),
      client_port_(loop, resolver, logger, address.host, address.client_port,
                   with_tls(options, client_port_tls)),
      peer_port_(loop, resolver, logger, address.host, address.peer_port, options) {
  const TimePoint deadline = loop.now() + kProbeTime;
  client_port_.call<kv_status_args, kv_status_result>(
      kStatus, {}, deadline,
      [this, &cluster, id = address.id](const rpc::CallOutcome& outcome, kv_status_result& result) {
        // Without a peer certificate, access rules may refuse it. The refusal names the replica.
        if (outcome.answered() && result.status == KV_DENIED) {
          return take(result.kv_status_result_u.failure.replica == id.value);
        }
        const kv_status_ok& ok = result.kv_status_result_u.ok;
        take(outcome.answered() && result.status == KV_OK && ok.replica == id.value &&
             std::memcmp(ok.cluster, cluster.id.bytes.data(), sizeof ok.cluster) == 0);
      });
  peer_port_.call_raw(KV_PEER_PROG, KV_PEER_V1, NULLPROC, nullptr,
                      rpc::untyped<char>(encode_no_arguments), nullptr, deadline,
                      [this](const rpc::CallOutcome& outcome, std::string_view /*results*/) {
                        take(outcome.answered());
                      });
}

void AddressProbe::take(bool is_right) {
  is_right_ &= is_right;
  if (--missing_ == 0) done_(is_right_);
}

}  // namespace rkv::peers
