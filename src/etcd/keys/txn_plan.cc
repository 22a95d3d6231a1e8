#include "etcd/keys/txn_plan.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

using kv::Compare;

// For a transaction that needs only some step. The access rules allow a key that the call names.
std::string filler_key_of(const pb::TxnRequest& request) {
  const Steps& steps = request.success().empty() ? request.failure() : request.success();
  const std::string key = !request.compare().empty() ? request.compare(0).key()
                          : steps.empty()            ? ""
                                                     : steps[0].request_range().key();
  return key.empty() ? "rkv-etcd" : key.substr(0, kKeySizeMax);
}

// The keys that a step changes; nothing for a read.
std::optional<kv::Range> written_by(const pb::RequestOp& step) {
  if (step.has_request_put()) return kv::Range::of_key(step.request_put().key());
  if (!step.has_request_delete_range()) return std::nullopt;
  return span_of(step.request_delete_range().key(), step.request_delete_range().range_end());
}

bool writes_into(const pb::RequestOp& step, const kv::Range& range) {
  const std::optional<kv::Range> written = written_by(step);
  if (!written) return false;
  const std::string& first = std::max(written->first, range.first);
  return written->contains(first) && range.contains(first);
}

Error check_step(const pb::RequestOp& step) {
  if (step.has_request_range()) return check_range(step.request_range());
  if (step.has_request_delete_range()) {
    return step.request_delete_range().key().empty() ? kNoKey : Error();
  }
  if (!step.has_request_put()) return kNoSuchKey;
  const pb::PutRequest& put = step.request_put();
  if (put.key().empty()) return kNoKey;
  if (put.ignore_value() && !put.value().empty()) return kValueGiven;
  return put.ignore_lease() && put.lease() != 0 ? kLeaseGiven : Error();
}

// A write of a branch or of a call that is nested in it.
struct NestedWrite {
  kv::Range keys;
  bool is_put = false;
  const pb::RequestOp* step = nullptr;  // of that branch
  int index = 0;                        // of that step
};

void add_writes(const pb::RequestOp& step, const NestedWrite& place,
                std::vector<NestedWrite>& writes) {
  for (const Steps* steps : {&step.request_txn().success(), &step.request_txn().failure()}) {
    for (const pb::RequestOp& nested : *steps) add_writes(nested, place, writes);
  }
  std::optional<kv::Range> written = written_by(step);
  if (written)
    writes.push_back({std::move(*written), step.has_request_put(), place.step, place.index});
}

// A key that is put may have no write in another step. As in etcd, a nested call may delete what an
// earlier nested call has put.
bool has_duplicate(const Steps& steps) {
  if (steps.size() < 2) return false;
  std::vector<NestedWrite> writes;
  for (int i = 0; i < steps.size(); ++i) add_writes(steps[i], {{}, false, &steps[i], i}, writes);
  for (const NestedWrite& put : writes) {
    if (!put.is_put) continue;
    for (const NestedWrite& other : writes) {
      const bool is_allowed = !other.is_put && other.index > put.index &&
                              put.step->has_request_txn() && other.step->has_request_txn();
      if (other.index != put.index && !is_allowed && other.keys.contains(put.keys.first))
        return true;
    }
  }
  return false;
}

Error check_condition(const pb::Compare& condition) {
  if (condition.key().empty()) return kNoKey;
  if (!condition.range_end().empty()) return kRangeCompare;
  const bool is_known = pb::Compare::CompareResult_IsValid(condition.result()) &&
                        pb::Compare::CompareTarget_IsValid(condition.target());
  return is_known ? Error() : kBadCompare;
}

Compare::Relation relation_of(pb::Compare::CompareResult relation) {
  switch (relation) {
    case pb::Compare::GREATER:
      return Compare::Relation::kGreater;
    case pb::Compare::LESS:
      return Compare::Relation::kLess;
    case pb::Compare::NOT_EQUAL:
      return Compare::Relation::kNotEqual;
    default:
      return Compare::Relation::kEqual;
  }
}

// A key of the first release has no revision of its creation, so 0 is compared by existence.
std::pair<Compare::Target, std::int64_t> number_target_of(const pb::Compare& condition) {
  switch (condition.target()) {
    case pb::Compare::CREATE:
      if (condition.create_revision() == 0) return {Compare::Target::kExists, 0};
      return {Compare::Target::kCreated, condition.create_revision()};
    case pb::Compare::MOD:
      return {Compare::Target::kModified, condition.mod_revision()};
    case pb::Compare::LEASE:
      return {Compare::Target::kLease, condition.lease()};
    default:
      return {Compare::Target::kVersion, condition.version()};
  }
}

void add_compares(const pb::Compare& condition, std::vector<Compare>& compares) {
  const std::string& key = condition.key();
  const Compare::Relation relation = relation_of(condition.result());
  if (condition.target() == pb::Compare::VALUE) {
    // In etcd no compare of a value holds for a missing key.
    if (relation == Compare::Relation::kNotEqual) compares.push_back(Compare::exists(key));
    compares.push_back({key, Compare::Target::kValue, relation, 0, condition.value()});
    return;
  }
  const auto [target, operand] = number_target_of(condition);
  const bool is_ordered = relation == Compare::Relation::kLess ||  //
                          relation == Compare::Relation::kGreater;
  // rkv's numbers have no sign. As one of them, a negative operand equals no version or revision.
  if (operand >= 0 || !is_ordered) {
    compares.push_back({key, target, relation, static_cast<std::uint64_t>(operand), {}});
  } else if (relation == Compare::Relation::kLess) {
    compares.push_back({key, target, relation, 0, {}});
  }
}

kv::Step native_step_of(const pb::RequestOp& step) {
  if (step.has_request_range()) {
    const pb::RangeRequest& range = step.request_range();
    return {kv::Step::Kind::kGet, range.key(), {}, 0, needs_values(range)};
  }
  if (step.has_request_put()) {
    const pb::PutRequest& put = step.request_put();
    return {kv::Step::Kind::kPut, put.key(),
            put.value(),          0,
            put.prev_kv(),        static_cast<kv::LeaseId>(put.lease())};
  }
  const pb::DeleteRangeRequest& del = step.request_delete_range();
  if (!is_range_delete(step)) return kv::Step::del(del.key(), del.prev_kv());
  kv::Range range = span_of(del.key(), del.range_end());
  return kv::Step::del_range(std::move(range.first), std::move(range.end));
}

std::vector<kv::Step> native_steps_of(const Steps& steps) {
  std::vector<kv::Step> native;
  for (const pb::RequestOp& step : steps) {
    if (has_native_step(step)) native.push_back(native_step_of(step));
  }
  return native;
}

// `room`: the compares, and the steps of a branch, that the calls around this one leave for it.
// `steps` counts those of all calls.
Error check_shape(const pb::TxnRequest& request, int room, std::size_t& steps) {
  const int count =
      std::max({request.compare_size(), request.success_size(), request.failure_size()});
  steps += static_cast<std::size_t>(request.success_size() + request.failure_size());
  if (count > room || steps > kNestedStepsMax) return kTooManySteps;
  for (const pb::Compare& condition : request.compare()) {
    if (const Error error = check_condition(condition); !error.ok()) return error;
  }
  for (const Steps* branch : {&request.success(), &request.failure()}) {
    for (const pb::RequestOp& step : *branch) {
      const Error error = step.has_request_txn()
                              ? check_shape(step.request_txn(), room - count, steps)
                              : check_step(step);
      if (!error.ok()) return error;
    }
  }
  return {};
}

bool has_duplicate(const pb::TxnRequest& request) {
  const auto has_nested_duplicate = [](const pb::RequestOp& step) {
    return step.has_request_txn() && has_duplicate(step.request_txn());
  };
  return has_duplicate(request.success()) || has_duplicate(request.failure()) ||
         std::ranges::any_of(request.success(), has_nested_duplicate) ||
         std::ranges::any_of(request.failure(), has_nested_duplicate);
}

}  // namespace

Error check_txn(const pb::TxnRequest& request) {
  std::size_t steps = 0;
  const Error error = check_shape(request, int{kLargeBounds.steps}, steps);
  return error.ok() && has_duplicate(request) ? kDuplicateKey : error;
}

bool has_native_step(const pb::RequestOp& step) {
  const pb::RangeRequest& range = step.request_range();
  return range.range_end().empty() && range.revision() <= 0 &&
         range.key().size() <= kLargeBounds.key_size;
}

// A key that is too long for rkv is an empty range.
bool is_range_delete(const pb::RequestOp& step) {
  const pb::DeleteRangeRequest& del = step.request_delete_range();
  return !del.range_end().empty() || del.key().size() > kLargeBounds.key_size;
}

bool has_writes(const Steps& steps) {
  return !std::ranges::all_of(steps,
                              [](const pb::RequestOp& step) { return step.has_request_range(); });
}

bool is_serializable(const pb::TxnRequest& request) {
  const auto may_lag = [](const pb::RequestOp& step) {
    return step.request_range().serializable();
  };
  return request.success_size() + request.failure_size() > 0 &&
         std::ranges::all_of(request.success(), may_lag) &&
         std::ranges::all_of(request.failure(), may_lag);
}

kv::Transaction native_of(const pb::TxnRequest& request) {
  kv::Transaction native{
      {}, native_steps_of(request.success()), native_steps_of(request.failure())};
  for (const pb::Compare& condition : request.compare()) add_compares(condition, native.compares);
  if (native.then.empty() && native.otherwise.empty()) {
    native.then.push_back({kv::Step::Kind::kGet, filler_key_of(request), {}});
  }
  return native;
}

void fill_step(const pb::RequestOp& step, kv::StepResult result, pb::ResponseOp& reply) {
  if (step.has_request_range()) {
    pb::RangeResponse& range = *reply.mutable_response_range();
    if (!result.entry) return;
    fill_key_value(*range.add_kvs(), step.request_range().key(), std::move(*result.entry));
    range.set_count(1);
    finish_range(step.request_range(), range);
  } else if (step.has_request_put()) {
    pb::PutResponse& put = *reply.mutable_response_put();
    if (!result.entry) return;
    fill_key_value(*put.mutable_prev_kv(), step.request_put().key(), std::move(*result.entry));
  } else {
    pb::DeleteRangeResponse& del = *reply.mutable_response_delete_range();
    del.set_deleted(result.version != 0 ? 1 : static_cast<std::int64_t>(result.removed));
    if (!result.entry) return;
    fill_key_value(*del.add_prev_kvs(), step.request_delete_range().key(),
                   std::move(*result.entry));
  }
}

std::optional<LateRead> late_read_of(const Steps& steps, int index, std::int64_t revision) {
  const pb::RequestOp& step = steps[index];
  const pb::DeleteRangeRequest& del = step.request_delete_range();
  if (has_native_step(step) && !(is_range_delete(step) && del.prev_kv())) return std::nullopt;
  LateRead read{step.request_range()};
  if (read.request.revision() > 0) return read;
  if (!step.has_request_range()) {
    read.request.set_key(del.key());
    read.request.set_range_end(del.range_end());
  }
  const kv::Range range = span_of(read.request.key(), read.request.range_end());
  const auto changes_it = [&range](const pb::RequestOp& each) { return writes_into(each, range); };
  const bool changes_later = std::any_of(steps.begin() + index, steps.end(), changes_it);
  read.lacks_earlier_steps =
      changes_later && std::any_of(steps.begin(), steps.begin() + index, changes_it);
  if (read.lacks_earlier_steps) {
    pb::RangeRequest whole;
    whole.set_key(read.request.key());
    whole.set_range_end(read.request.range_end());
    read.request = std::move(whole);
  }
  read.request.set_revision(changes_later ? revision - 1 : revision);
  return read;
}

void redo_steps(const Steps& steps, int index, std::int64_t revision, const pb::RangeRequest& range,
                pb::RangeResponse& reply) {
  std::map<std::string, pb::KeyValue> pairs;
  for (pb::KeyValue& pair : *reply.mutable_kvs()) pairs[pair.key()].Swap(&pair);
  const kv::Range span = span_of(range.key(), range.range_end());
  for (int i = 0; i < index; ++i) {
    const std::optional<kv::Range> written = written_by(steps[i]);
    if (!written || !writes_into(steps[i], span)) continue;
    if (!steps[i].has_request_put()) {
      pairs.erase(pairs.lower_bound(written->first),
                  written->end.empty() ? pairs.end() : pairs.lower_bound(written->end));
      continue;
    }
    const pb::PutRequest& put = steps[i].request_put();
    pb::KeyValue& pair = pairs[put.key()];
    if (pair.version() == 0) pair.set_create_revision(revision);
    pair.set_key(put.key());
    pair.set_value(put.value());
    pair.set_lease(put.lease());
    pair.set_version(pair.version() + 1);
    pair.set_mod_revision(revision);
  }
  reply.clear_kvs();
  for (auto& [key, pair] : pairs) reply.add_kvs()->Swap(&pair);
  reply.set_count(reply.kvs_size());
}

}  // namespace rkv::etcd
