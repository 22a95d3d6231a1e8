#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "base/failpoint.h"
#include "base/status.h"
#include "server/api/context.h"
#include "server/api/held_writes.h"
#include "server/api/level_gate.h"
#include "server/api/result_shares.h"
#include "server/api/result_sizes.h"
#include "server/api/write_watch.h"
#include "store/machine/lease_evaluation.h"

namespace rkv::api {

// Takes each write that has passed the rules to the backend. On the way a write may wait for the
// level or for its keys, and needs room in memory and in its caller's share. For the loop's thread.
//
// `done(const Status&, const replica::WriteResult&)` runs as in requests.h.
class Writer {
 public:
  explicit Writer(Context& context) : context_(context) {}
  // Under paxos: from now on, writes may have to wait. Both must outlive the object.
  void use_levels(kv::Store& store, LevelGate& gate);

  // Proposes a command. First it may wait for the level, and then among the held writes.
  template <typename Done>
  void submit(const Caller& caller, kv::Command& command, Position seen, DebugLog::Line debug_line,
              Done done);

  // How the writes of clients have ended.
  const WriteWatch& writes() const { return writes_; }
  std::uint64_t writes_store_full() const { return writes_store_full_; }
  // Writes that failed without this leader, or under the one before, are no trouble now.
  void note_new_leader() { writes_.forget_failures(); }

 private:
  using Submitted =
      std::move_only_function<void(const Status& status, const replica::WriteResult& write)>;
  void hold(const Caller& caller, kv::Command command, DebugLog::Line debug_line, Submitted done);
  void await_level(const Caller& caller, kv::Command command, DebugLog::Line debug_line,
                   Submitted done);
  template <typename Done>
  void propose(const Caller& caller, const kv::Command& command, Position seen,
               DebugLog::Line debug_line, Done done);
  // Whether the memory has room for what the command adds. kUnavailable or kOverLimit.
  Status check_memory(const kv::Command& command) const;
  // Fails as check_memory(), or with kBusy: see ResultShares.
  Result<ResultShares::Ticket> take_share(const Caller& caller, const kv::Command& command);
  void note_write(WriteWatch::Kind kind, const Status& status);
  WriteWatch::Kind kind_of(const kv::Command& command) const;

  Context& context_;
  LevelGate* gate_ = nullptr;  // use_levels() sets this and `held_`
  std::optional<HeldWrites> held_;
  ResultShares shares_;
  ResultSizes result_sizes_{draw_seed()};
  WriteWatch writes_;
  std::uint64_t writes_store_full_ = 0;
};

template <typename Done>
void Writer::submit(const Caller& caller, kv::Command& command, Position seen,
                    DebugLog::Line debug_line, Done done) {
  command.is_large = gate_ != nullptr && caller.takes_large && !kv::is_lease_command(command);
  if (gate_ != nullptr && !gate_->has(kLevel050)) {
    await_level(caller, std::move(command), std::move(debug_line), std::move(done));
  } else if (held_ && held_->must_hold(command)) {
    hold(caller, std::move(command), std::move(debug_line), std::move(done));
  } else {
    propose(caller, command, seen, std::move(debug_line), std::move(done));
  }
}

template <typename Done>
void Writer::propose(const Caller& caller, const kv::Command& command, Position seen,
                     DebugLog::Line debug_line, Done done) {
  const Result<ResultShares::Ticket> share = take_share(caller, command);
  if (!share.ok()) {
    context_.debug.end(debug_line, share.status());
    return done(share.status(), replica::WriteResult());
  }
  RKV_FAILPOINT(client_before_write);
  writes_.begin(context_.loop.now());
  context_.backend.write(command, seen,
                         [this, kind = kind_of(command), ticket = share.value(),
                          begun = context_.loop.now(), debug_line = std::move(debug_line),
                          done = std::move(done)](const replica::WriteResult& write) mutable {
                           shares_.end(ticket, write);
                           const Status status = write.status.ok()
                                                     ? context_.rules.status_of(write.applied)
                                                     : write.status;
                           note_write(kind, status);
                           context_.latency.ended(LatencyMeter::kWrite, begun, status);
                           context_.debug.end(debug_line, status);
                           if (RKV_FAILPOINT_FAILS(client_before_answer))
                             return;  // its outcome is unknown then
                           done(status, write);
                           if (status.ok()) RKV_FAILPOINT(client_after_answer);
                         });
}

}  // namespace rkv::api
