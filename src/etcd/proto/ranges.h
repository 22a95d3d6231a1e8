#pragma once

#include <etcd.pb.h>

#include <string>
#include <string_view>

#include "etcd/proto/errors.h"
#include "model/kv/entry.h"
#include "model/kv/range.h"

namespace rkv::etcd {

// etcd's ranges and entries in rkv's terms. All of this is pure.

// The keys that etcd means by a key and a range_end. Its bounds are no longer than rkv allows, so
// it is Range::is_one_key() only for a shorter key.
kv::Range span_of(std::string_view key, std::string_view range_end);
// The part of a range that follows one of its keys.
kv::Range span_behind(const kv::Range& range, std::string_view key, bool reverse);

void fill_key_value(pb::KeyValue& pair, std::string key, kv::Entry entry);

Error check_range(const pb::RangeRequest& request);
Error check_streamed_range(const pb::RangeRequest& request);
// Whether the first keys in their order, or in the reverse one, are the answer.
bool is_in_key_order(const pb::RangeRequest& request);
bool needs_values(const pb::RangeRequest& request);
// Filters and sorts the entries of a reply, and cuts them to the limit. Ties keep their order. It
// may be repeated after more entries were added.
void choose_pairs(const pb::RangeRequest& request, pb::RangeResponse& reply);
// The same, and then removes what was not asked for.
void finish_range(const pb::RangeRequest& request, pb::RangeResponse& reply);

}  // namespace rkv::etcd
