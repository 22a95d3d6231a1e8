#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/ids.h"
#include "store/machine/session_table.h"

namespace rkv::sim {

// The correct answers of a session table, by the rules in store/machine/session_table.h; computed
// from scratch each time.
class SessionModel {
 public:
  explicit SessionModel(const kv::SessionLimits& limits) : limits_(limits) {}

  enum class Verdict {
    kDo,        // the command is executed
    kRepeat,    // the client gets the first result again
    kExpired,   // the command is not executed
    kTooEarly,  // not executed either: its epoch is too far ahead
    kFull,      // not executed either: there is no room
  };
  // The verdict for a command with this id, whose client is not 0.
  Verdict judge(const OperationId& operation) const;
  // The command was executed, and its result has this many bytes.
  void remember(const OperationId& operation, std::size_t told_size);
  // The command that begins an epoch was applied.
  void begin_epoch(std::uint64_t epoch);

  std::uint64_t epoch() const { return epoch_; }

 private:
  struct Session {
    std::uint64_t first_outstanding = 0;
    std::map<std::uint64_t, std::size_t> told_sizes;  // sizes of the remembered results, by
                                                      // sequence
  };

  bool is_over(std::uint64_t sequence) const { return kv::epoch_of(sequence) + 1 < epoch_; }
  void make_room(Session& session, const OperationId& operation) const;
  bool is_full(const OperationId& operation) const;

  const kv::SessionLimits limits_;
  std::map<std::uint64_t, Session> sessions_;
  std::uint64_t epoch_ = 0;
};

}  // namespace rkv::sim
