#pragma once

#include <kv.h>

#include <cstddef>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "model/kv/transaction.h"
#include "rpc/xdr_stream.h"

namespace rkv::wire {

// Converts transactions and their results between kv.x and the domain. Both have the same encoding,
// so the conversion goes through the bytes: model/kv/transaction.h has the only list of the fields.

// Copies a transaction that rpcgen's routine has decoded. Returns kInvalid, with a reason, if a
// part of it is of an unknown kind. kv::validate_transaction() checks everything else.
Result<kv::Transaction> transaction_from_wire(const kv_transaction& wire);

// The most bytes that kv_steps_result can have for this transaction, in either branch.
std::size_t steps_result_size_max(const kv::Transaction& transaction);

// The results of a transaction's steps, to be sent. The object owns a copy of them.
class OutgoingSteps {
 public:
  // `encoded` is what kv::encode_result() returns. Otherwise ok() is false.
  explicit OutgoingSteps(std::string_view encoded);

  bool ok() const { return ok_; }
  const kv_steps_result& wire() { return *wire_; }
  // Whether a client with kPlainBounds can decode them.
  bool fit_plain_bounds();
  // As kv::leases_of() returns them.
  const std::vector<kv::LeaseId>& leases() const { return leases_; }

 private:
  rpc::Decoded<kv_steps_result> wire_{xdr_kv_steps_result};
  std::vector<kv::LeaseId> leases_;
  bool ok_ = false;
};

}  // namespace rkv::wire
