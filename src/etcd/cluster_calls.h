#pragma once

#include <etcd.pb.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "etcd/long_call.h"
#include "etcd/work.h"

namespace rkv::etcd {

// Where MemberList says that gateways are.
struct Advertised {
  std::vector<std::string> urls;  // in the order of the members. Empty: their hosts, with `port`
  std::uint16_t port = 0;
  std::string scheme = "http://";  // of the URLs that are not given
};

// The calls about the cluster. Each ends its work.
void serve_members(const WorkPointer& work, const Advertised& advertised);
void serve_status(const WorkPointer& work);
void serve_alarm(const WorkPointer& work, const pb::AlarmCall& call);
void serve_defragment(const WorkPointer& work);
void serve_auth_status(const WorkPointer& work, bool has_users);
void serve_version(Call& call);
// GET /health, or /readyz, whose answer is text.
void serve_health(const WorkPointer& work, bool is_text);

// gRPC's health service. The gateway serves while the cluster has a leader.
pb::ServingReply serving_of(const Backend& backend);
std::shared_ptr<Stream> open_serving_watch(StreamParts parts);

}  // namespace rkv::etcd
