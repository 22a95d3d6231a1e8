#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "base/env/log_device.h"
#include "base/time.h"
#include "replication/protocol/protocol.h"
#include "server/replica/manager_limits.h"
#include "server/replica/turn_queue.h"
#include "store/cache/store.h"
#include "store/machine/state_machine.h"

namespace rkv::replica {

// Makes the store save its state. Without a log, this makes a turn durable, so it is done at the
// end of each turn. With a log it can wait, and it must wait until the log of the saved writes is
// durable. For one thread.
class StateSaver {
 public:
  // All arguments must outlive the object; `log` may be null.
  StateSaver(kv::Store& store, const kv::StateMachine& state_machine, env::LogDevice* log,
             const protocol::Protocol& protocol, const Limits& limits, TurnQueue& queue);

  // A command of this many bytes is applied.
  void applied(std::size_t size) { unsaved_bytes_ += size; }

  // The limit of kv::StateMachine::Costs::changes until the next save begins or ends.
  std::uint64_t changes_max() const;
  // Saves what is applied in the next turn, or as soon as the present save has ended.
  void save_soon();
  // After the last turn: hands the store all that is applied, if its log is durable. The store
  // writes that before it closes, so the next start need not replay it.
  void save_at_stop();

  // Hashes the state at a position between the last write applied at the call and the last one
  // applied at the callback. Writes that are not saved yet are saved first. If the whole state must
  // be read, calls share that work.
  using HashDone = kv::Store::HashDone;
  void hash(HashDone done, CallerProbe caller);
  // The store has made more writes durable.
  void begin_hashes();

  bool has_work() const { return is_asked_; }
  void begin_turn() { is_asked_ = false; }
  void end_turn(TimePoint now);
  // When to call end_turn(); kNever if nothing waits for time.
  TimePoint next_turn() const { return save_at_; }

 private:
  struct WaitingHash {
    Position after = 0;  // it waits until this position is saved
    HashDone done;
    CallerProbe caller;
  };

  void begin_save(TimePoint now);

  kv::Store& store_;
  const kv::StateMachine& state_machine_;
  env::LogDevice* const log_;
  const protocol::Protocol& protocol_;
  const Limits limits_;
  TurnQueue& queue_;
  Position saving_;                   // the last position of the present or latest save
  std::uint64_t saving_changes_ = 0;  // kv::StateMachine::Costs::changes at that position
  std::uint64_t saving_removed_ = 0;  // kv::StateMachine::removed_key_bytes() there
  bool removes_much_ = false;         // that save does
  std::optional<protocol::SyncPoint> save_after_;  // when to start it; nothing: it has started
  std::size_t unsaved_bytes_ = 0;                  // of commands applied since
  TimePoint unsaved_since_ = kNever;               // when the first of them was applied
  TimePoint save_at_ = kNever;                     // when to save them; kNever during a save
  std::deque<WaitingHash> hashes_;
  bool is_asked_ = false;   // since the last turn
  bool is_wanted_ = false;  // save_soon() was called
};

}  // namespace rkv::replica
