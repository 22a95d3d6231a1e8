#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/xdr.h"
#include "model/kv/entry.h"

namespace rkv::kv {

// The types of this file are encoded as kv_transaction and kv_steps_result in kv.x.

// A condition on one key. kv_compare in kv.x defines each target, also for a missing key.
struct Compare {
  enum class Target : std::uint32_t {
    kExists = 1,
    kVersion = 2,
    kCreated = 3,
    kModified = 4,
    kValue = 5,
    kLease = 6,
  };
  enum class Relation : std::uint32_t { kEqual = 1, kNotEqual = 2, kLess = 3, kGreater = 4 };
  friend constexpr Target last_of(Target /*any*/) { return Target::kLease; }
  friend constexpr Relation last_of(Relation /*any*/) { return Relation::kGreater; }

  std::string key;
  Target target = Target::kExists;
  Relation relation = Relation::kEqual;
  std::uint64_t number = 0;  // the operand, except for kValue, which uses `value`
  std::string value;

  static Compare exists(std::string key) {
    return {std::move(key), Target::kExists, Relation::kEqual, 1, {}};
  }
  static Compare absent(std::string key) {
    return {std::move(key), Target::kExists, Relation::kEqual, 0, {}};
  }
  static Compare version(std::string key, std::uint64_t version) {
    return {std::move(key), Target::kVersion, Relation::kEqual, version, {}};
  }
  static Compare value_is(std::string key, std::string value) {
    return {std::move(key), Target::kValue, Relation::kEqual, 0, std::move(value)};
  }

  bool operator==(const Compare&) const = default;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.key, kLargeBounds.key_size), it.relation, it.target);
    if (it.target == Target::kValue) {
      io(xdr::bytes(it.value, kLargeBounds.value_size));
    } else {
      io(it.number);
    }
  }
};

// One step of a transaction.
struct Step {
  enum class Kind : std::uint32_t {
    kGet = 1,
    kPut = 2,
    kDel = 3,
    kIncr = 4,
    kAppend = 5,
    kDelRange = 6,
  };
  friend constexpr Kind last_of(Kind /*any*/) { return Kind::kDelRange; }

  Kind kind = Kind::kGet;
  std::string key;          // kDelRange: the first key, or empty: from the first key on
  std::string value;        // kPut, kAppend; kDelRange: the end, or empty: to the last key
  std::int64_t amount = 0;  // kIncr
  // kGet: whether to return the value too. kPut and kDel: whether to return the entry before.
  bool wants_entry = false;
  LeaseId lease = 0;  // kPut: the key ends with this lease

  // On the wire, a put with a lease has this kind of its own.
  static constexpr std::uint32_t kPutLeased = 7;

  static Step get(std::string key) { return {Kind::kGet, std::move(key), {}, 0, true}; }
  static Step put(std::string key, std::string value, bool wants_previous = false) {
    return {Kind::kPut, std::move(key), std::move(value), 0, wants_previous};
  }
  static Step del(std::string key, bool wants_previous = false) {
    return {Kind::kDel, std::move(key), {}, 0, wants_previous};
  }
  static Step incr(std::string key, std::int64_t amount) {
    return {Kind::kIncr, std::move(key), {}, amount, false};
  }
  static Step append(std::string key, std::string value) {
    return {Kind::kAppend, std::move(key), std::move(value), 0, false};
  }
  // An empty `end`: to the last key.
  static Step del_range(std::string first, std::string end) {
    return {Kind::kDelRange, std::move(first), std::move(end), 0, false};
  }

  bool operator==(const Step&) const = default;
  static void fields(auto& io, auto& it) {
    std::uint32_t kind = it.lease != 0 ? kPutLeased : static_cast<std::uint32_t>(it.kind);
    io(kind, xdr::bytes(it.key, kLargeBounds.key_size));
    if constexpr (std::remove_cvref_t<decltype(io)>::kReads) {
      if (kind < 1 || kind > kPutLeased) return io.fail("a step is of an unknown kind");
      it.kind = kind == kPutLeased ? Kind::kPut : static_cast<Kind>(kind);
    }
    switch (it.kind) {
      case Kind::kGet:
      case Kind::kDel:
        return io(it.wants_entry);
      case Kind::kPut:
        io(xdr::bytes(it.value, kLargeBounds.value_size), it.wants_entry);
        if (kind != kPutLeased) return;
        io(it.lease);
        if (it.lease == 0) io.fail("a put with a lease has the lease 0");
        return;
      case Kind::kIncr:
        return io(it.amount);
      case Kind::kAppend:
        return io(xdr::bytes(it.value, kLargeBounds.value_size));
      case Kind::kDelRange:
        return io(xdr::bytes(it.value, kLargeBounds.key_size));
    }
  }
};

// Runs the steps of `then` if every compare holds, otherwise those of `otherwise`; all at once.
struct Transaction {
  std::vector<Compare> compares;
  std::vector<Step> then;
  std::vector<Step> otherwise;
  bool operator==(const Transaction&) const = default;
  static void fields(auto& io, auto& it) {
    io(xdr::list(it.compares, kLargeBounds.compares), xdr::list(it.then, kLargeBounds.steps),
       xdr::list(it.otherwise, kLargeBounds.steps));
  }
};

// The result of a step.
struct StepResult {
  Step::Kind kind = Step::Kind::kGet;
  // kGet: the entry. kPut and kDel: the entry before, if it was wanted.
  std::optional<Entry> entry;
  std::uint64_t version = 0;  // the new one; kDel: the removed one, or 0
  std::int64_t number = 0;    // kIncr: the new number
  std::uint64_t size = 0;     // kAppend: bytes of the new value
  std::uint64_t removed = 0;  // kDelRange: keys
  bool more = false;          // kDelRange: the range may have keys left
  bool operator==(const StepResult&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.kind);
    switch (it.kind) {
      case Step::Kind::kGet:
        return io(it.entry);
      case Step::Kind::kPut:
      case Step::Kind::kDel:
        return io(it.version, it.entry);
      case Step::Kind::kIncr:
        return io(it.version, it.number);
      case Step::Kind::kAppend:
        return io(it.version, it.size);
      case Step::Kind::kDelRange:
        return io(it.removed, it.more);
    }
  }
};

// The result of a transaction.
struct StepsResult {
  bool succeeded = false;  // every compare held: the results are those of `then`
  std::vector<StepResult> results;
  bool operator==(const StepsResult&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.succeeded, xdr::list(it.results, kLargeBounds.steps));
  }
};
// If an entry has a lease, the leases of all results follow, as a list.
std::string encode_result(const StepsResult& result);
// kInvalid, with a reason, if the bytes are not exactly one result.
Result<StepsResult> decode_result(std::string_view bytes);

// Checks all limits. Returns kInvalid or kOverLimit, with a reason, if one is exceeded. The total
// size is checked by fits_command().
Status validate_transaction(const Transaction& transaction, const Bounds& bounds = kPlainBounds);

// Whether no step of it writes.
bool only_reads(const Transaction& transaction);

// Whether it needs one order of all writes, because it uses revisions or removes a range.
bool needs_total_order(const Transaction& transaction);

// The lease of its first put that has one; 0 if there is none.
LeaseId first_lease_of(const Transaction& transaction);
// Whether it puts a key on a lease, or compares a key's lease.
bool uses_leases(const Transaction& transaction);
// The lease of the entry of each result; empty if none has one.
std::vector<LeaseId> leases_of(const std::vector<StepResult>& results);
// The reverse; leases beyond the results are ignored.
void set_leases(std::span<const LeaseId> leases, std::vector<StepResult>& results);

// Every key that the transaction names, each once, in bytewise order; not the keys of a range.
std::vector<std::string> keys_of(const Transaction& transaction);
// The keys whose values it needs: to compare them, to add or append to them, or to return them.
std::set<std::string, std::less<>> keys_of_values(const Transaction& transaction);
// The bytes of all keys and values in it.
std::size_t size_of_data(const Transaction& transaction);

}  // namespace rkv::kv
