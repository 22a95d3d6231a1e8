#include "rkv/syntax/command_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "rkv/syntax/files.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

constexpr double kTimeoutMax = 86400;    // seconds
constexpr double kStalenessMax = 86400;  // seconds
constexpr double kDurationMax = 604800;  // seconds
constexpr std::size_t kReplicasFileSizeMax = 64 * 1024;

Status must_be(const GivenOption& given, std::string_view what) {
  return Status::invalid(fmt::format("{} is {}, but must be {}", given.shown,
                                     given.value.empty() ? "empty" : printable(given.value), what));
}

Status take_seconds(const GivenOption& given, double max, Duration* duration) {
  const std::optional<double> number = parse_number(given.value, 0.001, max);
  if (!number) return must_be(given, fmt::format("seconds from 0.001 to {}", max));
  *duration = Duration{static_cast<std::int64_t>(*number * 1e9)};
  return Status();
}

constexpr std::uint64_t kNoMax = UINT64_MAX;

// `Number` is std::uint64_t, or an optional one.
template <typename Number>
Status take_number(const GivenOption& given, std::uint64_t min, std::uint64_t max, Number* number) {
  const std::optional<std::uint64_t> taken = parse_number(given.value, min, max);
  if (!taken) {
    return must_be(given, max == kNoMax ? fmt::format("a number from {}", min)
                                        : fmt::format("a number from {} to {}", min, max));
  }
  *number = *taken;
  return Status();
}

Status take_transport(const GivenOption& given, Options* options) {
  if (given.value != "tcp" && given.value != "udp") return must_be(given, "tcp or udp");
  options->transport = given.value == "udp" ? net::Transport::kUdp : net::Transport::kTcp;
  return Status();
}

// An unset variable of a script must not switch TLS off.
Status take_tls_file(const GivenOption& given, net::TlsFile* file) {
  if (given.value.empty()) return must_be(given, "a file");
  *file = {given.value, given.shown};
  return Status();
}

Status take_format(const GivenOption& given, Options* options) {
  if (given.value == "simple") {
    options->format = OutputFormat::kSimple;
  } else if (given.value == "table") {
    options->format = OutputFormat::kTable;
  } else if (given.value == "json") {
    options->format = OutputFormat::kJson;
  } else {
    return must_be(given, "simple, table or json");
  }
  return Status();
}

Status take_load_format(const GivenOption& given, Options* options) {
  for (const auto& [name, format] : kLoadFormats) {
    if (given.value != name) continue;
    options->load_format = format;
    return Status();
  }
  return must_be(given, "tsv, csv, env, properties, json, get, consul or etcd");
}

Status take_consistency(const GivenOption& given, Options* options) {
  if (given.value == "linearizable") {
    options->consistency = client::Consistency::kLinearizable;
  } else if (given.value == "sequential") {
    options->consistency = client::Consistency::kSequential;
  } else if (given.value == "eventual") {
    options->consistency = client::Consistency::kEventual;
  } else {
    return must_be(given, "linearizable, sequential or eventual");
  }
  return Status();
}

Status take_bench_option(const GivenOption& given, BenchOptions* options) {
  switch (given.id) {
    case OptionId::kReadsPercent:
      return take_number(given, 0, 100, &options->reads_percent);
    case OptionId::kValueSize:
      return take_number(given, 0, kValueSizeMax, &options->value_size);
    case OptionId::kKeys:
      return take_number(given, 1, BenchOptions::kKeysMax, &options->keys);
    case OptionId::kInFlight:
      return take_number(given, 1, BenchOptions::kInFlightMax, &options->in_flight);
    case OptionId::kConnections:
      return take_number(given, 1, BenchOptions::kConnectionsMax, &options->connections);
    case OptionId::kRate:
      return take_number(given, 1, BenchOptions::kRateMax, &options->rate);
    case OptionId::kDuration:
      options->duration.emplace();
      return take_seconds(given, kDurationMax, &*options->duration);
    case OptionId::kOperations:
      return take_number(given, 1, kNoMax, &options->operations);
    case OptionId::kKeyPrefix:
      options->key_prefix = given.value;
      return Status();
    case OptionId::kPlot:
      options->plot_file = given.value;
      return Status();
    default:
      RKV_CHECK(false, "an option that nobody takes");
  }
}

template <typename T, typename Field>
Status take_parsed(const Result<T>& parsed, Field* field) {
  if (parsed.ok()) *field = parsed.value();
  return parsed.status();
}

Status take_coordination_option(const GivenOption& given, Options* options) {
  switch (given.id) {
    case OptionId::kTtl:
      return take_parsed(parse_ttl(given.shown, given.value), &options->ttl);
    case OptionId::kLease:
      return take_parsed(parse_lease(given.shown, given.value), &options->lease);
    case OptionId::kAt:
      return take_number(given, 1, kNoMax, &options->at);
    case OptionId::kFromRevision:
      return take_number(given, 1, kNoMax, &options->from_revision);
    case OptionId::kInitial:
      options->initial = true;
      return Status();
    case OptionId::kCount:
      return take_number(given, 1, kNoMax, &options->count);
    case OptionId::kKeep:
      options->keep = true;
      return Status();
    default:
      RKV_CHECK(false, "an option that nobody takes");
  }
}

Status take_option(const GivenOption& given, Options* options) {
  switch (given.id) {
    case OptionId::kServers:
      options->servers_text = given.value;
      return Status();
    case OptionId::kReplicas:
      options->replicas_file = given.value;
      return Status();
    case OptionId::kOutput:
      return take_format(given, options);
    case OptionId::kTransport:
      return take_transport(given, options);
    case OptionId::kTimeout:
      return take_seconds(given, kTimeoutMax, &options->timeout);
    case OptionId::kConsistency:
      return take_consistency(given, options);
    case OptionId::kMaxStaleness:
      return take_seconds(given, kStalenessMax, &options->max_staleness);
    case OptionId::kHistory:
      options->history_file = given.value;
      return Status();
    case OptionId::kCa:
      return take_tls_file(given, &options->tls.ca);
    case OptionId::kCert:
      return take_tls_file(given, &options->tls.cert);
    case OptionId::kKey:
      return take_tls_file(given, &options->tls.key);
    case OptionId::kHelp:
      options->help = true;
      return Status();
    case OptionId::kVersion:
      options->version = true;
      return Status();
    case OptionId::kStateHash:
      options->state_hash = true;
      return Status();
    case OptionId::kIfAbsent:
      options->if_absent = true;
      return Status();
    case OptionId::kIfVersion:
      return take_number(given, 0, kNoMax, &options->if_version);
    case OptionId::kIfValue:
      options->if_value = given.value;
      return Status();
    case OptionId::kPrev:
      options->prev = true;
      return Status();
    case OptionId::kTtl:
    case OptionId::kLease:
    case OptionId::kAt:
    case OptionId::kFromRevision:
    case OptionId::kInitial:
    case OptionId::kCount:
    case OptionId::kKeep:
      return take_coordination_option(given, options);
    case OptionId::kPrefix:
      options->prefix = given.value;
      return Status();
    case OptionId::kFrom:
      options->from = given.value;
      return Status();
    case OptionId::kTo:
      options->to = given.value;
      return Status();
    case OptionId::kLimit:
      return take_number(given, 1, kNoMax, &options->limit);
    case OptionId::kKeysOnly:
      options->keys_only = true;
      return Status();
    case OptionId::kCountOnly:
      options->count_only = true;
      return Status();
    case OptionId::kReverse:
      options->reverse = true;
      return Status();
    case OptionId::kNull:
      options->null_ends_keys = true;
      return Status();
    case OptionId::kResume:
      options->resume = true;
      return Status();
    case OptionId::kAll:
      options->all = true;
      return Status();
    case OptionId::kFormat:
      return take_load_format(given, options);
    case OptionId::kHeader:
      if (given.value != "yes" && given.value != "no") return must_be(given, "yes or no");
      options->header = given.value == "yes";
      return Status();
    case OptionId::kSkipHidden:
      options->skip_hidden = true;
      return Status();
    case OptionId::kComments:
      options->comments = true;
      return Status();
    case OptionId::kIgnoreHash:
      options->ignore_hash = true;
      return Status();
    case OptionId::kReplace:
      options->replace = true;
      return Status();
    case OptionId::kWrite:
      options->write = true;
      return Status();
    case OptionId::kOffline:
      options->offline = true;
      return Status();
    case OptionId::kNoWait:
      options->no_wait = true;
      return Status();
    case OptionId::kLost:
      options->lost = true;
      return Status();
    case OptionId::kInit:
      options->init_file = given.value;
      return Status();
    case OptionId::kTimed:
      options->timed = true;
      return Status();
    case OptionId::kReadsPercent:
    case OptionId::kValueSize:
    case OptionId::kKeys:
    case OptionId::kInFlight:
    case OptionId::kConnections:
    case OptionId::kRate:
    case OptionId::kDuration:
    case OptionId::kOperations:
    case OptionId::kKeyPrefix:
    case OptionId::kPlot:
      return take_bench_option(given, &options->bench);
  }
  RKV_CHECK(false, "an option that nobody takes");
}

bool is_given(const std::vector<GivenOption>& given, OptionId id) {
  return std::any_of(given.begin(), given.end(),
                     [&](const GivenOption& each) { return each.id == id; });
}

// The options whose variables are set, except those that the command line has or hides.
std::vector<GivenOption> from_environment(const std::vector<GivenOption>& given) {
  const bool has_places =
      is_given(given, OptionId::kServers) || is_given(given, OptionId::kReplicas);
  std::vector<GivenOption> found;
  for (const OptionSpec& spec : option_table()) {
    if (spec.variable.empty() || is_given(given, spec.id)) continue;
    if (has_places && (spec.id == OptionId::kServers || spec.id == OptionId::kReplicas)) continue;
    const std::string name(spec.variable);
    const char* const text = std::getenv(name.c_str());
    if (text != nullptr && *text != '\0') found.push_back({spec.id, name, text});
  }
  return found;
}

}  // namespace

client::CallOptions Options::call() const {
  client::CallOptions call;
  call.timeout = timeout;
  if (has_option(option_spec(OptionId::kConsistency), command)) call.consistency = consistency;
  if (call.consistency == client::Consistency::kEventual) call.max_staleness = max_staleness;
  call.wants_leases = format == OutputFormat::kJson;
  return call;
}

Result<Duration> parse_ttl(std::string_view name, const std::string& text) {
  constexpr double kMsPerSecond = 1000;
  const std::optional<double> ttl_s =
      parse_number(text, kv::kTtlMsMin / kMsPerSecond, kv::kTtlMsMax / kMsPerSecond);
  if (ttl_s) return milliseconds(std::llround(*ttl_s * kMsPerSecond));
  return must_be({{}, std::string(name), text}, "a number of seconds, from 1 to ten years");
}

Result<kv::LeaseId> parse_lease(std::string_view name, const std::string& text) {
  const std::optional<kv::LeaseId> id = kv::parse_lease_name(text);
  if (id) return *id;
  return must_be({{}, std::string(name), text}, "the id that 'rkv lease grant' has printed");
}

Status apply_options(std::vector<GivenOption> given, Options* options) {
  for (const GivenOption& each : given) {
    if (Status status = take_option(each, options); !status.ok()) return status;
  }
  const bool is_eventual = options->consistency == client::Consistency::kEventual;
  // Only a bound of this line is checked: one from the environment or the shell may be for other
  // commands.
  if (!is_eventual && is_given(given, OptionId::kMaxStaleness)) {
    return Status::invalid("--max-staleness goes with --consistency eventual only");
  }
  options->given = std::move(given);
  return Status();
}

Result<Options> parse_options(int argc, const char* const* argv) {
  std::vector<Word> words;
  for (int i = 1; i < argc; ++i) words.push_back({argv[i], false});
  Result<SplitWords> split = split_options(std::move(words));
  if (!split.ok()) return split.status();
  Options options;
  for (const GivenOption& each : from_environment(split.value().options)) {
    if (Status status = take_option(each, &options); !status.ok()) return status;
  }
  if (Status status = apply_options(std::move(split.value().options), &options); !status.ok()) {
    return status;
  }
  for (Word& word : split.value().rest) options.arguments.push_back(std::move(word.text));
  if (!options.arguments.empty()) {
    options.command = std::move(options.arguments.front());
    options.arguments.erase(options.arguments.begin());
  }
  options.arguments_after_dashes = std::min(split.value().after_dashes, options.arguments.size());
  return options;
}

Status check_options(const Options& options) {
  for (const GivenOption& given : options.given) {
    const OptionSpec& spec = option_spec(given.id);
    if (has_option(spec, options.command)) continue;
    std::string owners(spec.commands);
    for (std::size_t i = 0; (i = owners.find(' ', i)) != std::string::npos; i += 2) {
      owners.replace(i, 1, ", ");
    }
    return Status::invalid(fmt::format("{} is for {} only", given.shown, owners));
  }
  return Status();
}

Result<Cluster> find_cluster(const Options& options) {
  std::vector<ReplicaAddress> listed;
  if (options.replicas_file) {
    const Result<std::string> text = read_file(*options.replicas_file, kReplicasFileSizeMax);
    if (!text.ok()) return Status::invalid(text.status().reason());
    Result<std::vector<ReplicaAddress>> replicas =
        parse_replicas(text.value(), *options.replicas_file);
    if (!replicas.ok()) return replicas.status();
    listed = std::move(replicas).value();
  }
  std::vector<client::Server> asked = client::servers_of(listed);
  if (options.servers_text) {
    Result<std::vector<client::Server>> servers = client::parse_servers(*options.servers_text);
    if (!servers.ok()) return Status::invalid("servers: " + servers.status().reason());
    asked = std::move(servers).value();
  }
  if (asked.empty()) asked.push_back({"127.0.0.1", kDefaultClientPort});
  Result<client::Target> target = client::Target::load(asked, options.transport, options.tls);
  if (!target.ok()) return target.status();
  return Cluster{std::move(target).value(), std::move(listed)};
}

}  // namespace rkv::cli
