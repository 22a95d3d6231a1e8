#pragma once

#include <cstddef>

#include "base/time.h"
#include "replication/paxos/paxos_context.h"

namespace rkv::paxos {

// Finds out up to which slot every member has learned, and has the learner drop those values from
// memory. It asks in rounds, only while more than Options::always_kept_bytes are kept. If a member
// does not answer, the round drops nothing.
//
// A member reports what it has learned before its log has that, and may forget it in a crash. So a
// round takes effect only when the next one is due. A member that still needs a dropped value gets
// it from the log on disk (old_values.h).
class Census {
 public:
  explicit Census(Context& context) : context_(context) {}

  // Drops values, and begins a round if one is due.
  void flush();
  TimePoint next_tick() const;

  // The question is a Fetch of kSlotMax, which every release answers with its last learned slot.
  static bool has_sent(const Outgoing& fetch) { return fetch.first == kSlotMax; }
  void answered(const FetchedFields& answer);
  void failed();

 private:
  bool is_needed() const;
  void begin_round();

  Context& context_;
  std::size_t unanswered_ = 0;
  Slot lowest_ = 0;        // of the answers in this round; 0 after a failure
  Slot members_slot_ = 0;  // of the list whose members were asked
  TimePoint round_ends_at_ = kLongAgo;
  Slot learned_by_all_ = 0;  // the result of the last round that has ended
};

}  // namespace rkv::paxos
