#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/time.h"
#include "rpc/call_channel.h"
#include "rpc/call_output.h"

namespace rkv::rpc {

// A call that was encoded and has not ended.
struct PendingCall {
  std::uint32_t program = 0;
  std::uint32_t version = 0;
  std::uint32_t procedure = 0;
  TimePoint started;
  TimePoint deadline;
  CallOutput::Extent extent;  // the place of its record in the output
  CallChannel::RawDone done;
};

// The calls of one channel that are under way, by xid and by deadline.
class PendingCalls {
 public:
  explicit PendingCalls(std::uint32_t first_xid) : next_xid_(first_xid) {}

  // Returns a number that no call under way has.
  std::uint32_t draw_xid();
  std::uint32_t last_xid() const { return next_xid_ - 1; }
  void add(std::uint32_t xid, PendingCall call);
  // Null if there is no such call.
  const PendingCall* find(std::uint32_t xid) const;
  // The call must exist.
  PendingCall take(std::uint32_t xid);
  // Takes the calls whose deadline has come at `now`, the earliest first.
  std::vector<PendingCall> take_due(TimePoint now);
  // Takes the calls whose record begins before `position` of the output, in the order of sending.
  std::vector<PendingCall> take_before(std::uint64_t position);
  // Gives the calls whose record ends beyond `position` their whole time again.
  void renew_beyond(std::uint64_t position, TimePoint now);

  TimePoint first_deadline() const {
    return deadlines_.empty() ? kNever : deadlines_.begin()->first;
  }
  // Whether all calls are of procedure 0.
  bool has_only_probes() const;
  std::size_t size() const { return calls_.size(); }

 private:
  std::uint32_t next_xid_;
  std::unordered_map<std::uint32_t, PendingCall> calls_;
  std::set<std::pair<TimePoint, std::uint32_t>> deadlines_;  // of the calls that have one
};

}  // namespace rkv::rpc
