#include "server/redis/codec.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "server/redis/scripts.h"
#include "store/machine/session_table.h"

namespace rkv::redis {
namespace {

using Outcome = kv::Applied::Outcome;

// Outcomes of the scripts beside those of kv::Applied.
constexpr std::int64_t kFailed = 0;  // with an error of Redis
constexpr std::int64_t kLostSeen = 7;
constexpr std::int64_t kForeign = 8;  // the data of a key was not written by rkv

constexpr std::uint64_t kCountMask = 0xffffffff;

std::string text_of(std::uint64_t number) { return std::to_string(number); }

template <typename Enum>
std::string number_of(Enum value) {
  return std::to_string(static_cast<std::uint32_t>(value));
}

void append_steps(const std::vector<kv::Step>& steps, Arguments* arguments) {
  arguments->push_back(text_of(steps.size()));
  for (const kv::Step& step : steps) {
    arguments->push_back(number_of(step.kind));
    arguments->push_back(step.key);
    arguments->push_back(step.value);
    arguments->push_back(std::to_string(step.amount));
    arguments->push_back(step.wants_entry ? "1" : "0");
  }
}

std::optional<kv::Entry> entry_result_of(const Reply& reply) {
  if (reply.size() == 0) return std::nullopt;
  return kv::Entry{std::string(reply[0].text()), static_cast<std::uint64_t>(reply[1].number()),
                   static_cast<Position>(reply[2].number()),
                   static_cast<Position>(reply[3].number())};
}

kv::StepResult step_result_of(const Reply& reply) {
  kv::StepResult result;
  result.kind = static_cast<kv::Step::Kind>(reply[0].number());
  const auto count = static_cast<std::uint64_t>(reply[1].number());
  switch (result.kind) {
    case kv::Step::Kind::kIncr:
      result.number = reply[2].number();
      break;
    case kv::Step::Kind::kAppend:
      result.size = static_cast<std::uint64_t>(reply[2].number());
      break;
    case kv::Step::Kind::kDelRange:
      result.removed = count;
      result.more = reply[2].number() == 1;
      return result;
    default:
      result.entry = entry_result_of(reply[3]);
      break;
  }
  result.version = count;
  return result;
}

// Why a write is impossible: a word of the scripts, a key, and a detail.
std::string refusal_of(std::string_view what, std::string_view key, std::string_view detail) {
  const std::string value = "the value of " + printable(key);
  if (what == "number") {
    return value + " is \"" + printable(detail) + "\", which is no decimal number of 64 bits";
  }
  if (what == "overflow") {
    return value + " is " + printable(detail) + ", and the sum has more than 64 bits";
  }
  if (what == "value") {
    return value + " would have " + std::string(detail) + " bytes, the limit is " +
           std::to_string(kValueSizeMax);
  }
  if (what == "values") {
    return "the values that the transaction looks at have more than " +
           std::to_string(kTxnValuesSizeMax) + " bytes";
  }
  if (what == "results") {
    return "the results of the transaction's steps have more than " +
           std::to_string(kStepsResultSizeMax) + " bytes";
  }
  return "the operation's sequence is of a session that begins later by the clock of Redis; "
         "SESSION returns the present one";
}

Status listed_without_data(std::string_view key) {
  return Status::internal("the key " + printable(key) +
                          " is listed, but Redis has evicted or removed its data; 'rkv del' of "
                          "that key clears it from the list");
}

Status listed_but_too_long(std::string_view key) {
  return Status::internal("the key " + printable(key) + " is longer than rkv allows, so another " +
                          "program has listed it; remove it from " + std::string(kIndexKey) +
                          " in Redis with ZREM");
}

Status unexpected_reply() {
  return Status::unknown("Redis has sent a reply that rkvd cannot read");
}

// Nothing if no script makes such a reply.
std::optional<kv::StepsResult> steps_of(const Reply& reply) {
  constexpr std::size_t kFirstStep = 4;
  if (reply.size() > kFirstStep + kStepsMax) return std::nullopt;
  kv::StepsResult steps;
  steps.succeeded = reply[3].number() == 1;
  std::size_t size = 0;
  for (std::size_t i = kFirstStep; i < reply.size(); ++i) {
    const std::int64_t kind = reply[i][0].number();
    if (kind < 1 || kind > static_cast<std::int64_t>(kv::Step::Kind::kDelRange))
      return std::nullopt;
    const std::size_t value_size = reply[i][3][0].text().size();
    size += value_size;
    if (value_size > kValueSizeMax || size > kStepsResultSizeMax) return std::nullopt;
    steps.results.push_back(step_result_of(reply[i]));
  }
  return steps;
}

}  // namespace

void append_transaction(const kv::Transaction& transaction, Arguments* arguments) {
  arguments->push_back(text_of(transaction.compares.size()));
  for (const kv::Compare& compare : transaction.compares) {
    const bool is_value = compare.target == kv::Compare::Target::kValue;
    arguments->push_back(compare.key);
    arguments->push_back(number_of(compare.relation));
    arguments->push_back(number_of(compare.target));
    arguments->push_back(is_value ? compare.value : text_of(compare.number));
  }
  append_steps(transaction.then, arguments);
  append_steps(transaction.otherwise, arguments);
}

Status check_id(const OperationId& id) {
  if (id.client == 0 || id.sequence >= id.first_outstanding) return {};
  return {StatusCode::kExpired,
          "the operation's sequence is below its first_outstanding: it was not run now, and it is "
          "unknown whether it was before"};
}

void append_write(const kv::Command& command, Position seen, Arguments* arguments) {
  const OperationId& id = command.operation;
  const std::uint64_t session = kv::epoch_of(id.sequence);
  const std::uint64_t count = id.sequence & kCountMask;
  const std::uint64_t first_kept = count > kRepliesMax ? count - kRepliesMax + 1 : 1;
  const bool is_first_of_session = kv::epoch_of(id.first_outstanding) == session;
  const std::size_t size_at = arguments->size();
  arguments->emplace_back();
  arguments->push_back(text_of(seen));
  arguments->push_back(id.client == 0 ? "" : text_of(id.client));
  arguments->push_back(text_of(session));
  arguments->push_back(text_of(count));
  const std::uint64_t first = is_first_of_session ? id.first_outstanding & kCountMask : 1;
  arguments->push_back(text_of(std::max(first, first_kept)));
  switch (command.kind) {
    case kv::Command::Kind::kPut:
      arguments->insert(arguments->end(), {"put", command.key, command.value});
      break;
    case kv::Command::Kind::kDel:
      arguments->insert(arguments->end(), {"del", command.key});
      break;
    default:
      arguments->push_back("txn");
      append_transaction(*command.transaction, arguments);
      break;
  }
  (*arguments)[size_at] = text_of(arguments->size() - size_at - 1);
}

void append_scan(const kv::Scan& scan, Arguments* arguments) {
  arguments->insert(arguments->end(),
                    {scan.first, scan.end, scan.reverse ? "1" : "0", number_of(scan.what),
                     text_of(scan.entries_max), text_of(scan.size_max)});
}

replica::WriteResult write_result_of(const Reply& reply, bool is_transaction) {
  replica::WriteResult result;
  kv::Applied& applied = result.applied;
  applied.version = static_cast<std::uint64_t>(reply[1].number());
  applied.position = static_cast<Position>(reply[2].number());
  const std::int64_t outcome = reply[0].number();
  if (outcome == kFailed) {
    result.status = status_of_error(reply[3].text());
  } else if (outcome == kLostSeen) {
    result.status = lost_writes();
  } else if (outcome == kForeign) {
    result.status = not_written_by_rkv(reply[3].text());
  } else if (outcome < 0 || outcome > static_cast<std::int64_t>(Outcome::kOverLimit)) {
    result.status = unexpected_reply();
  } else {
    applied.outcome = static_cast<Outcome>(outcome);
  }
  if (applied.outcome == Outcome::kInvalid || applied.outcome == Outcome::kOverLimit) {
    applied.result = std::make_shared<const std::string>(
        refusal_of(reply[3].text(), reply[4].text(), reply[5].text()));
  } else if (is_transaction && outcome == static_cast<std::int64_t>(Outcome::kApplied)) {
    const std::optional<kv::StepsResult> steps = steps_of(reply);
    if (steps) {
      applied.result = std::make_shared<const std::string>(kv::encode_result(*steps));
    } else {
      result.status = unexpected_reply();
    }
  }
  return result;
}

std::optional<kv::Entry> entry_of(std::string_view data) {
  kv::Entry entry;
  const char* at = data.data();
  const char* const end = at + data.size();
  for (std::uint64_t* number : {&entry.version, &entry.created, &entry.modified}) {
    const auto [rest, error] = std::from_chars(at, end, *number);
    if (error != std::errc() || rest == end || *rest != ' ') return std::nullopt;
    at = rest + 1;
  }
  if (static_cast<std::size_t>(end - at) > kValueSizeMax) return std::nullopt;
  entry.value.assign(at, end);
  return entry;
}

Result<kv::ScanPage> page_of(const kv::Scan& scan, const Reply& reply) {
  kv::ScanPage page;
  page.count = static_cast<std::uint64_t>(reply[3].number());
  page.more = reply[4].number() == 1;
  const Reply entries = reply[5];
  for (std::size_t i = 0; i + 1 < entries.size(); i += 2) {
    page.last = entries[i].text();
    if (page.last.size() > kLargeBounds.key_size) return listed_but_too_long(page.last);
    if (scan.what == kv::RangeWhat::kCount) continue;
    std::optional<kv::Entry> entry = entry_of(entries[i + 1].text());
    if (!entry) {
      return entries[i + 1].text().empty() ? listed_without_data(page.last)
                                           : not_written_by_rkv(page.last);
    }
    if (scan.what == kv::RangeWhat::kKeys) entry->value.clear();
    page.entries.push_back(
        {page.last, std::move(entry->value), entry->version, entry->created, entry->modified});
  }
  if ((page.more && page.last.empty()) || page.entries.size() > scan.entries_max) {
    return unexpected_reply();
  }
  return page;
}

State::State(const Reply& reply)
    : position(static_cast<Position>(reply[0].number())), lost(reply[2].text()) {}

bool State::has_lost(Position seen) const {
  const char* at = lost.data();
  const char* const end = at + lost.size();
  while (at < end) {
    Position from = 0;
    Position to = 0;
    at = std::from_chars(at, end, from).ptr;
    if (at < end) at = std::from_chars(at + 1, end, to).ptr + 1;
    if (seen > from && seen < to) return true;
    if (to == 0) return false;  // not as rkv writes it
  }
  return false;
}

Status lost_writes() {
  return {StatusCode::kRevisionGone,
          "Redis has lost writes that this client has seen, in a failover; nothing happened now, "
          "and the next call works with the data that is left"};
}

Status not_written_by_rkv(std::string_view key) {
  return Status::internal("the data of " + printable(key) +
                          " in Redis was not written by rkv; nothing was changed. Remove " +
                          std::string(kDataPrefix) + printable(key) + " in Redis to use the key");
}

std::int64_t copies_in(const Reply& reply) { return reply.is_error() ? 0 : reply.number(); }

bool add_copies(std::int64_t copies, std::uint32_t wanted, replica::WriteResult* result) {
  const bool is_applied = result->status.ok() && result->applied.outcome == Outcome::kApplied;
  if (copies >= wanted || !is_applied) return false;
  result->status = {StatusCode::kPartlyApplied,
                    "the Redis primary has the write, but " + std::to_string(copies) +
                        " replicas have confirmed it, and not " + std::to_string(wanted)};
  return true;
}

std::optional<net::HostPort> target_of(std::string_view redirection, const net::HostPort& from) {
  const std::string_view name = redirection.substr(redirection.rfind(' ') + 1);
  const std::size_t colon = name.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::uint16_t port = 0;
  std::from_chars(name.data() + colon + 1, name.data() + name.size(), port);
  if (port == 0) return std::nullopt;
  std::string_view host = name.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return net::HostPort{host.empty() ? from.host : std::string(host), port};
}

Status status_of_error(std::string_view error) {
  constexpr std::string_view kPassing[] = {"LOADING",  "MASTERDOWN", "BUSY",   "NOREPLICAS",
                                           "MISCONF",  "NOAUTH",     "NOPERM", "WRONGPASS",
                                           "READONLY", "CLUSTERDOWN"};
  if (error.starts_with("OOM")) {
    return Status::unavailable(
        "the memory of Redis is full (maxmemory): it takes only deletes and reads");
  }
  if (error.starts_with("ASK ") || error.starts_with("MOVED ") || error.starts_with("TRYAGAIN") ||
      error.contains(kKeyIsElsewhere)) {
    return Status::unavailable(
        "the slot of the key is moving in the Redis Cluster; if the move was interrupted, "
        "'redis-cli --cluster fix' ends it");
  }
  for (const std::string_view each : kPassing) {
    if (error.starts_with(each)) return Status::unavailable("Redis: " + std::string(error));
  }
  return Status::internal("Redis: " + std::string(error));
}

}  // namespace rkv::redis
