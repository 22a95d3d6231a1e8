// The procedures of watches, leases and the limit of size.

#include <kv.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/core/description.h"
#include "model/kv/command.h"

namespace rkv::client {
namespace {

std::optional<Entry> entry_on_lease(const kv_entry_if_there& wire, LeaseId lease) {
  if (wire.present == 0) return std::nullopt;
  Entry entry = entry_of(wire.kv_entry_if_there_u.entry);
  entry.lease = lease;
  return entry;
}

// What the procedures with a kv_number_result share.
template <Effect kEffect>
struct NumberDescription {
  static Traits traits(const auto& /*request*/, const CallOptions& /*options*/) {
    return {.effect = kEffect};
  }
  static void read(const kv_number_ok& ok, NumberOutcome& outcome) {
    outcome.number = ok.number;
    outcome.position = ok.position;
  }
};

}  // namespace

template <>
struct Description<Watch> {
  static constexpr auto kProcedure = procedure(WATCH, xdr_kv_watch_args, xdr_kv_watch_result);
  static Status check(const Watch& watch, const Bounds& bounds) {
    const Range& range = watch.query.range;
    return range.is_one_key() ? kv::validate_key(range.first, bounds) : check_bounds(range, bounds);
  }
  static Traits traits(const Watch& watch, const CallOptions& /*options*/) {
    const Duration wait = std::clamp(watch.wait, Duration(), kv::kWatchWaitMax);
    return {
        .reads_history = true, .wait = watch.query.from == 0 ? Duration() : wait, .tag = watch.tag};
  }
  static kv_watch_args args(const Watch& watch, const Copy& copy) {
    const EventQuery& query = watch.query;
    const bool is_one_key = query.range.is_one_key();
    const kv::Review review = query.review.value_or(kv::Review());
    kv_watch_extension extension{query.review ? 1U : 0U, {{review.last, review.values_below}}};
    if (review.is_of_replaced) extension = {2, {.replaced = {review.last, review.values_below}}};
    if (query.wants_steps) extension = {3, {}};
    return {refer<kv_bound>(query.range.first),
            is_one_key ? kv_bound{} : refer<kv_bound>(query.range.end),
            is_one_key ? TRUE : FALSE,
            query.from,
            query.skip,
            static_cast<u_int>((copy.wait + microseconds(999)).ms()),
            static_cast<u_int>(std::min(query.size_max, kPageSizeMax)),
            query.wants_previous ? TRUE : FALSE,
            query.wants_puts ? FALSE : TRUE,
            query.wants_dels ? FALSE : TRUE,
            extension};
  }
  static void read(const kv_watch_ok& ok, EventsOutcome& outcome) {
    outcome.position = ok.position;
    outcome.next = ok.next;
    outcome.next_skip = ok.next_skip;
    outcome.events.reserve(ok.events.events_len);
    for (const kv_event& each : items_of(ok.events)) {
      outcome.events.push_back({each.revision, bytes_of(each.key),
                                entry_on_lease(each.entry, each.lease),
                                entry_on_lease(each.previous, each.previous_lease)});
    }
    read_extension(ok.extension, outcome.events);
  }
  static void read_extension(const kv_watch_ok_extension& extension, std::vector<Event>& events) {
    const auto& arms = extension.kv_watch_ok_extension_u;
    if (extension.revision == 1) {
      const auto missing = items_of(arms.missing);
      for (std::size_t i = 0; i < std::min(missing.size(), events.size()); ++i) {
        events[i].missing_bytes = missing[i].entry;
        events[i].previous_missing_bytes = missing[i].previous;
      }
    } else if (extension.revision == 2) {
      const auto steps = items_of(arms.steps);
      for (std::size_t i = 0; i < std::min(steps.size(), events.size()); ++i) {
        events[i].step = static_cast<std::uint8_t>(steps[i]);
      }
    }
  }
  static bool fits(const Watch& watch, const EventsOutcome& outcome) {
    return outcome.next >= std::max<Position>(watch.query.from, 1);
  }
};
template struct Call<Watch>;

template <>
struct Description<Grant> : NumberDescription<Effect::kWrites> {
  static constexpr auto kProcedure =
      procedure(LEASE_GRANT, xdr_kv_lease_grant_args, xdr_kv_number_result);
  static Status check(const Grant& grant, const Bounds& /*bounds*/) {
    return kv::validate_ttl(static_cast<std::uint64_t>(grant.ttl.ms()));
  }
  static kv_lease_grant_args args(const Grant& grant, const Copy& copy) {
    return {wire_operation(copy.id), grant.id, static_cast<std::uint64_t>(grant.ttl.ms()), {}};
  }
};
template struct Call<Grant>;

// It may be sent any number of times, as a read may.
template <>
struct Description<Renew> {
  static constexpr auto kProcedure =
      procedure(LEASE_RENEW, xdr_kv_lease_renew_args, xdr_kv_lease_renew_result);
  static Status check(const Renew& renew, const Bounds& /*bounds*/) {
    return kv::validate_lease_order(kv::Command::Kind::kRenew, {renew.ids});
  }
  static kv_lease_renew_args args(const Renew& renew, const Copy& /*copy*/) {
    return {{static_cast<u_int>(renew.ids.size()), const_cast<LeaseId*>(renew.ids.data())}, {}};
  }
  static void read(const kv_lease_renew_ok& ok, RenewOutcome& outcome) {
    outcome.position = ok.position;
    for (const auto ttl_ms : items_of(ok.ttls_ms)) outcome.ttls.push_back(duration_of_ms(ttl_ms));
  }
  static bool fits(const Renew& renew, const RenewOutcome& outcome) {
    return outcome.ttls.size() == renew.ids.size();
  }
};
template struct Call<Renew>;

template <>
struct Description<Revoke> : NumberDescription<Effect::kWrites> {
  static constexpr auto kProcedure =
      procedure(LEASE_REVOKE, xdr_kv_lease_revoke_args, xdr_kv_number_result);
  static kv_lease_revoke_args args(const Revoke& revoke, const Copy& copy) {
    return {wire_operation(copy.id), revoke.id, {}};
  }
};
template struct Call<Revoke>;

template <>
struct Description<ReadLeases> {
  static constexpr auto kProcedure =
      procedure(LEASE_READ, xdr_kv_lease_read_args, xdr_kv_lease_read_result);
  static kv_lease_read_args args(const ReadLeases& request, const Copy& copy) {
    const LeaseQuery& query = request.query;
    kv_lease_read_extension extension{query.is_ttl_only ? 1U : 0U, {}};
    if (!query.ids.empty()) {
      extension = {
          2, {{static_cast<u_int>(query.ids.size()), const_cast<LeaseId*>(query.ids.data())}}};
    }
    return {query.id,
            query.all ? TRUE : FALSE,
            query.wants_keys ? TRUE : FALSE,
            refer<kv_bound>(query.keys_after),
            wire_read_options(copy.read),
            extension};
  }
  static void read(const kv_lease_read_ok& ok, LeasesOutcome& outcome) {
    outcome.position = ok.position;
    for (const kv_lease& each : items_of(ok.leases)) {
      outcome.page.leases.push_back(
          {each.id, duration_of_ms(each.ttl_ms), duration_of_ms(each.left_ms), each.keys});
    }
    for (const kv_key& key : items_of(ok.keys)) outcome.page.keys.push_back(bytes_of(key));
    outcome.page.more = ok.more != FALSE;
  }
  static bool fits(const ReadLeases& request, const LeasesOutcome& outcome) {
    const kv::LeasePage& page = outcome.page;
    if (!request.query.ids.empty()) return !page.more;
    return request.query.all ? !page.more || !page.leases.empty()
                             : page.leases.size() == 1 && (!page.more || !page.keys.empty());
  }
};
template struct Call<ReadLeases>;

// A second copy changes nothing, so it is sent as a read is.
template <>
struct Description<Compact> : NumberDescription<Effect::kReads> {
  static constexpr auto kProcedure = procedure(COMPACT, xdr_kv_compact_args, xdr_kv_number_result);
  static Traits traits(const Compact& /*request*/, const CallOptions& /*options*/) {
    return {.is_repeatable_change = true};
  }
  static kv_compact_args args(const Compact& compact, const Copy& /*copy*/) {
    return {compact.revision, {}};
  }
};
template struct Call<Compact>;

template <>
struct Description<Cancel> : NumberDescription<Effect::kReads> {
  static constexpr auto kProcedure = procedure(CANCEL, xdr_kv_cancel_args, xdr_kv_number_result);
  static kv_cancel_args args(const Cancel& cancel, const Copy& /*copy*/) {
    return {cancel.xid, {}};
  }
};
template struct Call<Cancel>;

template <>
struct Description<Limit> {
  static constexpr auto kProcedure = procedure(LIMIT, xdr_kv_limit_args, xdr_kv_limit_result);
  static Traits traits(const Limit& limit, const CallOptions& /*options*/) {
    return {.effect = limit.bytes ? Effect::kWrites : Effect::kReads};
  }
  static kv_limit_args args(const Limit& limit, const Copy& copy) {
    return {limit.bytes ? TRUE : FALSE, wire_operation(copy.id), limit.bytes.value_or(0), {}};
  }
  static void read(const kv_limit_ok& ok, SizeOutcome& outcome) {
    outcome.bytes = ok.size;
    outcome.limit_bytes = ok.limit;
    outcome.position = ok.position;
  }
};
template struct Call<Limit>;

}  // namespace rkv::client
