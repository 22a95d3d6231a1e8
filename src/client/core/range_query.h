#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"
#include "model/kv/range.h"

namespace rkv::client {

struct PageOutcome;

using kv::Range;
using kv::RangeWhat;

// A query for one page of a range.
struct RangeQuery {
  Range range;
  bool reverse = false;  // from the last key to the first
  RangeWhat what = RangeWhat::kEntries;
  std::uint32_t limit = 0;     // entries of this page; 0: kEntriesMax
  std::uint32_t size_max = 0;  // bytes of its keys and values; 0: kPageSizeMax
  // `next` and `server` of the page before. Both empty: the first page. Under paxos only that
  // server can continue the listing; if it cannot be reached, another one answers kRevisionGone.
  std::string token;
  std::string server;
  // No further page will be asked for, so the server keeps nothing for one. Then `next` of the
  // answer is not a token: it only tells whether there are more entries.
  bool one_page = false;
  Position revision = 0;  // not 0: read the state at this revision, at any server that has it
  // For the recording: the last key of the pages before; empty: not known.
  std::string behind;

  // A forward count without a limit covers the whole range, if the server can do that.
  bool counts_all() const { return what == RangeWhat::kCount && limit == 0 && !reverse; }
  // Makes this the query for the page after `page`, which is the answer to this query.
  void go_on(PageOutcome page);
};

}  // namespace rkv::client
