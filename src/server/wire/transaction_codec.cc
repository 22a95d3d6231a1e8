#include "server/wire/transaction_codec.h"

#include <algorithm>
#include <span>
#include <string>

#include "base/check.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "server/wire/wire.h"

namespace rkv::wire {
namespace {

using kv::Compare;
using kv::Step;

// The enums go over the wire by their numbers.
static_assert(static_cast<int>(Compare::Target::kExists) == KV_COMPARE_EXISTS);
static_assert(static_cast<int>(Compare::Target::kVersion) == KV_COMPARE_VERSION);
static_assert(static_cast<int>(Compare::Target::kCreated) == KV_COMPARE_CREATED);
static_assert(static_cast<int>(Compare::Target::kModified) == KV_COMPARE_MODIFIED);
static_assert(static_cast<int>(Compare::Target::kValue) == KV_COMPARE_VALUE);
static_assert(static_cast<int>(Compare::Target::kLease) == KV_COMPARE_LEASE);
static_assert(Step::kPutLeased == KV_STEP_PUT_LEASED);
static_assert(static_cast<int>(Compare::Relation::kEqual) == KV_EQUAL);
static_assert(static_cast<int>(Compare::Relation::kNotEqual) == KV_NOT_EQUAL);
static_assert(static_cast<int>(Compare::Relation::kLess) == KV_LESS);
static_assert(static_cast<int>(Compare::Relation::kGreater) == KV_GREATER);
static_assert(static_cast<int>(Step::Kind::kGet) == KV_STEP_GET);
static_assert(static_cast<int>(Step::Kind::kPut) == KV_STEP_PUT);
static_assert(static_cast<int>(Step::Kind::kDel) == KV_STEP_DEL);
static_assert(static_cast<int>(Step::Kind::kIncr) == KV_STEP_INCR);
static_assert(static_cast<int>(Step::Kind::kAppend) == KV_STEP_APPEND);
static_assert(static_cast<int>(Step::Kind::kDelRange) == KV_STEP_DEL_RANGE);

// The bytes of kv_steps_result besides the results: whether it succeeded, and their number.
constexpr std::size_t kStepsHeadSize = 4 + 4;
// The bytes of the longest result without a value, that of KV_STEP_GET: the kind, whether there is
// an entry, the length of its value, three numbers.
constexpr std::size_t kStepResultSize = 4 + 4 + 4 + 3 * 8;
// The bytes that the entry before a step adds to its result: the value, and the new version.
constexpr std::size_t kEntryReplySizeMax = kValueSizeMax + 8;

// xdr::decode() refuses these numbers too, but its reason does not name them.
Status check_numbers(const kv_compare& wire) {
  const int target = number_of(wire.operand.target);
  if (target < KV_COMPARE_EXISTS || target > KV_COMPARE_LEASE) {
    return Status::invalid("a compare has the unknown target " + std::to_string(target));
  }
  const int relation = number_of(wire.relation);
  if (relation < KV_EQUAL || relation > KV_GREATER) {
    return Status::invalid("a compare has the unknown relation " + std::to_string(relation));
  }
  return {};
}

std::string bytes_of(const kv_transaction& wire) {
  // The routines only read the value when they encode.
  auto* const value = const_cast<kv_transaction*>(&wire);
  std::string bytes(xdr_sizeof(rpc::untyped(xdr_kv_transaction), value), '\0');
  XDR stream;
  xdrmem_create(&stream, bytes.data(), static_cast<u_int>(bytes.size()), XDR_ENCODE);
  RKV_CHECK(xdr_kv_transaction(&stream, value) != FALSE, "a decoded transaction can be encoded");
  return bytes;
}

std::size_t size_max_of(const std::vector<Step>& steps) {
  std::size_t size = kStepsHeadSize;
  for (const Step& step : steps)
    size += kStepResultSize + (step.wants_entry ? kEntryReplySizeMax : 0);
  return size;
}

}  // namespace

Result<kv::Transaction> transaction_from_wire(const kv_transaction& wire) {
  for (const kv_compare& each : std::span(wire.compares.compares_val, wire.compares.compares_len)) {
    if (Status status = check_numbers(each); !status.ok()) return status;
  }
  kv::Transaction transaction;
  const Status status = xdr::decode(bytes_of(wire), transaction);
  if (!status.ok()) return status;
  return transaction;
}

std::size_t steps_result_size_max(const kv::Transaction& transaction) {
  return std::max(size_max_of(transaction.then), size_max_of(transaction.otherwise));
}

OutgoingSteps::OutgoingSteps(std::string_view encoded) {
  XDR stream;
  // The stream only reads the bytes when it decodes.
  xdrmem_create(&stream, const_cast<char*>(encoded.data()), static_cast<u_int>(encoded.size()),
                XDR_DECODE);
  ok_ = xdr_kv_steps_result(&stream, wire_.get()) != FALSE;
  if (!ok_ || XDR_GETPOS(&stream) == encoded.size()) return;
  // Only a result with leases has more bytes than kv_steps_result.
  const Result<kv::StepsResult> steps = kv::decode_result(encoded);
  ok_ = steps.ok();
  if (ok_) leases_ = kv::leases_of(steps.value().results);
}

bool OutgoingSteps::fit_plain_bounds() {
  const auto& [count, results] = wire().results;
  const auto fits = [](const kv_step_result& result) {
    const auto& arms = result.kv_step_result_u;
    const kv_entry_if_there entry = result.kind == KV_STEP_GET   ? arms.get
                                    : result.kind == KV_STEP_PUT ? arms.put.previous
                                    : result.kind == KV_STEP_DEL ? arms.del.previous
                                                                 : kv_entry_if_there{};
    return entry.kv_entry_if_there_u.entry.value.kv_value_len <= kValueSizeMax;
  };
  return count <= kStepsMax && std::ranges::all_of(std::span(results, count), fits);
}

}  // namespace rkv::wire
