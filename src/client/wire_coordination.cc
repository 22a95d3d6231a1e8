// The results of watches and leases.

#include <kv.h>

#include <span>
#include <string>
#include <utility>

#include "client/client_wire.h"
#include "client/wire_format.h"

namespace rkv::client {
namespace {

// Returns the arm of success; or null, and then the outcome has the failure.
template <typename WireResult, typename WireUnion>
auto success_of(const WireResult& result, const WireUnion& arms, const std::string& server,
                Outcome* outcome) -> const decltype(arms.ok)* {
  outcome->server = server;
  if (number_of(result.status) != KV_OK) {
    take_failure(number_of(result.status), arms.failure, server, outcome);
    return nullptr;
  }
  outcome->position = arms.ok.position;
  return &arms.ok;
}

}  // namespace

EventsOutcome outcome_of(const kv_watch_result& result, const std::string& server) {
  EventsOutcome outcome;
  const kv_watch_ok* const ok = success_of(result, result.kv_watch_result_u, server, &outcome);
  if (ok == nullptr) {
    const kv_failure_extension& extension = result.kv_watch_result_u.failure.extension;
    if (extension.revision == 2) outcome.oldest = extension.kv_failure_extension_u.oldest;
    return outcome;
  }
  outcome.next = ok->next;
  outcome.next_skip = ok->next_skip;
  outcome.events.reserve(ok->events.events_len);
  for (const kv_event& each : std::span(ok->events.events_val, ok->events.events_len)) {
    Event event{each.revision, bytes_of(each.key.kv_key_val, each.key.kv_key_len),
                entry_if_there(each.entry), entry_if_there(each.previous)};
    if (event.entry) event.entry->lease = each.lease;
    if (event.previous) event.previous->lease = each.previous_lease;
    outcome.events.push_back(std::move(event));
  }
  return outcome;
}

NumberOutcome outcome_of(const kv_number_result& result, const std::string& server) {
  NumberOutcome outcome;
  if (const auto* ok = success_of(result, result.kv_number_result_u, server, &outcome)) {
    outcome.number = ok->number;
  }
  return outcome;
}

RenewOutcome outcome_of(const kv_lease_renew_result& result, const std::string& server) {
  RenewOutcome outcome;
  const auto* const ok = success_of(result, result.kv_lease_renew_result_u, server, &outcome);
  if (ok == nullptr) return outcome;
  for (const auto ttl_ms : std::span(ok->ttls_ms.ttls_ms_val, ok->ttls_ms.ttls_ms_len)) {
    outcome.ttls.push_back(duration_of_ms(ttl_ms));
  }
  return outcome;
}

LeasesOutcome outcome_of(const kv_lease_read_result& result, const std::string& server) {
  LeasesOutcome outcome;
  const auto* const ok = success_of(result, result.kv_lease_read_result_u, server, &outcome);
  if (ok == nullptr) return outcome;
  for (const kv_lease& each : std::span(ok->leases.leases_val, ok->leases.leases_len)) {
    outcome.page.leases.push_back(
        {each.id, duration_of_ms(each.ttl_ms), duration_of_ms(each.left_ms), each.keys});
  }
  for (const kv_key& key : std::span(ok->keys.keys_val, ok->keys.keys_len)) {
    outcome.page.keys.push_back(bytes_of(key.kv_key_val, key.kv_key_len));
  }
  outcome.page.more = ok->more != FALSE;
  return outcome;
}

}  // namespace rkv::client
