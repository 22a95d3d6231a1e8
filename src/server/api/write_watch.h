#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"
#include "base/time.h"

namespace rkv::api {

// Watches how the writes of a server's clients end, to report when they fail or wait. A report ends
// with the next write that works, or kWriteAgeMax after the last failure. A write that is refused
// by its client's own fault neither begins nor ends a report. Only a failure may allocate: for its
// reason. For the loop's thread.
class WriteWatch {
 public:
  // Writes count as waiting when none has worked for this long. Clients then also ask another
  // server.
  static constexpr Duration kWaitMax = seconds(2);

  // A full disk refuses a write that adds data, but takes one that only removes some. So the
  // success of the second kind does not end the report about the first.
  enum class Kind { kAdds, kOnlyRemoves };

  // Each write that begins must end.
  void begin(TimePoint now);
  void end(Kind kind, const Status& status, TimePoint now);

  // The failures so far say nothing about the present any more.
  void forget_failures() { failures_ = 0; }

  // The number of writes that have worked, and the time since the last of them; 0 if there is none.
  std::uint64_t worked() const { return worked_; }
  Duration worked_age(TimePoint now) const { return worked_ == 0 ? Duration() : now - worked_at_; }
  // For how long writes have failed or waited, at least a millisecond; 0: there is no report.
  Duration trouble_age(TimePoint now) const;
  // The report as a line for an operator; empty: there is none.
  std::string problem(TimePoint now) const;

 private:
  bool fails(TimePoint now) const;
  bool waits(TimePoint now) const { return waiting_ > 0 && now - waiting_since_ >= kWaitMax; }

  std::uint64_t worked_ = 0;
  TimePoint worked_at_;

  std::uint64_t waiting_ = 0;
  TimePoint waiting_since_;  // since then some write has always waited, and none got through

  // The failures that are reported.
  std::uint64_t failures_ = 0;
  bool has_failed_to_add_ = false;
  TimePoint first_failure_at_;
  TimePoint last_failure_at_;
  std::string last_reason_;
};

}  // namespace rkv::api
