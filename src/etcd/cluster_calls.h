#pragma once

#include <etcd.pb.h>

#include <cstdint>
#include <string>
#include <vector>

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
void serve_version(Call& call);
void serve_health(const WorkPointer& work);

}  // namespace rkv::etcd
