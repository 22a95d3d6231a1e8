#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "base/limits.h"
#include "base/log_record.h"
#include "replication/paxos/paxos_context.h"

namespace rkv::paxos {

// Answers a Fetch of values that have left the memory, from the log on disk. It has the log read
// for one Fetch at a time. PROTOCOL.txt says why the records that it gets have the chosen values.
class OldValues {
 public:
  static constexpr std::size_t kWaitingMax = 2 * kReplicasMax;  // further ones get no values now

  explicit OldValues(Context& context) : context_(context) {}

  // Up to this slot the log may have votes that lost, and nothing that replaces them.
  void distrust_up_to(Slot slot) { gone_ = slot; }

  // Whether only the disk may have the value of this slot.
  bool may_have(Slot slot) const { return slot > gone_ && slot <= last(); }
  // Answers a Fetch from a slot that it may_have(), now or after read().
  void answer(protocol::CallId call, Slot first);
  // The result of the last ReadLog.
  void read(const std::vector<LogRecord>& records);

 private:
  struct Waiting {
    protocol::CallId call = 0;
    Slot first = 0;
  };

  Slot last() const;
  void read_next();
  void respond(const Waiting& fetch, std::vector<Value> values);

  Context& context_;
  std::deque<Waiting> waiting_;  // the log is being read for the first one
  Slot gone_ = 0;                // the log is not read for slots up to this one
};

}  // namespace rkv::paxos
