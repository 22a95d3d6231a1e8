// TIMES and PURGE.

#include <kv.h>

#include "client/core/description.h"

namespace rkv::client {
namespace {

// A second copy of either call changes nothing, so both are sent as a read is.
struct AtReplicaDescription {
  static Traits traits(const auto& request, const CallOptions& /*options*/) {
    return {.first_server = request.replica.server,
            .is_for_one_replica = request.replica.id != ReplicaId()};
  }
};

}  // namespace

template <>
struct Description<AskTimes> : AtReplicaDescription {
  static constexpr auto kProcedure = procedure(TIMES, xdr_kv_times_args, xdr_kv_times_result);
  static kv_times_args args(const AskTimes& request, const Copy& /*copy*/) {
    return {request.replica.id.value,
            request.query.from,
            request.query.around_s,
            {request.wants_room ? 1U : 0U, {}}};
  }
  static void read(const kv_times_ok& ok, TimesOutcome& outcome) {
    outcome.position = ok.position;
    outcome.page = {{}, ok.oldest, ok.position, ok.clock_s};
    if (ok.extension.revision != 0) {
      outcome.page.room_bytes = ok.extension.kv_times_ok_extension_u.room_bytes;
    }
    for (const kv_time_span& each : items_of(ok.spans)) {
      outcome.page.spans.push_back({each.first, each.last, each.earliest_s, each.latest_s});
    }
  }
  static bool fits(const AskTimes& request, const TimesOutcome& outcome) {
    return outcome.page.spans.empty() || outcome.page.spans.back().last >= request.query.from;
  }
};
template struct Call<AskTimes>;

template <>
struct Description<Purge> : AtReplicaDescription {
  static constexpr auto kProcedure = procedure(PURGE, xdr_kv_purge_args, xdr_kv_purge_result);
  static kv_purge_args args(const Purge& request, const Copy& /*copy*/) {
    const auto& [scope, position] = request.purge;
    return {request.replica.id.value, static_cast<kv_purge_scope>(scope), position, {}};
  }
  static void read(const kv_purge_ok& ok, PurgeOutcome& outcome) {
    outcome.is_done = ok.is_done != FALSE;
    outcome.revision = ok.revision;
  }
};
template struct Call<Purge>;

}  // namespace rkv::client
