#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <unordered_map>

#include "base/env/timer.h"
#include "base/status.h"
#include "client/core/client_options.h"
#include "client/core/operation.h"

namespace rkv::client {

// Owns the operations of an AsyncClient that are under way, counts them, and refuses those that are
// over a limit of the client. For the loop's thread.
class OperationTable {
 public:
  OperationTable(env::Timers& timers, const ClientOptions& options);
  OperationTable(const OperationTable&) = delete;
  OperationTable& operator=(const OperationTable&) = delete;

  // Takes an operation that the program began. Its time starts now. Returns null if the operation
  // is refused: because of `refused`, if that is a failure, or because of a limit. A refused
  // operation ends in the next turn of the loop, never from within this call.
  Operation* accept(std::unique_ptr<Operation> operation, const Status& refused = Status());
  // Takes an operation of the client itself, which is not counted.
  Operation& add(std::unique_ptr<Operation> operation);
  // Hands an operation over that is to end, and stops its timer. Each one is removed once.
  std::unique_ptr<Operation> remove(Operation& operation);
  // Records how an operation ended, and runs its callback. The reason of a write then says whether
  // it happened. `has_slots`: see CallRecorder::Call.
  void end(Operation& operation, const Status& ending, bool has_slots) const;

  // From now on every operation is refused, and ends in end_refused() only.
  void close() { is_closed_ = true; }
  bool is_closed() const { return is_closed_; }
  void end_refused();
  // Any operation under way; null if there is none.
  Operation* any() const { return operations_.empty() ? nullptr : operations_.begin()->first; }
  // Null if no operation under way has this tag.
  Operation* with_tag(std::uint64_t tag) const;

  // Of the operations that the program began.
  std::size_t count() const { return count_; }
  std::size_t bytes() const { return bytes_; }  // of keys and values

 private:
  struct Refused {
    std::unique_ptr<Operation> operation;
    Status status;
  };

  Status check_room(const Operation& operation) const;
  void refuse(std::unique_ptr<Operation> operation, const Status& status);

  env::Timers& timers_;
  const ClientOptions options_;
  bool is_closed_ = false;
  env::Timer refusal_timer_{timers_};
  std::unordered_map<Operation*, std::unique_ptr<Operation>> operations_;
  std::unordered_map<std::uint64_t, Operation*> tagged_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  std::deque<Refused> refused_;
};

}  // namespace rkv::client
