#pragma once

#include <etcd.pb.h>

#include <cstdint>
#include <string>

namespace rkv::etcd {

// The requests with which locks and elections read and change their keys. All of this is pure.

// The first keys of a lock, by the revisions of their creation.
pb::RangeRequest queue_of(const std::string& name, pb::RangeRequest::SortOrder order, int limit);

// Compares that hold if the key was created at this revision, or was last put at it. A key that
// does not exist has the revision 0.
void require_created(pb::TxnRequest& txn, const std::string& key, std::int64_t revision);
void require_modified(pb::TxnRequest& txn, const std::string& key, std::int64_t revision);

void then_put(pb::TxnRequest& txn, const pb::LeaderKey& leader, const std::string& value);
void then_delete(pb::TxnRequest& txn, const std::string& key);
// Reads the key without its value.
void else_read(pb::TxnRequest& txn, const std::string& key);
// What else_read() has found, if the compares have failed. All its fields are 0 for a missing key.
const pb::KeyValue& found_in(const pb::TxnResponse& response);

}  // namespace rkv::etcd
