#include "client/core/wire_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/bytes.h"
#include "base/limits.h"
#include "client/core/outcome.h"
#include "model/cluster/reasons.h"

namespace rkv::client {
namespace {

static_assert(KV_KEY_MAX == kKeySizeMax && KV_VALUE_MAX == kValueSizeMax);

StatusCode code_of(int status) {
  switch (status) {
    case KV_NOT_FOUND:
      return StatusCode::kNotFound;
    case KV_INVALID:
      return StatusCode::kInvalid;
    case KV_UNAVAILABLE:
      return StatusCode::kUnavailable;
    case KV_UNKNOWN:
      return StatusCode::kUnknown;
    case KV_DENIED:
      return StatusCode::kDenied;
    case KV_OVER_LIMIT:
    case KV_USE_TCP:
      return StatusCode::kOverLimit;
    case KV_PARTLY_APPLIED:
      return StatusCode::kPartlyApplied;
    case KV_BUSY:
      return StatusCode::kBusy;
    case KV_EXPIRED:
      return StatusCode::kExpired;
    case KV_REVISION_GONE:
      return StatusCode::kRevisionGone;
    default:  // KV_ERROR, statuses between replicas, and statuses of later releases
      return StatusCode::kInternal;
  }
}

std::optional<Cause> stated_cause(const kv_failure& failure) {
  const auto& [extension, more] = failure.extension;
  if (extension == 3 && more.cause == KV_CAUSE_FULL) return Cause::kStoreFull;
  if (extension == 3 && more.cause == KV_CAUSE_STOPPING) return Cause::kStopping;
  return std::nullopt;
}

}  // namespace

kv_read_options wire_read_options(const kv::ReadOptions& options) {
  kv_read_options wire{};
  switch (options.consistency) {
    case kv::Consistency::kLinearizable:
      wire.consistency = KV_LINEARIZABLE;
      wire.seen = options.seen;
      break;
    case kv::Consistency::kSequential:
      wire.consistency = KV_SEQUENTIAL;
      wire.seen = options.seen;
      break;
    case kv::Consistency::kEventual:
      wire.consistency = KV_EVENTUAL;
      // Rounded up: a bound below a millisecond must not become 0, which means no bound.
      const std::int64_t ms = (options.max_staleness + microseconds(999)).ms();
      wire.max_staleness_ms = static_cast<u_int>(std::clamp<std::int64_t>(ms, 0, UINT32_MAX));
      break;
  }
  return wire;
}

Status check_bounds(const kv::Range& range, const Bounds& bounds) {
  const std::size_t size = std::max(range.first.size(), range.end.size());
  if (size <= bounds.key_size) return {};
  return {StatusCode::kOverLimit,
          fmt::format("a bound of the range has {} bytes, the limit is {}", size, bounds.key_size)};
}

std::string one_line(std::string_view text) {
  const bool plain = is_text(text) && text.find_first_of("\t\n") == std::string_view::npos;
  return plain ? std::string(text) : printable(text, kReasonSizeMax);
}

Duration duration_of_ms(std::uint64_t ms) {
  constexpr std::uint64_t kMax = INT64_MAX / 1'000'000;
  return milliseconds(static_cast<std::int64_t>(std::min(ms, kMax)));
}

Entry entry_of(const kv_entry& entry) {
  return {bytes_of(entry.value), entry.key_version, entry.revisions.created,
          entry.revisions.modified};
}

Status failure_of_answer(int status, const kv_failure& failure, const std::string& server) {
  std::string reason = one_line(failure.reason);
  if (reason.empty()) reason = fmt::format("status {}", status);
  const std::string where =
      failure.replica == 0 ? server : fmt::format("replica {}, {}", failure.replica, server);
  const std::string_view advice = status == KV_USE_TCP ? kUseTcp : std::string_view();
  return {code_of(status), fmt::format("{} ({}){}", reason, where, advice),
          stated_cause(failure).value_or(cause_of_refusal(reason))};
}

void take_failure(int status, const kv_failure& failure, Outcome& outcome) {
  outcome.status = failure_of_answer(status, failure, outcome.server);
  outcome.replica = ReplicaId{failure.replica};
  if (failure.extension.revision == 1) {
    outcome.position = failure.extension.kv_failure_extension_u.position;
  }
}

void take_failure(int status, const kv_failure& failure, EventsOutcome& outcome) {
  take_failure(status, failure, static_cast<Outcome&>(outcome));
  if (failure.extension.revision == 2) {
    outcome.oldest = failure.extension.kv_failure_extension_u.oldest;
  }
}

void take_partly(const kv_partly_applied& partly, WriteOutcome& outcome) {
  for (const u_int id : items_of(partly.missing)) outcome.missing.push_back(ReplicaId{id});
  std::string reason = one_line(partly.reason);
  if (reason.empty()) {
    reason = fmt::format("perhaps not applied at replica {}", list_of(outcome.missing));
  }
  outcome.status = {StatusCode::kPartlyApplied, fmt::format("{} ({})", reason, outcome.server)};
}

}  // namespace rkv::client
