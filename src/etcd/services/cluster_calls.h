#pragma once

#include <etcd.pb.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "etcd/services/server_stream.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// Where MemberList says that gateways are.
struct Advertised {
  std::vector<std::string> urls;  // in the order of the members. Empty: their hosts, with `port`
  std::uint16_t port = 0;
  std::string scheme = "http://";  // of the URLs that are not given
};

// The calls about the cluster. Each ends its call.
void serve_members(const UnaryCallPointer& call, const Advertised& advertised);
// Its errors name the members that are down, and say if another server than `first_server` answers.
void serve_status(const UnaryCallPointer& call, EtcdVersion version,
                  const std::string& first_server);
void serve_alarm(const UnaryCallPointer& call, const pb::AlarmRequest& request);
void serve_defragment(const UnaryCallPointer& call);
void serve_auth_status(const UnaryCallPointer& call, bool has_users);
void serve_version(Call& call, EtcdVersion version);
// GET /health, or /readyz, whose answer is text.
void serve_health(const UnaryCallPointer& call, bool is_text);

// gRPC's health service. The gateway serves while the cluster has a leader.
pb::HealthCheckResponse serving_of(const ClusterView& view);
std::shared_ptr<Stream> open_serving_watch(StreamParts parts);

}  // namespace rkv::etcd
