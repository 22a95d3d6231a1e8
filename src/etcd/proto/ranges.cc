#include "etcd/proto/ranges.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/limits.h"

namespace rkv::etcd {
namespace {

kv::Range span_between(std::string first, std::string end) {
  return kv::Range{std::move(first), std::move(end)}.shortened(kLargeBounds.key_size);
}

bool has_filters(const pb::RangeRequest& request) {
  return request.min_mod_revision() != 0 || request.max_mod_revision() != 0 ||
         request.min_create_revision() != 0 || request.max_create_revision() != 0;
}

bool is_between(std::int64_t min, std::int64_t number, std::int64_t max) {
  return number >= min && (max == 0 || number <= max);
}

bool is_before(pb::RangeRequest::SortTarget target, const pb::KeyValue& one,
               const pb::KeyValue& other) {
  switch (target) {
    case pb::RangeRequest::VERSION:
      return one.version() < other.version();
    case pb::RangeRequest::CREATE:
      return one.create_revision() < other.create_revision();
    case pb::RangeRequest::MOD:
      return one.mod_revision() < other.mod_revision();
    case pb::RangeRequest::VALUE:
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

void fill_key_value(pb::KeyValue& pair, std::string key, kv::Entry entry) {
  pair.set_key(std::move(key));
  pair.set_value(std::move(entry.value));
  pair.set_version(static_cast<std::int64_t>(entry.version));
  pair.set_create_revision(static_cast<std::int64_t>(entry.created));
  pair.set_mod_revision(static_cast<std::int64_t>(entry.modified));
  pair.set_lease(static_cast<std::int64_t>(entry.lease));
}

Error check_range(const pb::RangeRequest& request) {
  if (request.key().empty()) return kNoKey;
  const bool is_known = pb::RangeRequest::SortOrder_IsValid(request.sort_order()) &&
                        pb::RangeRequest::SortTarget_IsValid(request.sort_target());
  return is_known ? Error() : kBadSort;
}

Error check_streamed_range(const pb::RangeRequest& request) {
  if (const Error error = check_range(request); !error.ok()) return error;
  if (request.sort_target() != pb::RangeRequest::KEY ||
      request.sort_order() == pb::RangeRequest::DESCEND) {
    return kStreamWithSort;
  }
  return has_filters(request) ? kStreamWithFilter : Error();
}

bool is_in_key_order(const pb::RangeRequest& request) {
  return request.sort_target() == pb::RangeRequest::KEY && !has_filters(request);
}

bool needs_values(const pb::RangeRequest& request) {
  return !request.count_only() &&
         (!request.keys_only() || request.sort_target() == pb::RangeRequest::VALUE);
}

void choose_pairs(const pb::RangeRequest& request, pb::RangeResponse& reply) {
  auto& pairs = *reply.mutable_kvs();
  const auto kept_end = std::stable_partition(
      pairs.pointer_begin(), pairs.pointer_end(), [&request](const pb::KeyValue* it) {
        return is_between(request.min_mod_revision(), it->mod_revision(),
                          request.max_mod_revision()) &&
               is_between(request.min_create_revision(), it->create_revision(),
                          request.max_create_revision());
      });
  const auto comes_first = [&request](const pb::KeyValue* one, const pb::KeyValue* other) {
    if (request.sort_order() == pb::RangeRequest::DESCEND) std::swap(one, other);
    return is_before(request.sort_target(), *one, *other);
  };
  if (!std::is_sorted(pairs.pointer_begin(), kept_end, comes_first)) {
    std::stable_sort(pairs.pointer_begin(), kept_end, comes_first);
  }
  auto kept = static_cast<int>(kept_end - pairs.pointer_begin());
  if (request.limit() > 0 && kept > request.limit()) {
    kept = static_cast<int>(request.limit());
    reply.set_more(true);
  }
  pairs.DeleteSubrange(kept, pairs.size() - kept);
}

void finish_range(const pb::RangeRequest& request, pb::RangeResponse& reply) {
  if (request.count_only()) return reply.clear_kvs();
  if (!reply.kvs().empty()) choose_pairs(request, reply);
  if (!request.keys_only()) return;
  for (pb::KeyValue& pair : *reply.mutable_kvs()) pair.clear_value();
}

}  // namespace rkv::etcd
