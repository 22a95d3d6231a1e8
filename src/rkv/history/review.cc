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

}  // namespace rkv::cli
