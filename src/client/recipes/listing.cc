#include "client/recipes/listing.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.h"
#include "model/kv/command.h"

namespace rkv::client {

Listing::Listing(Client& client, Range range, const ListingOptions& options)
    : client_(client), options_(options) {
  query_.range = std::move(range);
  query_.reverse = options.reverse;
  query_.what = options.keys_only ? RangeWhat::kKeys : RangeWhat::kEntries;
  query_.revision = options.revision;
  query_.size_max = options.page_size_max;
}

bool Listing::next() {
  if (options_.limit > 0 && count_ >= options_.limit) return false;
  if (begun_) ++index_;
  // A page may be empty without being the last one.
  while (index_ >= page_.entries.size()) {
    if (begun_ && (!page_.status.ok() || page_.next.empty())) return false;
    next_page();
  }
  ++count_;
  return true;
}

void Listing::next_page() {
  if (begun_) query_.go_on(std::move(page_));
  index_ = 0;
  query_.limit = options_.page_entries;
  if (options_.limit > 0) {
    const std::uint64_t page = query_.limit == 0 ? kEntriesMax : query_.limit;
    query_.limit = static_cast<std::uint32_t>(std::min(page, options_.limit - count_));
    // Most listings fit into one page. Then the server need not keep anything for another one.
    query_.one_page = !begun_ && query_.limit == options_.limit;
  }
  begun_ = true;
  page_ = client_.call(ReadPage{query_}, options_.call);
  const bool is_cut = page_.entries.size() < query_.limit && !page_.next.empty();
  // A cut page is read again, so that the server keeps its state for the next one. A page of a
  // Redis Cluster has no revision, and its token needs no state.
  if (query_.one_page && page_.status.ok() && is_cut && page_.position != 0) {
    query_.one_page = false;
    page_ = client_.call(ReadPage{query_}, options_.call);
  }
  if (page_.status.ok()) revision_ = page_.position;
}

CountOutcome count_range(Client& client, const Range& range, const CallOptions& options,
                         Position revision) {
  RangeQuery query;
  query.revision = revision;
  query.range = range;
  query.what = RangeWhat::kCount;
  CountOutcome outcome;
  // The loop ends: each page before the last one passes at least one key or shard.
  do {
    PageOutcome page = client.call(ReadPage{query}, options);
    static_cast<Outcome&>(outcome) = page;
    outcome.count += page.count;
    outcome.bytes += page.bytes;
    query.go_on(std::move(page));
  } while (outcome.status.ok() && !query.token.empty());
  return outcome;
}

ReadOutcome get_at(Client& client, std::string_view key, Position revision,
                   const CallOptions& options) {
  ReadOutcome outcome;
  outcome.status = kv::validate_key(key, client.bounds());
  if (!outcome.status.ok()) return outcome;
  RangeQuery query;
  query.range = Range::of_key(key).shortened(client.bounds().key_size);
  query.revision = revision;
  PageOutcome page = client.call(ReadPage{query}, options);
  static_cast<Outcome&>(outcome) = page;
  if (!page.entries.empty()) {
    outcome.entry = std::move(page.entries.front().entry);
  } else if (page.status.ok()) {
    outcome.status = {StatusCode::kNotFound, "no such key at revision " + std::to_string(revision)};
  }
  return outcome;
}

}  // namespace rkv::client
