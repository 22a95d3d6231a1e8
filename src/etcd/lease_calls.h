#pragma once

#include <etcd.pb.h>

#include <memory>

#include "etcd/long_call.h"
#include "etcd/pass.h"
#include "etcd/work.h"

namespace rkv::etcd {

// The calls of etcd's service Lease. Each ends its work. A negative id is rkv's with the same bits.
void serve_grant(const WorkPointer& work, const pb::GrantCall& call);
void serve_revoke(const WorkPointer& work, const pb::LeaseName& call);
void serve_time_left(const WorkPointer& work, const pb::TimeLeftCall& call, const Pass& pass);
void serve_leases(const WorkPointer& work);
std::shared_ptr<Stream> open_keep_alive(StreamParts parts);

}  // namespace rkv::etcd
