#include "service/client_ranges.h"

#include <memory>
#include <string>
#include <utility>

namespace rkv::service {
namespace {

using kv::Consistency;

constexpr auto kRangeArms = &kv_range_result::kv_range_result_u;

}  // namespace

void ClientRanges::range(const kv_range_args& args, rpc::Reply<kv_range_result> reply) {
  Result<wire::Listing> listing = wire::listing_from_wire(
      args, context_.cluster, context_.manager.keeps_states(), context_.manager.lists_in_order());
  const Result<kv::ReadOptions> options = read_options_from_wire(args.options, context_);
  Status status = options.status();
  if (status.ok()) status = check_offered(options.value(), args.token.kv_token_len == 0);
  if (status.ok()) status = listing.status();
  if (!status.ok()) {
    send_failure(reply, kRangeArms, status, context_.cluster.self);
    return;
  }
  read({std::move(listing).value(), options.value(), context_.loop.now()}, std::move(reply));
}

// Where no states are kept, but writes have a total order, one page can still show one state.
Status ClientRanges::check_offered(const kv::ReadOptions& options, bool is_first) const {
  if (context_.manager.keeps_states()) return {};
  if (context_.manager.guarantees().total_order) {
    const bool is_eventual = options.consistency == Consistency::kEventual;
    return is_eventual || is_first ? Status() : refuse_one_revision();
  }
  if (options.consistency == Consistency::kEventual && options.max_staleness.ns > 0) {
    return needs("paxos", "a listing with a bound on its staleness", "ask without one",
                 context_.cluster);
  }
  return options.consistency == Consistency::kEventual ? Status() : refuse_one_revision();
}

Status ClientRanges::refuse_one_revision() const {
  const char* const what = context_.manager.guarantees().total_order
                               ? "a listing of several pages at one revision"
                               : "a listing at one revision";
  return needs("paxos", what, "use --consistency eventual: each page is what the replica has then",
               context_.cluster);
}

void ClientRanges::read(Question question, rpc::Reply<kv_range_result> reply) {
  const auto call = std::make_shared<Call>(Call{std::move(question), std::move(reply)});
  const Question& asked = call->question;
  context_.manager.scan(
      asked.listing.scan, !asked.listing.one_page, asked.options,
      [this, call](const Status& status, kv::ScanPage&& page) {
        finish(std::move(*call), status, page);
      },
      [call] { return call->reply.is_wanted(); });
}

// A page that finds no room in the output is dropped, and read again when there is some. If the
// first page has kept its state, it is read again from that state.
void ClientRanges::finish(Call call, const Status& status, kv::ScanPage& page) {
  if (!call.reply.has_room(status.ok() ? wire::size_on_wire(page) : 0)) {
    wire::Listing& listing = call.question.listing;
    const bool is_kept = page.more && !listing.one_page && context_.manager.keeps_states();
    if (status.ok() && is_kept) {
      listing.scan.at = page.position;
      listing.scan.listing = page.listing;
    }
    std::move(call.reply)
        .wait_for_room(
            [this, again = std::move(call.question)](rpc::Reply<kv_range_result> later) mutable {
              read(std::move(again), std::move(later));
            });
    return;
  }
  answer(call, status, page);
}

void ClientRanges::answer(Call& call, const Status& read, const kv::ScanPage& page) const {
  const wire::Listing& listing = call.question.listing;
  const bool is_cut = read.ok() && page.more && !listing.one_page &&
                      !context_.manager.keeps_states() &&
                      call.question.options.consistency != Consistency::kEventual;
  const Status status = is_cut ? refuse_one_revision() : read;
  log_operation(context_, "range", key_for_log(context_, listing.scan.first), call.question.begun,
                status);
  if (!status.ok()) {
    send_failure(call.reply, kRangeArms, status, context_.cluster.self);
    return;
  }
  const std::string token =
      wire::token_behind(listing, page, context_.cluster, context_.manager.keeps_states());
  const wire::OutgoingPage outgoing(page, token);
  kv_range_result result{};
  result.status = KV_OK;
  result.kv_range_result_u.ok = outgoing.wire();
  call.reply.send(result);
  if (listing.scan.at != 0 && !page.more) context_.manager.last_page_sent(listing.scan);
}

}  // namespace rkv::service
