#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "etcd/proto/encoded_fields.h"
#include "model/kv/event.h"

namespace rkv::etcd {

// Puts events into etcd's order, and encodes them once for all watches. Pure.
//
// rkv sends the events of a revision in the order of their keys. etcd has them in the order of the
// steps of their Txn, and of the keys within one step.

// Consecutive events, as fields of a WatchResponse.
struct EventPart {
  struct Rank {
    Position revision = 0;
    std::uint8_t step = 0;
    auto operator<=>(const Rank&) const = default;
  };
  Rank first;  // of its first event
  std::shared_ptr<EncodedFields> fields;
};
using EventParts = std::vector<EventPart>;

// The revisions of which a page has only some events; 0: none.
struct SplitRevisions {
  Position first = 0;  // an earlier page has begun it
  Position last = 0;   // a later page goes on with it
};

// Encodes the events of one page. Each part has one event, or at most `part_bytes_max`, so that it
// can be a fragment. Each step of a split revision gets parts of its own.
EventParts encode_events(std::vector<kv::Event> events, const SplitRevisions& split,
                         std::size_t part_bytes_max);

// Merges the parts of consecutive pages, which must hold whole revisions together.
ReplyParts merge_parts(EventParts parts);

}  // namespace rkv::etcd
