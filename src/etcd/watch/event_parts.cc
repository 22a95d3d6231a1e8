#include "etcd/watch/event_parts.h"

#include <algorithm>
#include <utility>

#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

EventPart::Rank rank_of(const kv::Event& event) { return {event.position, event.step}; }

void fill_event(pb::Event& change, kv::Event& event) {
  if (event.previous)
    fill_key_value(*change.mutable_prev_kv(), event.key, std::move(*event.previous));
  if (!event.entry) change.set_type(pb::Event::DELETE);
  fill_key_value(*change.mutable_kv(), std::move(event.key),
                 event.entry ? std::move(*event.entry) : kv::Entry{{}, 0, 0, event.position});
}

}  // namespace

EventParts encode_events(std::vector<kv::Event> events, const SplitRevisions& split,
                         std::size_t part_bytes_max) {
  constexpr std::size_t kFieldHeadSizeMax = 5;  // the number and the size of a field
  if (!std::ranges::is_sorted(events, {}, rank_of)) std::ranges::stable_sort(events, {}, rank_of);
  EventParts parts;
  pb::WatchResponse part;
  EventPart::Rank first;
  std::size_t bytes = 0;
  for (kv::Event& event : events) {
    const EventPart::Rank rank = rank_of(event);
    pb::Event change;
    fill_event(change, event);
    const std::size_t size = kFieldHeadSizeMax + change.ByteSizeLong();
    const bool other_pages_may_come_between =
        rank != first && (first.revision == split.first || rank.revision == split.last);
    if (bytes != 0 && (bytes + size > part_bytes_max || other_pages_may_come_between)) {
      parts.push_back({first, std::make_shared<EncodedFields>(part)});
      part.Clear();
      bytes = 0;
    }
    if (bytes == 0) first = rank;
    part.add_events()->Swap(&change);
    bytes += size;
  }
  if (bytes != 0) parts.push_back({first, std::make_shared<EncodedFields>(part)});
  return parts;
}

ReplyParts merge_parts(EventParts parts) {
  if (parts.size() > 1) std::ranges::stable_sort(parts, {}, &EventPart::first);
  ReplyParts merged;
  merged.reserve(parts.size());
  for (EventPart& part : parts) merged.push_back(std::move(part.fields));
  return merged;
}

}  // namespace rkv::etcd
