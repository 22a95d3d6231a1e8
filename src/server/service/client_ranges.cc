// RANGE.

#include <memory>
#include <string>
#include <utility>

#include "server/service/client_call.h"
#include "server/service/procedures.h"
#include "server/wire/range_codec.h"

namespace rkv::service {
namespace {

constexpr auto kRangeArms = &kv_range_result::kv_range_result_u;

struct RangeCall {
  wire::Listing listing;
  kv::ReadOptions options;
  bool is_first = true;
};

// The token has the last key of the page.
Status fits_plain_page(const kv::ScanPage& page) {
  for (const kv::ScannedEntry& each : page.entries) {
    if (Status fits = kv::fits_plain_answer(each.key, each.value.size()); !fits.ok()) return fits;
  }
  return page.more ? kv::fits_plain_answer(page.last) : Status();
}

void refuse_page(api::Requests& requests, wire::Listing listing, const kv::ScanPage& page,
                 const Status& status, rpc::Reply<kv_range_result>& reply) {
  send_failure(reply, kRangeArms, status, requests.cluster().self);
  if (page.more && !listing.one_page && listing.scan.as_of == 0) {
    listing.scan.at = page.position;
    listing.scan.listing = page.listing;
  }
  if (listing.scan.at != 0) requests.end_listing(listing.scan);
}

void send_page(api::Requests& requests, const wire::Listing& listing, const kv::ScanPage& page,
               rpc::Reply<kv_range_result>& reply) {
  if (const Status fits = takes_large(reply) ? Status() : fits_plain_page(page); !fits.ok()) {
    return refuse_page(requests, listing, page, fits, reply);
  }
  const std::string token =
      wire::token_behind(listing, page, requests.cluster(), requests.backend().keeps_states());
  reply.send_as(wire::OutgoingPage(page, token, listing));
  if (listing.scan.at != 0 && !page.more) requests.end_listing(listing.scan);
}

// A page that finds no room in the output is dropped, and read again when there is some. If the
// first page has kept its state, it is read again from that state.
void read_page(api::Requests& requests, RangeCall call, rpc::Reply<kv_range_result> reply) {
  const api::Caller caller = caller_of(reply);
  api::Page request{call.listing.scan, call.options, call.is_first, call.listing.one_page};
  if (call.listing.wants_compacted) {
    const Result<bool> may = requests.history().may_read_compacted(caller, request.scan.as_of);
    if (!may.ok()) return send_failure(reply, kRangeArms, may.status(), requests.cluster().self);
    request.scan.reads_compacted = may.value();
  }
  const auto shared = std::make_shared<rpc::Reply<kv_range_result>>(std::move(reply));
  auto done = [&requests, call = std::move(call), shared](const Status& status,
                                                          const kv::ScanPage& page) mutable {
    if (shared->has_room(status.ok() ? wire::size_on_wire(page) : 0)) {
      if (status.ok()) return send_page(requests, call.listing, page, *shared);
      if (call.listing.scan.as_of != 0) {
        return send_history_failure(*shared, kRangeArms, status, requests.cluster().self,
                                    page.oldest);
      }
      // Where states are kept, it is a state that is gone, and no write.
      const Position seen =
          requests.backend().keeps_states() ? 0 : api::used_options(call.options).seen;
      return send_failure(*shared, kRangeArms, status, requests.cluster().self,
                          position_after_loss(status, seen, page.position));
    }
    const bool is_pinned = page.more && !call.listing.one_page && call.listing.scan.as_of == 0;
    if (status.ok() && is_pinned && requests.backend().keeps_states()) {
      call.listing.scan.at = page.position;
      call.listing.scan.listing = page.listing;
    }
    std::move(*shared).wait_for_room(
        [&requests, again = std::move(call)](rpc::Reply<kv_range_result> later) mutable {
          read_page(requests, std::move(again), std::move(later));
        });
  };
  requests.scan(caller, request, std::move(done), [shared] { return shared->is_wanted(); });
}

}  // namespace

void range(api::Requests& requests, const kv_range_args& args, rpc::Reply<kv_range_result> reply) {
  const api::Backend& backend = requests.backend();
  Result<wire::Listing> listing = wire::listing_from_wire(
      args, requests.cluster(), backend.keeps_states(), backend.lists_in_order());
  kv::ReadOptions options = wire::from_wire(args.options);
  options.caller = reply.probe();
  const bool is_first = args.token.kv_token_len == 0;
  if (listing.ok()) {
    requests.claim(caller_of(reply), listing.value().scan);
    return read_page(requests, {std::move(listing).value(), options, is_first}, std::move(reply));
  }
  // A listing that the cluster does not offer is the better reason.
  const Status offered = requests.rules().check(api::Page{{}, options, is_first});
  send_failure(reply, kRangeArms, offered.ok() ? listing.status() : offered,
               requests.cluster().self);
}

}  // namespace rkv::service
