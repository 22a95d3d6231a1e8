#include "rkv/history/review.h"

namespace rkv::cli {

Status review_changes(client::Client& client, const client::Range& range, Revisions revisions,
                      ChangeVisitor visit, const ReviewFilter& filter) {
  client::EventQuery query{
      .range = {},
      .from = revisions.first,
      .wants_previous = true,
      .wants_puts = !filter.only_deletes,
      .review = kv::Review{revisions.last, filter.values_below, filter.is_of_replaced}};
  while (query.from <= revisions.last) {
    if (query.skip == 0) {
      query.range = range.is_one_key() ? range : range.shortened(client.bounds().key_size);
    }
    client::EventsOutcome page = client.call(client::Watch{query});
    if (!page.status.ok()) return page.status;
    for (client::Event& change : page.events) {
      if (Status status = visit(change); !status.ok()) return status;
    }
    query.from = page.next;
    query.skip = page.next_skip;
  }
  return {};
}

std::optional<client::Range> readable_around(const client::Range& range,
                                             const client::Identity& caller) {
  if (caller.is_admin) return client::Range();
  std::optional<client::Range> widest;
  for (const client::Identity::Grant& grant : caller.grants) {
    const client::Range granted = client::Range::of_prefix(grant.prefix);
    if (grant.may_read && granted.contains(widest.value_or(range))) widest = granted;
  }
  return widest;
}

}  // namespace rkv::cli
