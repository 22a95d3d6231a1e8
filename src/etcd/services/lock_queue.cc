#include "etcd/services/lock_queue.h"

#include "etcd/auth/required_rights.h"
#include "model/kv/range.h"

namespace rkv::etcd {

pb::RangeRequest queue_of(const std::string& name, pb::RangeRequest::SortOrder order, int limit) {
  const kv::Range all = kv::Range::of_prefix(lock_prefix_of(name));
  pb::RangeRequest request;
  request.set_key(all.first);
  request.set_range_end(all.end);
  request.set_sort_target(pb::RangeRequest::CREATE);
  request.set_sort_order(order);
  request.set_limit(limit);
  return request;
}

void require_created(pb::TxnRequest& txn, const std::string& key, std::int64_t revision) {
  pb::Compare& compare = *txn.add_compare();
  compare.set_key(key);
  compare.set_target(pb::Compare::CREATE);
  compare.set_create_revision(revision);
}

void require_modified(pb::TxnRequest& txn, const std::string& key, std::int64_t revision) {
  pb::Compare& compare = *txn.add_compare();
  compare.set_key(key);
  compare.set_target(pb::Compare::MOD);
  compare.set_mod_revision(revision);
}

void then_put(pb::TxnRequest& txn, const pb::LeaderKey& leader, const std::string& value) {
  pb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(leader.key());
  put.set_value(value);
  put.set_lease(leader.lease());
}

void then_delete(pb::TxnRequest& txn, const std::string& key) {
  txn.add_success()->mutable_request_delete_range()->set_key(key);
}

void else_read(pb::TxnRequest& txn, const std::string& key) {
  pb::RangeRequest& range = *txn.add_failure()->mutable_request_range();
  range.set_key(key);
  range.set_keys_only(true);
}

const pb::KeyValue& found_in(const pb::TxnResponse& response) {
  const pb::RangeResponse& range = response.responses(0).response_range();
  return range.kvs().empty() ? pb::KeyValue::default_instance() : range.kvs(0);
}

}  // namespace rkv::etcd
