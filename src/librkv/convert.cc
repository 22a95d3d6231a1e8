#include "librkv/convert.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"

namespace rkv::library {
namespace {

constexpr std::chrono::milliseconds kTimeoutMax = std::chrono::hours(365 * 24);

// Between the name of the server and the token in `next` of a page: no name has it.
constexpr char kEndOfServer = ' ';

// The codes of both sides. kConditionFailed has no partner: to src/client, that write went well.
// Neither has kCanceled.
constexpr std::array<std::pair<StatusCode, librkv::Code>, 12> kCodes = {{
    {StatusCode::kOk, librkv::Code::kOk},
    {StatusCode::kNotFound, librkv::Code::kNotFound},
    {StatusCode::kInvalid, librkv::Code::kInvalid},
    {StatusCode::kUnavailable, librkv::Code::kUnavailable},
    {StatusCode::kUnknown, librkv::Code::kUnknown},
    {StatusCode::kDenied, librkv::Code::kDenied},
    {StatusCode::kOverLimit, librkv::Code::kOverLimit},
    {StatusCode::kInternal, librkv::Code::kInternal},
    {StatusCode::kPartlyApplied, librkv::Code::kPartlyApplied},
    {StatusCode::kBusy, librkv::Code::kBusy},
    {StatusCode::kExpired, librkv::Code::kExpired},
    {StatusCode::kRevisionGone, librkv::Code::kRevisionGone},
}};

void take_outcome(const client::Outcome& outcome, librkv::Result* result) {
  take_status(outcome.status, result);
  result->server = outcome.server;
  result->revision = outcome.position;
}

client::Compare::Relation relation_of(librkv::Relation relation) {
  switch (relation) {
    case librkv::Relation::kEqual:
      return client::Compare::Relation::kEqual;
    case librkv::Relation::kNotEqual:
      return client::Compare::Relation::kNotEqual;
    case librkv::Relation::kLess:
      return client::Compare::Relation::kLess;
    case librkv::Relation::kGreater:
      return client::Compare::Relation::kGreater;
  }
  RKV_CHECK(false, "relation out of range");
}

client::Compare compare_of(const librkv::Compare& compare) {
  using Target = client::Compare::Target;
  const client::Compare::Relation relation = relation_of(compare.relation);
  switch (compare.kind) {
    case librkv::Compare::Kind::kExists:
      return client::Compare::exists(compare.key);
    case librkv::Compare::Kind::kAbsent:
      return client::Compare::absent(compare.key);
    case librkv::Compare::Kind::kVersion:
      return {compare.key, Target::kVersion, relation, compare.version, {}};
    case librkv::Compare::Kind::kCreated:
      return {compare.key, Target::kCreated, relation, compare.version, {}};
    case librkv::Compare::Kind::kModified:
      return {compare.key, Target::kModified, relation, compare.version, {}};
    case librkv::Compare::Kind::kLease:
      return {compare.key, Target::kLease, relation, compare.version, {}};
    case librkv::Compare::Kind::kValue:
      return {compare.key, Target::kValue, relation, 0, compare.value};
  }
  RKV_CHECK(false, "kind of compare out of range");
}

client::Consistency consistency_of(librkv::Consistency consistency) {
  switch (consistency) {
    case librkv::Consistency::kLinearizable:
      return client::Consistency::kLinearizable;
    case librkv::Consistency::kSequential:
      return client::Consistency::kSequential;
    case librkv::Consistency::kEventual:
      return client::Consistency::kEventual;
  }
  RKV_CHECK(false, "consistency out of range");
}

}  // namespace

StatusCode status_code_of(librkv::Code code) {
  for (const auto& [ours, theirs] : kCodes) {
    if (theirs == code) return ours;
  }
  return StatusCode::kOk;
}

Duration duration_of(std::chrono::milliseconds time) {
  if (time.count() < 0) return {1};
  return milliseconds(std::min(time, kTimeoutMax).count());
}

Result<client::Target> target_of(Result<std::vector<client::Server>> servers,
                                 const librkv::ClientOptions& options, const net::TlsFiles& tls) {
  if (!servers.ok()) return servers.status();
  return client::Target::load(std::move(servers).value(),
                              options.udp ? net::Transport::kUdp : net::Transport::kTcp, tls);
}

client::ClientOptions client_options_of(const librkv::ClientOptions& options) {
  return {.timeout = duration_of(options.timeout), .prefers_leader = true, .is_large = false};
}

client::CallOptions call_options_of(std::chrono::milliseconds timeout) {
  return {.timeout = duration_of(timeout), .wants_leases = true};
}

client::CallOptions call_options_of(const librkv::ReadOptions& options) {
  return {duration_of(options.timeout), consistency_of(options.consistency),
          duration_of(options.max_staleness), true, true};
}

client::CallOptions call_options_of(const librkv::ListOptions& options) {
  return call_options_of(
      librkv::ReadOptions{options.timeout, options.consistency, options.max_staleness});
}

client::WriteConditions conditions_of(const librkv::WriteOptions& options) {
  return {options.if_absent, options.if_version, options.if_value, options.wants_previous,
          options.lease};
}

client::Step step_of(const librkv::Step& step) {
  switch (step.kind) {
    case librkv::Step::Kind::kGet:
      return client::Step::get(step.key);
    case librkv::Step::Kind::kPut:
      return {client::Step::Kind::kPut, step.key, step.value, 0, step.wants_previous, step.lease};
    case librkv::Step::Kind::kDel:
      return client::Step::del(step.key, step.wants_previous);
    case librkv::Step::Kind::kIncr:
      return client::Step::incr(step.key, step.amount);
    case librkv::Step::Kind::kAppend:
      return client::Step::append(step.key, step.value);
    case librkv::Step::Kind::kDelRange:
      return client::Step::del_range(step.key, step.value);
  }
  RKV_CHECK(false, "kind of step out of range");
}

client::Transaction transaction_of(const librkv::Transaction& transaction) {
  client::Transaction made;
  for (const librkv::Compare& each : transaction.compares) {
    made.compares.push_back(compare_of(each));
  }
  for (const librkv::Step& each : transaction.then) made.then.push_back(step_of(each));
  for (const librkv::Step& each : transaction.otherwise) made.otherwise.push_back(step_of(each));
  return made;
}

client::RangeQuery query_of(const librkv::Range& range, const librkv::ListOptions& options,
                            std::string_view next) {
  client::RangeQuery query;
  query.range = {range.first, range.end};
  query.reverse = options.reverse;
  query.what = options.keys_only ? client::RangeWhat::kKeys : client::RangeWhat::kEntries;
  query.limit = options.limit;
  query.revision = options.revision;
  const std::size_t end = std::min(next.find(kEndOfServer), next.size());
  query.server = next.substr(0, end);
  query.token = next.substr(std::min(end + 1, next.size()));
  return query;
}

librkv::Entry entry_of(client::Entry entry) {
  return {std::move(entry.value), entry.version, entry.created, entry.modified, entry.lease};
}

std::optional<librkv::Entry> entry_of(std::optional<client::Entry> entry) {
  if (!entry) return std::nullopt;
  return entry_of(*std::move(entry));
}

void take_status(const Status& status, librkv::Result* result) {
  for (const auto& [ours, theirs] : kCodes) {
    if (ours == status.code()) result->code = theirs;
  }
  result->reason = status.reason();
}

librkv::ReadResult result_of(client::ReadOutcome outcome) {
  librkv::ReadResult result;
  take_outcome(outcome, &result);
  result.entry = entry_of(std::move(outcome.entry));
  return result;
}

librkv::ReadManyResult result_of(client::ReadManyOutcome outcome) {
  librkv::ReadManyResult result;
  take_outcome(outcome, &result);
  for (auto& entry : outcome.entries) result.entries.push_back(entry_of(std::move(entry)));
  result.at_once = outcome.at_once;
  return result;
}

librkv::CountResult result_of(const client::CountOutcome& outcome) {
  librkv::CountResult result;
  take_outcome(outcome, &result);
  if (result.ok()) result.count = outcome.count;
  return result;
}

librkv::CountResult result_of(const client::RemoveRangeOutcome& outcome) {
  librkv::CountResult result;
  take_outcome(outcome, &result);
  result.count = outcome.removed;
  result.at_once = outcome.at_once;
  return result;
}

librkv::ReplicasResult result_of(const Result<client::ReplicaList>& list) {
  librkv::ReplicasResult result;
  take_status(list.status(), &result);
  if (!list.ok()) return result;
  result.server = list.value().server;
  for (const ReplicaAddress& each : list.value().replicas) {
    result.replicas.push_back({each.id.value, each.host, each.client_port});
  }
  return result;
}

librkv::WriteResult result_of(client::WriteOutcome outcome) {
  librkv::WriteResult result;
  take_outcome(outcome, &result);
  if (outcome.status.ok() && !outcome.condition_held) {
    result.code = librkv::Code::kConditionFailed;
    result.reason = outcome.previous ? "the condition does not hold: the key has version " +
                                           std::to_string(outcome.previous->version)
                                     : "the condition does not hold: there is no such key";
  }
  result.version = outcome.key_version;
  result.previous = entry_of(std::move(outcome.previous));
  result.number = outcome.number;
  return result;
}

librkv::BatchResult result_of(std::vector<client::WriteOutcome> outcomes) {
  librkv::BatchResult result;
  result.writes.reserve(outcomes.size());
  for (client::WriteOutcome& outcome : outcomes) {
    const bool has_failed = !outcome.status.ok() && outcome.status.code() != StatusCode::kNotFound;
    if (result.ok() && (has_failed || outcome.position >= result.revision)) {
      take_outcome(outcome, &result);
      if (!has_failed) take_status(Status(), &result);
    }
    result.writes.push_back(result_of(std::move(outcome)));
  }
  return result;
}

librkv::TransactResult result_of(client::TransactOutcome outcome) {
  librkv::TransactResult result;
  take_outcome(outcome, &result);
  result.succeeded = outcome.succeeded;
  for (client::StepResult& step : outcome.results) {
    result.steps.push_back(
        {entry_of(std::move(step.entry)), step.version, step.number, step.removed, step.more});
  }
  return result;
}

librkv::Page result_of(client::PageOutcome outcome) {
  librkv::Page page;
  take_outcome(outcome, &page);
  for (client::RangeEntry& each : outcome.entries) {
    page.entries.push_back({std::move(each.key), entry_of(std::move(each.entry))});
  }
  if (!outcome.next.empty()) page.next = outcome.server + kEndOfServer + outcome.next;
  return page;
}

}  // namespace rkv::library
