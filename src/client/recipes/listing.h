#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "client/core/client.h"
#include "client/core/client_options.h"
#include "client/core/range_query.h"
#include "client/core/results.h"

namespace rkv::client {

struct ListingOptions {
  bool keys_only = false;
  bool reverse = false;
  std::uint64_t limit = 0;          // entries in all; 0: no limit
  std::uint32_t page_entries = 0;   // of one page; 0: the highest number allowed
  std::uint32_t page_size_max = 0;  // bytes of one page; 0: the highest number allowed
  Position revision = 0;            // see RangeQuery
  CallOptions call;                 // for each page
};

// Lists a range page by page, with one page in memory:
//
//   for (Listing listing(client, Range::of_prefix("a/")); listing.next();) use(listing.entry());
//
// Afterwards status() tells whether the listing is complete. Under paxos all pages are of one
// revision, even if keys are written meanwhile. kRevisionGone: the cluster does not have that
// revision any more, list again from the beginning. Under the other protocols each page shows a
// moment of its own, and the consistency must be kEventual.
class Listing {
 public:
  // `client` must outlive it.
  Listing(Client& client, Range range, const ListingOptions& options = {});

  // Moves to the next entry, at first to the first one. False: there is none, or a page failed.
  bool next();
  // The current entry.
  const RangeEntry& entry() const { return page_.entries[index_]; }
  // The failure of a page, or success.
  const Status& status() const { return page_.status; }
  // The revision that the listing shows; 0 before the first page. Where each page has its own, that
  // of the latest page.
  Position revision() const { return revision_; }
  // The number of entries so far.
  std::uint64_t count() const { return count_; }

 private:
  void next_page();

  Client& client_;
  const ListingOptions options_;
  RangeQuery query_;
  PageOutcome page_;
  std::size_t index_ = 0;
  bool begun_ = false;
  Position revision_ = 0;
  std::uint64_t count_ = 0;
};

// The number of keys in a range. `position` is the revision.
struct CountOutcome : Outcome {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;  // see PageOutcome

  Certainty certainty() const { return certainty_of_read(status); }
};
CountOutcome count_range(Client& client, const Range& range, const CallOptions& options = {},
                         Position revision = 0);

// Reads a key as it was at a revision. kNotFound: it did not exist then.
ReadOutcome get_at(Client& client, std::string_view key, Position revision,
                   const CallOptions& options = {});

}  // namespace rkv::client
