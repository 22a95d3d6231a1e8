// WATCH and CANCEL.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "model/kv/event.h"
#include "rpc/server.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"

namespace rkv::service {
namespace {

static_assert(kv::kWatchWaitMax.ms() == KV_WAIT_MS_MAX);
static_assert(2 * kLargeBounds.command_size < rpc::ServerLimits().record_size_max,
              "an event has two values");

constexpr auto kWatchArms = &kv_watch_result::kv_watch_result_u;
constexpr std::size_t kEventOverhead = 128;  // bytes on the wire besides key and values, at most

// What a call shares with the connection that has parked it.
struct ParkedWatch {
  replica::Watches::Id id = 0;
  bool must_end = false;
};

api::Watch watch_from_wire(const kv_watch_args& args) {
  api::Watch watch;
  kv::EventQuery& query = watch.query;
  query.range = args.one_key != FALSE ? kv::Range::of_key(wire::view_of(args.first))
                                      : kv::Range{std::string(wire::view_of(args.first)),
                                                  std::string(wire::view_of(args.end))};
  query.from = args.from;
  query.skip = args.from == 0 ? 0 : args.skip;
  if (args.size_max != 0) query.size_max = std::min<std::size_t>(args.size_max, kPageSizeMax);
  query.wants_previous = args.wants_previous != FALSE;
  query.wants_puts = args.no_puts == FALSE;
  query.wants_dels = args.no_dels == FALSE;
  query.wants_steps = args.extension.revision == 3;
  if (args.extension.revision == 0 || query.wants_steps) {
    watch.wait = milliseconds(args.wait_ms);
  } else {
    const bool is_of_replaced = args.extension.revision == 2;
    const auto& arms = args.extension.kv_watch_extension_u;
    const kv_watch_review& review = is_of_replaced ? arms.replaced : arms.review;
    query.review = {review.last, review.values_below, is_of_replaced};
  }
  return watch;
}

std::size_t size_of_events(const kv::EventPage& page) {
  std::size_t size = 0;
  for (const kv::Event& event : page.events) size += event.size() + kEventOverhead;
  return size;
}

// Ends the page before the first event that is over kPlainBounds. Fails if no event is left.
Status cut_to_plain_events(const kv::EventQuery& query, kv::EventPage& page) {
  Status fits;
  const auto first_long = std::ranges::find_if(page.events, [&fits](const kv::Event& event) {
    fits = kv::fits_plain_answer(event.key,
                                 std::max(event.entry ? event.entry->value.size() : 0,
                                          event.previous ? event.previous->value.size() : 0));
    return !fits.ok();
  });
  if (fits.ok()) return {};
  if (first_long == page.events.begin()) return Status::invalid(fits.reason());
  page.next = first_long->position;
  page.events.erase(first_long, page.events.end());
  page.next_skip =
      static_cast<std::uint32_t>(std::ranges::count(page.events, page.next, &kv::Event::position)) +
      (page.next == query.from ? query.skip : 0);
  return {};
}

void send_events(const kv::EventQuery& query, const kv::EventPage& page,
                 rpc::Reply<kv_watch_result>& reply) {
  std::vector<kv_event> events;
  std::vector<kv_missing_bytes> missing;
  std::string steps;
  events.reserve(page.events.size());
  for (const kv::Event& each : page.events) {
    events.push_back({each.position, wire::key_to_wire(each.key), wire::to_wire(each.entry),
                      each.entry ? each.entry->lease : 0, wire::to_wire(each.previous),
                      each.previous ? each.previous->lease : 0});
    if (query.review) missing.push_back({each.missing_bytes, each.previous_missing_bytes});
    if (query.wants_steps) steps += static_cast<char>(each.step);
  }
  kv_watch_ok_extension extension{};
  if (query.review) extension = {1, {{static_cast<u_int>(missing.size()), missing.data()}}};
  if (query.wants_steps)
    extension = {2, {.steps = {static_cast<u_int>(steps.size()), steps.data()}}};
  kv_watch_result result{};
  result.status = KV_OK;
  result.kv_watch_result_u.ok = {{static_cast<u_int>(events.size()), events.data()},
                                 page.next,
                                 page.next_skip,
                                 page.position,
                                 extension};
  reply.send(result);
}

// Events that find no room in the output are dropped, and read again when there is some.
void run_watch(api::Requests& requests, api::Watch request,
               const std::shared_ptr<ParkedWatch>& parked, rpc::Reply<kv_watch_result> reply) {
  const ReplicaId self = requests.cluster().self;
  if (parked->must_end || !reply.is_wanted()) {
    return send_failure(reply, kWatchArms, Status::unavailable("the call was ended early"), self);
  }
  const api::Caller caller = caller_of(reply);
  api::Watch copy = request;
  if (request.query.review) {
    const Result<bool> may = requests.history().may_read_compacted(caller, request.query.from);
    if (!may.ok()) return send_failure(reply, kWatchArms, may.status(), self);
    copy.query.reads_compacted = may.value();
  }
  parked->id = requests.coordination().watch(
      caller, std::move(copy),
      [&requests, self, parked, request = std::move(request), reply = std::move(reply)](
          const Status& status, kv::EventPage&& page) mutable {
        if (!status.ok()) return send_history_failure(reply, kWatchArms, status, self, page.oldest);
        const Status fits =
            takes_large(reply) ? Status() : cut_to_plain_events(request.query, page);
        if (!fits.ok()) return send_failure(reply, kWatchArms, fits, self);
        if (page.events.empty() || reply.has_room(size_of_events(page)))
          return send_events(request.query, page, reply);
        request.query.skip =
            page.events.front().position == request.query.from ? request.query.skip : 0;
        request.query.from = page.events.front().position;
        std::move(reply).wait_for_room([&requests, parked, again = std::move(request)](
                                           rpc::Reply<kv_watch_result> later) mutable {
          run_watch(requests, std::move(again), parked, std::move(later));
        });
      });
}

}  // namespace

void watch(api::Requests& requests, const kv_watch_args& args, rpc::Reply<kv_watch_result> reply) {
  const ReplicaId self = requests.cluster().self;
  if (reply.transport() != net::Transport::kTcp) {
    return send_use_tcp(reply, kWatchArms, "a watch needs a connection", self);
  }
  if (args.one_key != FALSE && args.end.kv_bound_len != 0) {
    return send_failure(reply, kWatchArms, Status::invalid("a watch of one key has no end"), self);
  }
  const auto parked = std::make_shared<ParkedWatch>();
  const bool has_room = reply.park([&requests, parked] {
    parked->must_end = true;
    if (parked->id != 0) requests.coordination().end_watch(parked->id);
  });
  if (has_room) return run_watch(requests, watch_from_wire(args), parked, std::move(reply));
  send_failure(reply, kWatchArms,
               {StatusCode::kBusy,
                "too many watches wait at this replica, or from this host (rkvd --watches-max)"},
               self);
}

void cancel(api::Requests& /*requests*/, const kv_cancel_args& args,
            rpc::Reply<kv_number_result> reply) {
  kv_number_result result{};
  result.status = KV_OK;
  result.kv_number_result_u.ok.number = reply.end_parked(args.xid);
  reply.send(result);
}

}  // namespace rkv::service
