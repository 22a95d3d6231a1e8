#pragma once

#include <kv.h>

#include <cstddef>
#include <vector>

#include "base/status.h"
#include "kv/transaction.h"

namespace rkv::wire {

// Converts transactions and their results between kv.x and the domain.

// Copies a transaction from a call. Returns kInvalid, with a reason, if a part of it is of an
// unknown kind. kv::validate_transaction() checks everything else.
Result<kv::Transaction> transaction_from_wire(const kv_transaction& wire);

// The most bytes that kv_steps_result can have for this transaction, in either branch.
std::size_t steps_result_size_max(const kv::Transaction& transaction);

// The results of a transaction's steps, to be sent. wire() refers to memory of this object and of
// `steps`, which must outlive the object.
class OutgoingSteps {
 public:
  explicit OutgoingSteps(const kv::StepsResult& steps);
  OutgoingSteps(const OutgoingSteps&) = delete;
  OutgoingSteps& operator=(const OutgoingSteps&) = delete;
  const kv_steps_result& wire() const { return wire_; }

 private:
  std::vector<kv_step_result> results_;
  kv_steps_result wire_{};
};

}  // namespace rkv::wire
