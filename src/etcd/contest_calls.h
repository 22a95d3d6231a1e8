#pragma once

#include <etcd.pb.h>

#include <memory>

#include "etcd/long_call.h"
#include "etcd/work.h"

namespace rkv::etcd {

// etcd's services Lock and Election. Each contender puts the key NAME/LEASE on its lease, and the
// key that was created first wins. etcdctl and `rkv lock` do the same by themselves, so all of them
// exclude each other.

// Lock and Campaign. A contender that leaves before it has won takes its key back.
std::shared_ptr<Stream> open_contender(StreamParts parts);
std::shared_ptr<Stream> open_observer(StreamParts parts);

// Each ends its work.
void serve_unlock(const WorkPointer& work, const pb::UnlockCall& call);
void serve_proclaim(const WorkPointer& work, const pb::LeaderCall& call);
void serve_resign(const WorkPointer& work, const pb::LeaderCall& call);
void serve_leader(const WorkPointer& work, const pb::ContendCall& call);

}  // namespace rkv::etcd
