#pragma once

#include <deque>

#include "base/ids.h"
#include "base/status.h"
#include "client/core/client.h"
#include "rkv/io/sorted_spool.h"

namespace rkv::cli {

// Lists a whole range at a past revision, in linear time. A replica has little memory for the
// replaced entries, and would read the history again for each part of them. So this reads them
// once, sorts them here, and merges them with the unchanged entries. Every function blocks.
class PastPages {
 public:
  // `client` must outlive the object. `query` has only a range and a revision. Its file leaves the
  // room that a replica with a state of `state_bytes` needs to keep its history.
  PastPages(client::Client& client, client::RangeQuery query, const client::CallOptions& call,
            std::uint64_t state_bytes);

  // Call it first. kInternal: see Spool.
  Status read_history();
  // As ReadPage. Entries have their values and leases alone, and `next` is no token.
  client::PageOutcome next_page();

 private:
  Result<Position> find_present();
  Status read_unchanged();
  Result<client::RangeEntry> take_entry();

  client::Client& client_;
  const client::CallOptions call_;
  const Position wanted_;
  client::RangeQuery query_;  // of the revision up to which the history is read
  SortedSpool replaced_;
  std::deque<client::RangeEntry> unchanged_;  // of one page
  bool has_last_page_ = false;
};

}  // namespace rkv::cli
