#include "client/core/operation_table.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "client/core/call_recorder.h"

namespace rkv::client {
namespace {

// Adds to the reason whether the write happened.
Status with_certainty(const Status& status) {
  switch (status.code()) {
    case StatusCode::kOk:
    case StatusCode::kNotFound:
    case StatusCode::kPartlyApplied:
    case StatusCode::kUnknown:  // the names of these say it
    case StatusCode::kExpired:
      return status;
    default:
      break;
  }
  const bool nothing = certainty_of(status.code()) == Certainty::kNothingHappened;
  return status.with_reason(
      fmt::format("{}; {}", status.reason(), nothing ? "nothing happened" : "outcome unknown"));
}

Status final_status(const Operation& operation, const Status& status) {
  if (!operation.can_end_in_doubt()) return status;
  const bool is_in_doubt = operation.is_repeatable_change && operation.may_have_run &&
                           certainty_of(status.code()) == Certainty::kNothingHappened;
  return is_in_doubt ? Status::unknown(status.reason()) : with_certainty(status);
}

}  // namespace

OperationTable::OperationTable(env::Timers& timers, const ClientOptions& options)
    : timers_(timers), options_(options) {}

Operation* OperationTable::accept(std::unique_ptr<Operation> operation, const Status& refused) {
  const Status status = refused.ok() ? check_room(*operation) : refused;
  if (!status.ok()) {
    refuse(std::move(operation), status);
    return nullptr;
  }
  ++count_;
  bytes_ += operation->size;
  operation->is_counted = true;
  return &add(std::move(operation));
}

Status OperationTable::check_room(const Operation& operation) const {
  if (is_closed_) return Status::unavailable("the client is being closed");
  if (count_ >= options_.operations_max) {
    return {StatusCode::kBusy, fmt::format("this client has {} operations under way, the limit",
                                           options_.operations_max)};
  }
  if (count_ > 0 && bytes_ + operation.size > options_.bytes_max) {
    return {StatusCode::kBusy, fmt::format("this client has operations of {} bytes under way, the "
                                           "limit is {}",
                                           bytes_, options_.bytes_max)};
  }
  return Status();
}

Operation& OperationTable::add(std::unique_ptr<Operation> operation) {
  Operation& taken = *operation;
  const Duration timeout = taken.options.timeout;
  taken.begun = timers_.now();
  taken.deadline = taken.begun + taken.wait + (timeout.ns > 0 ? timeout : options_.timeout);
  operations_.emplace(&taken, std::move(operation));
  if (taken.tag != 0) tagged_.emplace(taken.tag, &taken);
  return taken;
}

Operation* OperationTable::with_tag(std::uint64_t tag) const {
  const auto found = tagged_.find(tag);
  return found == tagged_.end() ? nullptr : found->second;
}

std::unique_ptr<Operation> OperationTable::remove(Operation& operation) {
  const auto found = operations_.find(&operation);
  RKV_CHECK(found != operations_.end(), "an operation ends once");
  std::unique_ptr<Operation> removed = std::move(found->second);
  operations_.erase(found);
  if (removed->tag != 0) tagged_.erase(removed->tag);
  timers_.cancel(std::exchange(removed->timer, 0));
  if (removed->is_counted) {
    --count_;
    bytes_ -= removed->size;
  }
  return removed;
}

void OperationTable::end(Operation& operation, const Status& ending, bool has_slots) const {
  const Status status = final_status(operation, ending);
  if (options_.recorder != nullptr) {
    operation.record(*options_.recorder, {operation.begun, status, operation.answerer.replica,
                                          options_.process, has_slots});
  }
  operation.end(status, operation.answerer);
}

void OperationTable::refuse(std::unique_ptr<Operation> operation, const Status& status) {
  operation->begun = timers_.now();
  refused_.push_back({std::move(operation), status});
  if (!is_closed_) refusal_timer_.start({}, [this] { end_refused(); });
}

void OperationTable::end_refused() {
  while (!refused_.empty()) {
    const Refused refused = std::move(refused_.front());
    refused_.pop_front();
    end(*refused.operation, refused.status, false);
  }
}

}  // namespace rkv::client
