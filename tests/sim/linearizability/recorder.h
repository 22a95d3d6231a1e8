#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "base/check.h"
#include "operation.h"

namespace rkv::linearizability {

// Records a recording as it happens. An operation that is never finished stays unknown. For one
// thread; several threads have one recorder each, with a common clock, and their recordings are
// joined.
class Recorder {
 public:
  using Id = std::size_t;

  // To be called before the request is sent. `argument` is the value of a put.
  Id invoke(std::uint64_t process, Kind kind, std::string key, std::string argument, Time now) {
    RKV_CHECK(kind != Kind::kTransact, "a transaction is invoked with what it is to do");
    Operation& operation = add(process, kind, now);
    operation.key = std::move(key);
    operation.argument = std::move(argument);
    return recording_.size() - 1;
  }
  Id invoke(std::uint64_t process, Transaction transaction, Time now) {
    add(process, Kind::kTransact, now).transaction = std::move(transaction);
    return recording_.size() - 1;
  }

  // To be called once, after the answer has come. If the outcome is unknown, leave the operation
  // unfinished.
  void finish(Id id, Outcome outcome, std::optional<std::uint64_t> version, std::string value,
              Time now) {
    Operation& operation = answer(id, outcome, now);
    operation.version = version;
    operation.value = std::move(value);
  }
  // The same for a transaction that was executed.
  void finish(Id id, TransactionResult result, Time now) {
    answer(id, Outcome::kOk, now).transacted = std::move(result);
  }

  const Recording& recording() const { return recording_; }

 private:
  Operation& add(std::uint64_t process, Kind kind, Time now) {
    Operation& operation = recording_.emplace_back();
    operation.process = process;
    operation.kind = kind;
    operation.invoked = now;
    return operation;
  }

  Operation& answer(Id id, Outcome outcome, Time now) {
    Operation& operation = recording_.at(id);
    RKV_CHECK(operation.returned == kNever && outcome != Outcome::kUnknown && now != kNever,
              "an operation is finished once, with an outcome");
    RKV_CHECK(now >= operation.invoked, "no answer comes before its request");
    operation.returned = now;
    operation.outcome = outcome;
    return operation;
  }

  Recording recording_;
};

}  // namespace rkv::linearizability
