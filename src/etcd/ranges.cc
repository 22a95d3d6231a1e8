#include "etcd/ranges.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/limits.h"

namespace rkv::etcd {
namespace {

kv::Range span_between(std::string first, std::string end) {
  return kv::Range{std::move(first), std::move(end)}.shortened(kLargeBounds.key_size);
}

bool has_filters(const pb::RangeCall& call) {
  return call.min_mod_revision() != 0 || call.max_mod_revision() != 0 ||
         call.min_create_revision() != 0 || call.max_create_revision() != 0;
}

bool is_between(std::int64_t min, std::int64_t number, std::int64_t max) {
  return number >= min && (max == 0 || number <= max);
}

bool is_before(pb::RangeCall::By target, const pb::Pair& one, const pb::Pair& other) {
  switch (target) {
    case pb::RangeCall::VERSION:
      return one.version() < other.version();
    case pb::RangeCall::CREATE:
      return one.create_revision() < other.create_revision();
    case pb::RangeCall::MOD:
      return one.mod_revision() < other.mod_revision();
    case pb::RangeCall::VALUE:
      return one.value() < other.value();
    default:
      return one.key() < other.key();
  }
}

}  // namespace

kv::Range span_of(std::string_view key, std::string_view range_end) {
  // Further bytes change no bound, and a Txn would copy them for each pair of its steps.
  key = key.substr(0, kLargeBounds.key_size + 1);
  range_end = range_end.substr(0, kLargeBounds.key_size + 1);
  if (range_end.empty()) return span_between(std::string(key), std::string(key) + '\0');
  const bool is_open = range_end == std::string_view("\0", 1);
  return span_between(std::string(key), std::string(is_open ? "" : range_end));
}

kv::Range span_behind(const kv::Range& range, std::string_view key, bool reverse) {
  return reverse ? span_between(range.first, std::string(key))
                 : span_between(std::string(key) + '\0', range.end);
}

void fill_pair(pb::Pair& pair, std::string key, kv::Entry entry) {
  pair.set_key(std::move(key));
  pair.set_value(std::move(entry.value));
  pair.set_version(static_cast<std::int64_t>(entry.version));
  pair.set_create_revision(static_cast<std::int64_t>(entry.created));
  pair.set_mod_revision(static_cast<std::int64_t>(entry.modified));
  pair.set_lease(static_cast<std::int64_t>(entry.lease));
}

Error check_range(const pb::RangeCall& call) {
  if (call.key().empty()) return kNoKey;
  const bool is_known = pb::RangeCall::Order_IsValid(call.sort_order()) &&
                        pb::RangeCall::By_IsValid(call.sort_target());
  return is_known ? Error() : kBadSort;
}

bool is_in_key_order(const pb::RangeCall& call) {
  return call.sort_target() == pb::RangeCall::KEY && !has_filters(call);
}

bool needs_values(const pb::RangeCall& call) {
  return !call.count_only() && (!call.keys_only() || call.sort_target() == pb::RangeCall::VALUE);
}

void choose_pairs(const pb::RangeCall& call, pb::RangeReply& reply) {
  auto& pairs = *reply.mutable_kvs();
  const auto kept_end = std::stable_partition(
      pairs.pointer_begin(), pairs.pointer_end(), [&call](const pb::Pair* it) {
        return is_between(call.min_mod_revision(), it->mod_revision(), call.max_mod_revision()) &&
               is_between(call.min_create_revision(), it->create_revision(),
                          call.max_create_revision());
      });
  const auto comes_first = [&call](const pb::Pair* one, const pb::Pair* other) {
    if (call.sort_order() == pb::RangeCall::DESCEND) std::swap(one, other);
    return is_before(call.sort_target(), *one, *other);
  };
  if (!std::is_sorted(pairs.pointer_begin(), kept_end, comes_first)) {
    std::stable_sort(pairs.pointer_begin(), kept_end, comes_first);
  }
  auto kept = static_cast<int>(kept_end - pairs.pointer_begin());
  if (call.limit() > 0 && kept > call.limit()) {
    kept = static_cast<int>(call.limit());
    reply.set_more(true);
  }
  pairs.DeleteSubrange(kept, pairs.size() - kept);
}

void finish_range(const pb::RangeCall& call, pb::RangeReply& reply) {
  if (call.count_only()) return reply.clear_kvs();
  if (!reply.kvs().empty()) choose_pairs(call, reply);
  if (!call.keys_only()) return;
  for (pb::Pair& pair : *reply.mutable_kvs()) pair.clear_value();
}

}  // namespace rkv::etcd
