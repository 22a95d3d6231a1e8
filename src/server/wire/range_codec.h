#pragma once

#include <kv.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/kv/scan.h"

namespace rkv::wire {

// Converts the pages of RANGE between kv.x and the domain.
//
// The state of a listing travels from one page to the next in a token, which the client keeps. So
// any client may send a forged token. With it a client cannot read keys that its arguments do not
// cover, nor a state that is not kept for some listing. It can end only the listings of its own
// caller, because api::Requests::claim() replaces the caller in the number of the listing.
//
// The token holds, in XDR and after a checksum:
// - the version of this layout;
// - under paxos the replica that made it, its incarnation, the position of the state that all pages
//   show, and the number of the listing at that position; under the other protocols, and at a
//   revision, every replica accepts any token: zeros;
// - a checksum of the arguments that select the keys, to recognise a token of another listing;
// - the last key of the page. This key and the arguments define the rest of the range. A page that
//   ends between two shards has none: the next shard takes the place of the listing's number.

// The request of a call of RANGE.
struct Listing {
  kv::Scan scan;                // this page, or the rest of the range from it on
  std::uint32_t arguments = 0;  // checksum of the selected keys, for tokens
  bool one_page = false;        // no other page will be requested
  bool wants_leases = false;
  bool wants_compacted = false;  // the caller's rights decide on Scan::reads_compacted
};

// Reads from a call which page it requests. Returns kInvalid, with a reason, for unknown values,
// and for a token that is damaged or of other arguments. Returns kRevisionGone for a token of
// another replica, or of an earlier start of this one. `has_total_order`: all pages show one state.
// If they are not `in_order` of the keys, the scan has the whole range, and Scan::behind or
// Scan::shard.
Result<Listing> listing_from_wire(const kv_range_args& args, const Cluster& cluster,
                                  bool has_total_order, bool in_order = true);

// The token for the next page of this listing; empty if there is none. If all pages show one state,
// and no other page was to be requested, the token is of no use.
std::string token_behind(const Listing& listing, const kv::ScanPage& page, const Cluster& cluster,
                         bool has_total_order);

// A page to be sent, as the kv_range_result of a success. `page` and `token` must outlive it.
class OutgoingPage {
 public:
  OutgoingPage(const kv::ScanPage& page, std::string_view token, const Listing& listing = {});

  // Only encodes, into a stream in memory.
  static bool_t xdr(XDR* stream, OutgoingPage* page);
  static void fields(auto& io, auto& it);

 private:
  kv_status status_ = KV_OK;  // service::CallCounts reads it at the beginning of a result
  const kv::ScanPage* page_;
  std::string_view token_;
  bool counts_all_;
  std::vector<kv::LeaseId> leases_;  // of each entry; empty if none is to be sent
  std::size_t size_ = 0;             // encoded
};

// About how many bytes a page takes on the wire.
std::size_t size_on_wire(const kv::ScanPage& page);

}  // namespace rkv::wire
