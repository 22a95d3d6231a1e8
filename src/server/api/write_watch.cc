#include "server/api/write_watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "model/cluster/write_counters.h"

namespace rkv::api {
namespace {

enum class WriteEnd { kWorked, kFailed, kClientsFault };

WriteEnd write_end_of(StatusCode code) {
  switch (code) {
    case StatusCode::kOk:
    case StatusCode::kNotFound:
      return WriteEnd::kWorked;
    case StatusCode::kUnavailable:
    case StatusCode::kUnknown:
    case StatusCode::kInternal:
    case StatusCode::kPartlyApplied:
    case StatusCode::kBusy:
      return WriteEnd::kFailed;
    case StatusCode::kInvalid:
    case StatusCode::kDenied:
    case StatusCode::kOverLimit:
    case StatusCode::kExpired:
    case StatusCode::kRevisionGone:
      return WriteEnd::kClientsFault;
  }
  RKV_CHECK(false, "a status code out of range");
}

}  // namespace

void WriteWatch::begin(TimePoint now) {
  if (waiting_++ == 0) waiting_since_ = now;
}

void WriteWatch::end(Kind kind, const Status& status, TimePoint now) {
  RKV_CHECK(waiting_ > 0, "a write that ends has begun");
  --waiting_;
  const WriteEnd how = write_end_of(status.code());
  if (how != WriteEnd::kFailed) waiting_since_ = now;
  if (how == WriteEnd::kWorked) {
    ++worked_;
    worked_at_ = now;
    if (kind == Kind::kAdds || !has_failed_to_add_) failures_ = 0;
  } else if (how == WriteEnd::kFailed) {
    if (!fails(now)) {
      failures_ = 0;
      has_failed_to_add_ = false;
      first_failure_at_ = now;
    }
    ++failures_;
    has_failed_to_add_ = has_failed_to_add_ || kind == Kind::kAdds;
    last_failure_at_ = now;
    last_reason_ = status.reason();
  }
}

bool WriteWatch::fails(TimePoint now) const {
  return failures_ > 0 && now - last_failure_at_ < kWriteAgeMax;
}

Duration WriteWatch::trouble_age(TimePoint now) const {
  Duration age;
  if (fails(now)) age = std::max(now - first_failure_at_, milliseconds(1));
  if (waits(now)) age = std::max(age, now - waiting_since_);
  return age;
}

std::string WriteWatch::problem(TimePoint now) const {
  const auto seconds_since = [now](TimePoint then) { return (now - then).ms() / 1000; };
  if (fails(now)) {
    return fmt::format("{} {} s ago: {}",
                       failures_ == 1 ? "a write failed"
                                      : fmt::format("{} writes failed, the last one", failures_),
                       seconds_since(last_failure_at_), last_reason_);
  }
  if (!waits(now)) return {};
  return fmt::format("{} for other replicas or a disk, and none has worked for {} s",
                     waiting_ == 1 ? "a write waits" : fmt::format("{} writes wait", waiting_),
                     seconds_since(waiting_since_));
}

}  // namespace rkv::api
