#include "sim/gateways/etcd_model.h"

#include <algorithm>
#include <array>
#include <compare>
#include <utility>

namespace rkv::sim::gateways {
namespace {

bool compare_holds(const pb::Compare& compare, const Keys& keys) {
  const auto found = keys.find(compare.key());
  if (found == keys.end() && compare.target() == pb::Compare::VALUE) return false;
  const pb::KeyValue it = found == keys.end() ? pb::KeyValue() : key_value_of({}, found->second);
  const std::array by_target = {it.version() <=> compare.version(),
                                it.create_revision() <=> compare.create_revision(),
                                it.mod_revision() <=> compare.mod_revision(),
                                it.value() <=> compare.value(), it.lease() <=> compare.lease()};
  const std::strong_ordering order = by_target.at(compare.target());
  const std::array by_result = {std::is_eq(order), std::is_gt(order), std::is_lt(order),
                                std::is_neq(order)};
  return by_result.at(compare.result());
}

void read_keys(const Keys& keys, const pb::RangeRequest& request, pb::RangeResponse& response) {
  std::vector<pb::KeyValue> found;
  for (const auto& [key, entry] : keys) {
    if (!is_in_range(key, request.key(), request.range_end())) continue;
    response.set_count(response.count() + 1);
    if (request.count_only() || std::cmp_less(entry.modified, request.min_mod_revision())) continue;
    found.push_back(key_value_of(key, entry));
  }
  std::ranges::stable_sort(found, [&request](const pb::KeyValue& a, const pb::KeyValue& b) {
    const std::array by_target = {a.key() <=> b.key(), a.version() <=> b.version(),
                                  a.create_revision() <=> b.create_revision(),
                                  a.mod_revision() <=> b.mod_revision(), a.value() <=> b.value()};
    const std::strong_ordering order = by_target.at(request.sort_target());
    return request.sort_order() == pb::RangeRequest::DESCEND ? std::is_gt(order)
                                                             : std::is_lt(order);
  });
  for (pb::KeyValue& each : found) {
    if (request.limit() > 0 && response.kvs_size() == request.limit())
      return response.set_more(true);
    if (request.keys_only()) each.clear_value();
    response.add_kvs()->Swap(&each);
  }
}

// One call. All its compares see the state before it.
struct ModelRun {
  const Revisions& revisions;
  const ModelCall& call;
  const Revision& before = revisions.at(call.before);
  ModelResult result{{}, {}, *before.keys};

  void run(const pb::TxnRequest& request, pb::TxnResponse& response) {
    *response.mutable_header() = call.header;
    const auto holds = [this](const pb::Compare& it) { return compare_holds(it, *before.keys); };
    response.set_succeeded(std::ranges::all_of(request.compare(), holds));
    for (const pb::RequestOp& op : response.succeeded() ? request.success() : request.failure()) {
      pb::ResponseOp& done = *response.add_responses();
      if (op.has_request_txn()) run(op.request_txn(), *done.mutable_response_txn());
      if (op.has_request_range()) run(op.request_range(), *done.mutable_response_range());
      if (op.has_request_put()) run(op.request_put(), *done.mutable_response_put());
      if (op.has_request_delete_range()) {
        run(op.request_delete_range(), *done.mutable_response_delete_range());
      }
    }
  }

  void run(const pb::RangeRequest& request, pb::RangeResponse& response) {
    *response.mutable_header() = call.header;
    if (request.revision() <= 0) return read_keys(result.keys, request, response);
    if (request.revision() > call.before) return result.errors.push_back(etcd::kFutureRevision);
    if (request.revision() < call.compacted) return result.errors.push_back(etcd::kCompacted);
    read_keys(*revisions.at(request.revision()).keys, request, response);
  }

  void run(const pb::PutRequest& request, pb::PutResponse& response) {
    *response.mutable_header() = call.header;
    result.writes = true;
    result.changed.push_back(request.key());
    kv::Entry& entry = result.keys[request.key()];
    const bool is_new = entry.version == 0;
    if (is_new && (request.ignore_value() || request.ignore_lease())) {
      result.errors.push_back(etcd::kNoSuchKey);
    }
    if (request.lease() != 0 && !before.lease_ttls_s.contains(request.lease())) {
      result.errors.push_back(etcd::kNoSuchLease);
    }
    if (!is_new && request.prev_kv())
      *response.mutable_prev_kv() = key_value_of(request.key(), entry);
    ++entry.version;
    entry.modified = call.before + 1;
    if (is_new) entry.created = entry.modified;
    if (!request.ignore_value()) entry.value = request.value();
    if (!request.ignore_lease()) entry.lease = request.lease();
  }

  void run(const pb::DeleteRangeRequest& request, pb::DeleteRangeResponse& response) {
    *response.mutable_header() = call.header;
    result.writes = true;
    std::erase_if(result.keys, [&](const auto& each) {
      if (!is_in_range(each.first, request.key(), request.range_end())) return false;
      result.changed.push_back(each.first);
      response.set_deleted(response.deleted() + 1);
      if (request.prev_kv()) *response.add_prev_kvs() = key_value_of(each.first, each.second);
      return true;
    });
  }
};

}  // namespace

ModelResult run_model(const Revisions& revisions, const ModelCall& call) {
  ModelRun model{revisions, call};
  model.run(call.request, model.result.response);
  return std::move(model.result);
}

bool is_in_range(const std::string& key, const std::string& first, const std::string& range_end) {
  return range_end.empty() ? key == first : first <= key && key < range_end;
}

pb::KeyValue key_value_of(const std::string& key, const kv::Entry& entry) {
  pb::KeyValue result;
  result.set_key(key);
  result.set_create_revision(static_cast<std::int64_t>(entry.created));
  result.set_mod_revision(static_cast<std::int64_t>(entry.modified));
  result.set_version(static_cast<std::int64_t>(entry.version));
  result.set_value(entry.value);
  result.set_lease(static_cast<std::int64_t>(entry.lease));
  return result;
}

pb::KeyValue holder_of(const Keys& keys, const std::string& name) {
  pb::KeyValue holder;
  for (const auto& [key, entry] : keys) {
    const bool is_older =
        holder.key().empty() || std::cmp_less(entry.created, holder.create_revision());
    if (is_older && key.starts_with(name + '/')) holder = key_value_of(key, entry);
  }
  return holder;
}

}  // namespace rkv::sim::gateways
