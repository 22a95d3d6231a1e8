#include "client/core/range_query.h"

#include <utility>

#include "client/core/results.h"

namespace rkv::client {

void RangeQuery::go_on(PageOutcome page) {
  token = std::move(page.next);
  server = std::move(page.server);
  if (!page.entries.empty()) behind = std::move(page.entries.back().key);
}

}  // namespace rkv::client
