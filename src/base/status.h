#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace rkv {

// The outcome of an operation. The codes match kv_status in kv.x, which documents what each
// guarantees.
enum class StatusCode {
  kOk,
  kNotFound,
  kInvalid,        // the request makes no sense; nothing happened
  kUnavailable,    // not possible now; nothing happened
  kUnknown,        // it may have happened, or may still happen
  kDenied,         // the caller may not do this; nothing happened
  kOverLimit,      // over a limit that the reason names; nothing happened
  kInternal,       // an error of this program or its machine
  kPartlyApplied,  // done at some replicas but not at others
  kBusy,           // too much to do; nothing happened
  kExpired,        // not done now; whether it was done before is no longer known
  kRevisionGone,   // the requested old state is no longer kept; nothing happened
};

// What a status code says for certain about the call.
enum class Certainty {
  kDone,             // it happened, all of it
  kNothingHappened,  // and nothing will
  kUnknown,          // it may have happened or still happen; kPartlyApplied: at some replicas
};
Certainty certainty_of(StatusCode code);

// The readable name of the code: "not found", "outcome unknown", ...
std::string_view to_string(StatusCode code);

// Why an operation has failed, for a program that acts on more than the code. The words of
// a reason are for people. reasons.h has the few that stand for a cause on the wire.
enum class Cause : std::uint8_t {
  kOther,
  kDiskFull,          // too few replicas have room for a put
  kMemoryFull,        // of a replica's problem: under 2pc or forward, its keys fill its memory
  kRedisTakesNoPuts,  // its memory is full, or its settings forbid them
  kNeedsTls,          // the server requires TLS, and this side does not use it
  kLogDamaged,        // the log of this replica has lost its last promise
  kOtherCluster,      // a revision or a lease is from a cluster that no longer answers here
  kStoreFull,         // the data is at its limit of size
  kStateDamaged,      // the disk answers, but a file of the state is wrong or missing
  kStopping,          // the server runs no later call of this connection
};

// Success, or an expected failure with a reason a person can act on.
class [[nodiscard]] Status {
 public:
  Status() = default;  // success
  Status(StatusCode code, std::string reason, Cause cause = Cause::kOther)
      : code_(code), cause_(cause), reason_(std::move(reason)) {
    RKV_CHECK(code != StatusCode::kOk, "success has no reason");
  }

  static Status invalid(std::string reason) { return {StatusCode::kInvalid, std::move(reason)}; }
  static Status unavailable(std::string reason) {
    return {StatusCode::kUnavailable, std::move(reason)};
  }
  static Status unknown(std::string reason) { return {StatusCode::kUnknown, std::move(reason)}; }
  static Status internal(std::string reason) { return {StatusCode::kInternal, std::move(reason)}; }

  bool ok() const { return code_ == StatusCode::kOk; }
  StatusCode code() const { return code_; }
  Cause cause() const { return cause_; }
  const std::string& reason() const { return reason_; }
  // The same failure in other words.
  Status with_reason(std::string reason) const { return {code_, std::move(reason), cause_}; }

  // "ok", or the code's name and the reason.
  std::string to_string() const;

 private:
  StatusCode code_ = StatusCode::kOk;
  Cause cause_ = Cause::kOther;
  std::string reason_;
};

// A value, or a Status with the reason why there is none.
template <typename T>
class [[nodiscard]] Result : public std::expected<T, Status> {
 public:
  Result(T value) : std::expected<T, Status>(std::in_place, std::move(value)) {}
  Result(Status status) : std::expected<T, Status>(std::unexpect, std::move(status)) {
    RKV_CHECK(!this->error().ok(), "a result without a value needs a reason");
  }

  bool ok() const { return this->has_value(); }
  // Success when there is a value.
  Status status() const { return ok() ? Status() : this->error(); }
  template <typename Self>
  auto&& value(this Self&& self) {
    RKV_CHECK(self.ok(), "value of a failed result");
    return *std::forward<Self>(self);
  }
};

}  // namespace rkv
