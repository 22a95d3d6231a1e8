#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "base/parse_number.h"
#include "client/core/client.h"
#include "model/kv/command.h"
#include "model/kv/lease.h"
#include "rkv/handlers.h"
#include "rkv/history/delete_guard.h"
#include "rkv/io/output.h"
#include "rkv/io/stop_signals.h"
#include "rkv/keys/entry_output.h"
#include "rkv/syntax/selection.h"
#include "rkv/syntax/value_argument.h"

namespace rkv::cli {
namespace {

client::WriteConditions conditions_of(const Options& options) {
  return {options.if_absent, options.if_version, options.if_value, options.prev, options.lease};
}

Json write_json(const std::string& key, const client::WriteOutcome& outcome) {
  Json object;
  add_bytes(object, "key", key);
  object["version"] = outcome.key_version;
  return object;
}

// Adds the last fields, which every write has.
std::string json_text(Json object, const client::Outcome& outcome) {
  object["position"] = outcome.position;
  object["server"] = outcome.server;
  return to_text(object);
}

Json previous_json(const std::optional<client::Entry>& previous) {
  return previous ? entry_json(*previous) : Json();
}

std::string previous_line(const std::optional<client::Entry>& previous) {
  if (!previous) return "previous: none\n";
  return fmt::format("previous: version {}, {}\n", previous->version, on_one_line(previous->value));
}

// Which condition does not hold, and the present version.
std::string why_not_done(const Options& options, const std::optional<client::Entry>& there) {
  if (!there) return "there is no such key";
  if (options.if_absent) return fmt::format("the key exists, version {}", there->version);
  if (options.if_version && *options.if_version != there->version) {
    return *options.if_version == 0
               ? fmt::format("the key exists, version {}", there->version)
               : fmt::format("the version is {}, not {}", there->version, *options.if_version);
  }
  return fmt::format("the value differs, version {}", there->version);
}

// Reports a put or del whose condition does not hold.
ExitStatus report_not_done(const Options& options, const client::WriteOutcome& outcome) {
  if (options.format == OutputFormat::kJson) {
    Json object;
    add_bytes(object, "key", options.arguments[0]);
    object["done"] = false;
    object["version"] = outcome.previous ? outcome.previous->version : 0;
    if (options.prev) object["previous"] = previous_json(outcome.previous);
    write_output(json_text(std::move(object), outcome));
  } else if (options.prev) {
    write_output(previous_line(outcome.previous));
  }
  write_error(
      fmt::format("{}: not done: {}", options.command, why_not_done(options, outcome.previous)));
  return kExitNotFound;
}

// Reports the result of a put or del.
ExitStatus show_outcome(const Options& options, const client::WriteOutcome& outcome,
                        const std::string& line) {
  if (!outcome.status.ok()) return report(options.command, outcome.status);
  if (!outcome.condition_held) return report_not_done(options, outcome);
  if (options.format == OutputFormat::kJson) {
    Json object = write_json(options.arguments[0], outcome);
    if (options.lease != 0) object["lease"] = kv::lease_name(options.lease);
    if (options.prev) object["previous"] = previous_json(outcome.previous);
    write_done(json_text(std::move(object), outcome));
    return kExitOk;
  }
  write_done(line);
  if (options.prev) write_done(previous_line(outcome.previous));
  return kExitOk;
}

ExitStatus show_removal(const Options& options, const client::RemoveRangeOutcome& outcome) {
  if (!outcome.status.ok()) return report("del", outcome.status);
  if (options.format != OutputFormat::kJson) {
    write_done(fmt::format("ok, {} removed\n", counted(outcome.removed, "key")));
    return kExitOk;
  }
  Json object;
  add_range(object, options);
  object["removed"] = outcome.removed;
  object["at_once"] = outcome.at_once;
  write_done(json_text(std::move(object), outcome));
  return kExitOk;
}

// A delete of several calls. Each sets the revisions that have removed keys; 0 is not known.
// `may_go_on` runs between two calls.
using MayGoOn = std::function<Status()>;

ExitStatus remove_range(const Options& options, const client::Range& range, client::Client& client,
                        const MayGoOn& may_go_on, Revisions& revisions) {
  const client::RemoveRangeOutcome outcome = client.delete_range(range, options.call(), may_go_on);
  if (outcome.removed > 0) revisions = {outcome.first_position, outcome.position};
  return show_removal(options, outcome);
}

// Removes each key with a call of its own, because that works under every replication.
ExitStatus remove_several(const Options& options, client::Client& client, const MayGoOn& may_go_on,
                          Revisions& revisions) {
  client::WriteOutcome outcome;
  std::uint64_t removed = 0;
  Json missing = Json::array();
  for (const std::string& key : options.arguments) {
    outcome.status = may_go_on();
    if (outcome.status.ok()) outcome = client.del(key, options.call());
    if (outcome.certainty() == Certainty::kUnknown) revisions.last = 0;
    if (outcome.status.ok()) {
      revisions = {++removed == 1 ? outcome.position : revisions.first, outcome.position};
    } else if (outcome.status.code() == StatusCode::kNotFound) {
      Json absent;
      add_bytes(absent, "key", key);
      missing.push_back(std::move(absent));
      write_error(fmt::format("del: not found: {}", on_one_line(key)));
    } else if (removed == 0) {
      return report("del", outcome.status);
    } else {
      return report("del",
                    Status::unknown(fmt::format("{} removed; then {}: {}", counted(removed, "key"),
                                                on_one_line(key), outcome.status.to_string())));
    }
  }
  const ExitStatus status = missing.empty() ? kExitOk : kExitNotFound;
  if (options.format != OutputFormat::kJson) {
    write_done(fmt::format("ok, {} removed\n", counted(removed, "key")));
    return status;
  }
  write_done(json_text({{"removed", removed}, {"missing", std::move(missing)}}, outcome));
  return status;
}

// On a terminal, a signal ends the delete only after the call under way, so that its undo is known.
ExitStatus remove_guarded(const Options& options, const std::optional<client::Range>& range,
                          const Session& session, client::Client& client) {
  DeleteGuard guard(options, session, client);
  Status allowed = guard.look(range ? *range : client::Range::of_key(options.arguments[0]));
  if (allowed.ok() && range) allowed = guard.ask_if_too_large(*range);
  if (!allowed.ok()) return report_not_tried("del", allowed);
  std::optional<StopSignals> signals;
  if (guard.is_active()) signals.emplace();
  const MayGoOn may_go_on = [&signals] { return signals ? StopSignals::check() : Status(); };
  Revisions revisions;
  const ExitStatus status = range ? remove_range(options, *range, client, may_go_on, revisions)
                                  : remove_several(options, client, may_go_on, revisions);
  if (!guard.is_active()) return status;
  if (revisions.first != 0 || status == kExitUnknown) guard.print_undo(revisions);
  flush_output();
  signals.reset();
  StopSignals::raise_last();
  return status;
}

// One call cannot end half way, so the look at the history comes after it.
ExitStatus remove_one(const Options& options, const Session& session, client::Client& client) {
  const std::string& key = options.arguments[0];
  const client::WriteOutcome outcome = client.del(key, conditions_of(options), options.call());
  const ExitStatus status = show_outcome(options, outcome, "ok\n");
  DeleteGuard guard(options, session, client);
  if (status == kExitOk && guard.look(client::Range::of_key(key)).ok()) {
    guard.print_undo({outcome.position, outcome.position});
  }
  return status;
}

// Checks that the arguments and options go together: keys, conditions for one key only, or a range.
Status check_del(const Options& options, bool has_range) {
  if (has_range && !options.arguments.empty()) {
    return Status::invalid("a KEY goes with neither --prefix, --from, --to nor --all");
  }
  if (!has_range && options.arguments.empty()) {
    return Status::invalid("a KEY is missing, or --prefix, --from, --to or --all");
  }
  const bool is_one = options.arguments.size() == 1;
  if (!is_one && (options.if_version || options.if_value || options.prev)) {
    return Status::invalid("conditions and --prev are for one KEY");
  }
  // Before the first key is removed.
  for (const std::string& key : options.arguments) {
    if (Status status = kv::validate_key(key, kLargeBounds); !status.ok()) return status;
  }
  return Status();
}

// The key gets a lease of its own, which is revoked if a condition does not hold.
ExitStatus put_with_ttl(Options options, const std::string& value, client::Client& client) {
  Status status = kv::validate_key(options.arguments[0], kLargeBounds);
  if (status.ok()) status = kv::validate_value(value, kLargeBounds);
  if (!status.ok()) return report_not_tried("put", status);
  const client::NumberOutcome granted =
      client.call(client::Grant{options.ttl.value_or(Duration())}, options.call());
  if (certainty_of(granted.status.code()) == Certainty::kUnknown) {
    return report_not_tried("put", Status::unavailable("no lease was granted in time"));
  }
  if (!granted.status.ok()) return report("put", granted.status);
  options.lease = granted.number;
  const client::WriteOutcome outcome =
      client.put(options.arguments[0], value, conditions_of(options), options.call());
  if (outcome.status.ok() && !outcome.condition_held)
    client.call(client::Revoke{options.lease}, options.call());
  return show_outcome(
      options, outcome,
      fmt::format("ok version {}, lease {}\n", outcome.key_version, kv::lease_name(options.lease)));
}

}  // namespace

ExitStatus run_put(const Options& options, Session& session) {
  if (options.if_absent && (options.if_version || options.if_value)) {
    return report_not_tried("put", Status::invalid("--if-absent goes with no other condition"));
  }
  if (options.ttl && options.lease != 0) {
    return report_not_tried("put", Status::invalid("--ttl makes a new lease: leave out --lease"));
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("put", client.status());
  const Result<std::string> value = value_of(options);
  if (!value.ok()) return report_not_tried("put", value.status());
  if (options.ttl) return put_with_ttl(options, value.value(), *client.value());
  const client::WriteOutcome outcome = client.value()->put(options.arguments[0], value.value(),
                                                           conditions_of(options), options.call());
  return show_outcome(options, outcome, fmt::format("ok version {}\n", outcome.key_version));
}

ExitStatus run_del(const Options& options, Session& session) {
  const Result<std::optional<client::Range>> range = range_to_remove(options);
  if (!range.ok()) return report_not_tried("del", range.status());
  if (const Status status = check_del(options, range.value().has_value()); !status.ok()) {
    return report_not_tried("del", status);
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("del", client.status());
  if (options.arguments.size() == 1) return remove_one(options, session, *client.value());
  return remove_guarded(options, range.value(), session, *client.value());
}

ExitStatus run_incr(const Options& options, Session& session) {
  const std::string text = options.arguments.size() > 1 ? options.arguments[1] : "1";
  const std::optional<std::int64_t> amount = parse_number<std::int64_t>(text);
  if (!amount) {
    return report_not_tried("incr", Status::invalid(fmt::format(
                                        "{} is not a whole number in 64 bits", printable(text))));
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("incr", client.status());
  const client::WriteOutcome outcome =
      client.value()->incr(options.arguments[0], *amount, options.call());
  if (!outcome.status.ok()) return report("incr", outcome.status);
  if (options.format != OutputFormat::kJson) {
    write_done(fmt::format("{}\n", outcome.number));
    return kExitOk;
  }
  Json object = write_json(options.arguments[0], outcome);
  object["number"] = outcome.number;
  write_done(json_text(std::move(object), outcome));
  return kExitOk;
}

ExitStatus run_append(const Options& options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("append", client.status());
  const Result<std::string> value = value_of(options);
  if (!value.ok()) return report_not_tried("append", value.status());
  const client::WriteOutcome outcome =
      client.value()->append(options.arguments[0], value.value(), options.call());
  if (!outcome.status.ok()) return report("append", outcome.status);
  if (options.format != OutputFormat::kJson) {
    write_done(fmt::format("ok version {}, {} bytes\n", outcome.key_version, outcome.size));
    return kExitOk;
  }
  Json object = write_json(options.arguments[0], outcome);
  object["size"] = outcome.size;
  write_done(json_text(std::move(object), outcome));
  return kExitOk;
}

}  // namespace rkv::cli
