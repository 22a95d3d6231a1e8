#include "replication/paxos/old_values.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "replication/paxos/paxos_records.h"

namespace rkv::paxos {
namespace {

Slot watermark_in(std::string_view hard_state) {
  return decode_hard_state(hard_state).value_or(HardState()).chosen;
}

}  // namespace

// A state is saved only when its log is durable. So the log has the last records of these slots.
Slot OldValues::last() const {
  const Learner& learner = context_.learner;
  return learner.is_running() ? std::min(learner.truncated(), learner.last_saved()) : 0;
}

void OldValues::answer(protocol::CallId call, Slot first) {
  if (waiting_.size() >= kWaitingMax) return respond({call, first}, {});
  waiting_.push_back({call, first});
  if (waiting_.size() == 1) read_next();
}

void OldValues::read_next() {
  for (; !waiting_.empty() && !may_have(waiting_.front().first); waiting_.pop_front()) {
    respond(waiting_.front(), {});
  }
  if (waiting_.empty()) return;
  const Options& options = context_.options;
  const Slot first = waiting_.front().first;
  const Slot last_wanted = std::min<Slot>(last(), first + options.fetched_values_max - 1);
  context_.effects->emplace_back(
      protocol::ReadLog{{first, last_wanted, options.message_bytes_max, watermark_in}});
}

void OldValues::read(const std::vector<LogRecord>& records) {
  RKV_CHECK(!waiting_.empty(), "the log is read only for a Fetch");
  const Waiting fetch = waiting_.front();
  waiting_.pop_front();
  std::vector<Value> values;
  for (const LogRecord& encoded : records) {
    std::optional<SlotRecord> record = decode_record(encoded);
    if (!record) break;
    RKV_CHECK(record->slot == fetch.first + values.size(), "the records have consecutive slots");
    values.push_back(std::move(record->value));
  }
  // The other replica asks again and again until it has a state. That must not keep the disk busy.
  if (values.empty()) gone_ = std::max(gone_, fetch.first);
  if (!context_.learner.is_running()) values.clear();
  respond(fetch, std::move(values));
  read_next();
}

// The other replica begins to fetch a state if `truncated` includes its slot.
void OldValues::respond(const Waiting& fetch, std::vector<Value> values) {
  const Slot truncated = values.empty() ? gone_ : std::min(gone_, fetch.first - 1);
  context_.respond(fetch.call,
                   std::make_shared<Fetched>(FetchedFields{fetch.first, std::move(values),
                                                           context_.learner.learned(), truncated}));
}

}  // namespace rkv::paxos
