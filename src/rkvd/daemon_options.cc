#include "rkvd/daemon_options.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <boost/program_options.hpp>
#include <sstream>
#include <string_view>
#include <typeinfo>

#include "base/bytes.h"
#include "base/election_times.h"
#include "base/plain_text.h"
#include "base/replicas_config.h"
#include "base/version.h"
#include "datadir/first_revision.h"
#include "datadir/join.h"
#include "http/probes.h"
#include "net/listen_address.h"
#include "posix/system.h"
#include "rkvd/daemon_redis_options.h"
#include "rkvd/options_text.h"

namespace po = boost::program_options;

namespace rkv::daemon {
namespace {

constexpr std::string_view kEnvironmentPrefix = "RKVD_";
constexpr std::string_view kFailpointsVariable = "RKVD_FAILPOINTS";
constexpr std::size_t kConfigSizeMax = 1 << 20;
constexpr std::array<std::string_view, 9> kPathOptions = {
    "data-dir", "replicas", "cert", "key", "ca", "peer-cert", "peer-key", "peer-ca", "access"};

constexpr const char* kUsage =
    "rkvd - a replica of rkv, a replicated key-value store that speaks ONC RPC\n"
    "\n"
    "  rkvd --data-dir DIR                                        a single replica on this host\n"
    "  rkvd --id N --replicas FILE --data-dir DIR                 a replica of a cluster\n"
    "  rkvd --id N --replicas FILE --data-dir DIR --create --cluster-id ID\n"
    "                                                             the same, newly created\n"
    "  rkvd --data-dir DIR --join HOST:PORT                       a new replica of a running "
    "cluster\n"
    "  rkvd --replication redis --redis HOST:PORT,...             a gateway to Redis\n"
    "\n"
    "Each option is also an environment variable (--data-dir: RKVD_DATA_DIR) and a key of the\n"
    "configuration file (data-dir = DIR). The command line has precedence over the environment,\n"
    "the environment over the file.\n";

template <typename Number>
po::typed_value<Number>* number(Number* target) {
  return po::value<Number>(target)->default_value(*target)->value_name("N");
}

// Options that still have to be checked or converted.
struct Raw {
  std::string config;
  std::string log_level = "info";
  std::string rpcbind = "auto";
  std::uint32_t rpcbind_check_ms = 30000;
  std::uint32_t idle_timeout_s = 600;
  std::uint32_t record_timeout_s = 30;
  std::uint32_t write_timeout_s = 30;
  std::uint32_t answer_timeout_ms = 2000;
  std::uint32_t heartbeat_ms = kDefaultHeartbeatMs;
  std::uint32_t election_ms = kDefaultElectionMs;
  std::uint32_t request_timeout_ms = kDefaultRequestTimeoutMs;
  std::uint32_t log_keep_mb = 64;
  std::uint32_t history_mb = 64;
  std::uint32_t watches_max = 65536;
  std::uint32_t state_mb_per_s = 40;
  std::uint32_t compare_s = 60;
  std::uint32_t epoch_s = 900;
  std::uint32_t stop_timeout_ms = 5000;
  std::vector<std::string> fail;
};

po::options_description identity_options(Options& options) {
  po::options_description group("Identity");
  auto text = [](std::string* target, const char* name) {
    return po::value<std::string>(target)->value_name(name);
  };
  group.add_options()("id", po::value<std::uint32_t>()->value_name("N"),
                      "the number of this replica in the replicas file")(
      "replicas", text(&options.replicas_file, "FILE"),
      "all replicas of the cluster; without it, a single replica on this host")(
      "data-dir", text(&options.data_dir, "DIR"),
      "where this replica keeps its data (required, except with --replication redis)")(
      "create",
      po::value<bool>(&options.create)
          ->implicit_value(true, "yes")
          ->default_value(false, "no")
          ->value_name("yes|no"),
      "create a new replica in an empty data directory")(
      "cluster-id", text(&options.cluster_id, "ID"),
      "the cluster's id: 32 hexadecimal digits, the same for all its replicas")(
      "restore", text(&options.restore_file, "FILE"),
      "create the replica with the keys of this dump (rkv backup); - is standard input. For a "
      "cluster, give all its replicas the same dump. Later starts with this FILE go on with the "
      "replica's data. Refused if the data directory has other data")(
      "restore-revision", po::value<std::uint64_t>(&options.restore_revision)->value_name("N"),
      "with --restore: the first revision, the same at all replicas. Without it, a single replica "
      "takes 2^20 times the seconds since 2020. Otherwise, and if the dump has reached N, it is "
      "the dump's revision plus 2^40")(
      "join", text(&options.join, "HOST:PORT,..."),
      "create a replica that joins a running cluster, by way of the first of these members that "
      "answers; first name this host with rkv member add. Needs no --replicas. Later starts ask "
      "them for the present members")(
      "recover-alone", po::bool_switch(&options.recover_alone),
      "do not serve, but make the replica in the data directory the only one of a new cluster: for "
      "clusters that have lost too many replicas")("yes", po::bool_switch(&options.yes),
                                                   "do so without asking")(
      "replication", text(&options.replication, "PROTOCOL"),
      "how replicas agree on writes: paxos (the default), 2pc or forward; fixed when the "
      "cluster is created. Or redis: rkvd keeps no data, but Redis does");
  return group;
}

po::options_description network_options(Options& options, Raw& raw) {
  po::options_description group("Network");
  group.add_options()(
      "listen", po::value<std::string>(&options.listen)->value_name("HOST:PORT"),
      "address for clients, instead of that in the replicas file; PORT alone: on all addresses")(
      "peer-listen", po::value<std::string>(&options.peer_listen)->value_name("HOST:PORT"),
      "address for the other replicas, instead of that in the replicas file; without that file, "
      "the port is the one after the client port")(
      "http", po::value<std::string>(&options.http)->value_name("HOST:PORT"),
      "serve a status page, /metrics, /livez and /readyz there; HTTPS with --tls require")(
      "udp", po::value<bool>(&options.udp)->default_value(true, "on")->value_name("on|off"),
      "serve clients over UDP too, at the same port")(
      "rpcbind",
      po::value<std::string>(&raw.rpcbind)->default_value(raw.rpcbind)->value_name("USE"),
      "register the client port with this machine's rpcbind: auto (if there is one), off, or "
      "require (do not start without)")(
      "rpcbind-check-ms", number(&raw.rpcbind_check_ms),
      "check the registration this often, and repeat it if necessary");
  return group;
}

po::options_description limit_options(Options& options, Raw& raw) {
  po::options_description group("Limits and times");
  rpc::ServerLimits& limits = options.client_limits;
  group.add_options()("connections-max", number(&limits.connections_max),
                      "client connections; further ones are closed at once")(
      "connections-per-host-max", number(&limits.connections_per_host_max),
      "the same from one address")(
      "calls-max", number(&limits.calls_max),
      "calls that wait for their answer; further ones are answered BUSY")(
      "call-bytes-max", number(&limits.call_bytes_max),
      "bytes of those calls; further calls are answered BUSY")(
      "calls-per-connection-max", number(&limits.calls_per_connection_max),
      "the same for one connection; further ones are read later")(
      "idle-timeout-s", number(&raw.idle_timeout_s),
      "a connection without calls is closed after this time")(
      "record-timeout-s", number(&raw.record_timeout_s),
      "a connection is closed if a call takes longer to arrive")(
      "write-timeout-s", number(&raw.write_timeout_s),
      "a connection is closed if its client reads no answers for this time")(
      "stop-timeout-ms", number(&raw.stop_timeout_ms), "the longest time that a clean stop takes");
  return group;
}

po::options_description replication_options(Options& options, Raw& raw) {
  po::options_description group("Replication");
  group.add_options()(
      "heartbeat-ms", number(&raw.heartbeat_ms),
      "paxos: the leader sends a message at least this often; at most a third of --election-ms")(
      "election-ms", number(&raw.election_ms),
      "paxos: a replica that hears of no leader campaigns after a random time between this and "
      "twice this; a leader's lease is this long. The same at all replicas")(
      "request-timeout-ms", number(&raw.request_timeout_ms),
      "paxos: the longest time that a call waits for a leader or a majority; 2pc: that a write "
      "waits for other writes or for votes; redis: that a server takes to answer")(
      "coordinator", po::value<std::uint32_t>()->value_name("N"),
      "2pc: this replica coordinates all writes; without it, each replica coordinates the writes "
      "that it is asked for. The same at all replicas")(
      "answer-timeout-ms", number(&raw.answer_timeout_ms),
      "forward, redis: a write is partly applied if another replica takes longer to answer")(
      "epoch-s", number(&raw.epoch_s),
      "paxos, 2pc: a write can be retried for at least this long, and at most about twice as long; "
      "after that a retry is refused as expired")(
      "log-keep-mb", number(&raw.log_keep_mb),
      "paxos: MiB of writes that are kept in memory and in the log for lagging replicas; a replica "
      "that has missed more fetches the whole state of another one")(
      "history-mb", number(&raw.history_mb),
      "paxos: MiB of memory for the latest changes, which watches and reads at a revision need")(
      "watches-max", number(&raw.watches_max),
      "paxos: the most watches that wait at this replica; one host may have half of them")(
      "state-mb-per-s", number(&raw.state_mb_per_s),
      "paxos: the most MiB a second of its state that this replica sends to another one; 0: no "
      "limit")(
      "compare-s", number(&raw.compare_s),
      "paxos: while this replica leads, all compare their states this often, or less often if that "
      "took more than half a percent of a processor; 0: never")(
      "fail",
      po::value<std::vector<std::string>>(&raw.fail)->composing()->value_name("ROLE:UP:DOWN"),
      "for tests: stop this role (paxos: acceptor, proposer, learner; 2pc: coordinator, "
      "participant) at random, on average every UP seconds for DOWN seconds; may be given several "
      "times")("fail-seed", number(&options.fail_seed), "seed of the random times of --fail");
  return group;
}

po::options_description general_options(Raw& raw) {
  po::options_description group("General");
  group.add_options()("config", po::value<std::string>(&raw.config)->value_name("FILE"),
                      "read options from a file: key = value, # or ; before a comment")(
      "log-level",
      po::value<std::string>(&raw.log_level)->default_value(raw.log_level)->value_name("LEVEL"),
      "error, warning, info, or debug (a line for each operation)")("help", "this text")(
      "version", "the version of the program");
  return group;
}

bool is_number(const po::option_description& option) {
  const auto* const value = dynamic_cast<const po::typed_value_base*>(option.semantic().get());
  return value != nullptr && (value->value_type() == typeid(std::uint32_t) ||
                              value->value_type() == typeid(std::uint64_t));
}

// po::store() with further checks: it would take -1 for the highest number that there is.
Status store_checked(po::parsed_options& parsed, po::variables_map& values) {
  for (po::option& given : parsed.options) {
    if (given.string_key.empty()) {
      return Status::invalid(printable(given.value.front()) +
                             " belongs to no option; see rkvd --help");
    }
    if (given.value.empty()) continue;
    std::string& value = given.value.front();
    const std::string& name = given.string_key;
    if (value.starts_with('-') && is_number(parsed.description->find(name, false))) {
      return Status::invalid("--" + name + " " + printable(value) + ": not a number from 0");
    }
    if (std::ranges::count(kPathOptions, name) == 0) continue;
    const std::vector<std::string>& tokens = given.original_tokens;
    const Result<std::string> path = path_meant(tokens.size() > 1 ? tokens[1] : value, value);
    if (!path.ok()) return Status::invalid("--" + name + " " + path.status().reason());
    value = path.value();
  }
  po::store(parsed, values);
  return {};
}

// Turns "RKVD_DATA_DIR" into "data-dir"; empty for variables of other programs.
std::string option_of_variable(std::string_view name) {
  if (!name.starts_with(kEnvironmentPrefix)) return "";
  std::string option = in_lower_case(name.substr(kEnvironmentPrefix.size()));
  std::replace(option.begin(), option.end(), '_', '-');
  return option;
}

// Kubernetes gives each container the addresses of all services, those named rkvd... too:
// RKVD_PORT=tcp://10.0.0.1:7411, RKVD_SERVICE_HOST, RKVD_PORT_7411_TCP_ADDR and so on.
bool is_of_kubernetes(const std::string& option, std::string_view value) {
  constexpr const char* kNames =
      "?(?*-)@(service-host|service-port?(-?*)|port-+([0-9])-@(tcp|udp|sctp)?(-proto|-port|-addr))";
  const bool is_port = option == "port" || option.ends_with("-port");
  return (is_port && value.find("://") != std::string_view::npos) ||
         fnmatch(kNames, option.c_str(), FNM_EXTMATCH) == 0;
}

Status store_environment(const char* const* environment, const po::options_description& known,
                         po::variables_map& values) {
  po::parsed_options parsed(&known);
  for (const char* const* variable = environment; *variable != nullptr; ++variable) {
    const std::string_view line(*variable);
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string name(line.substr(0, equals));
    const std::string value(line.substr(equals + 1));
    const std::string option = option_of_variable(name);
    if (option.empty()) continue;
    if (name == kFailpointsVariable) {
      return Status::invalid(
          "environment variable " + name +
          ": this program arms no failpoints; make FAILPOINTS=1 builds one that does");
    }
    if (known.find_nothrow(option, false) == nullptr) {
      if (is_of_kubernetes(option, value)) continue;
      return Status::invalid(
          fmt::format("environment variable {}: there is no option --{}", name, option));
    }
    if (value.empty()) continue;  // as if it were not set; boost would take it for "yes"
    po::option given(option, {without_quotes(value)});
    given.original_tokens = {name, value};
    parsed.options.push_back(given);
  }
  return store_checked(parsed, values);
}

Status store_config(const std::string& path, const po::options_description& known,
                    po::variables_map& values) {
  const Result<std::string> content = posix::read_file(path, kConfigSizeMax);
  if (!content.ok()) return content.status();
  const Result<std::vector<ConfigLine>> lines = parse_config(content.value(), path);
  if (!lines.ok()) return lines.status();
  po::parsed_options parsed(&known);
  for (const ConfigLine& line : lines.value()) {
    if (known.find_nothrow(line.key, false) == nullptr) {
      return Status::invalid(path + ":" + std::to_string(line.number) + ": there is no option " +
                             printable(line.key));
    }
    if (line.value.empty()) continue;
    po::option given(line.key, {line.value});
    given.original_tokens = {line.key, line.written};
    parsed.options.push_back(given);
  }
  try {
    const Status status = store_checked(parsed, values);
    return status.ok() ? status : Status::invalid(path + ": " + status.reason());
  } catch (const po::error& error) {
    return Status::invalid(path + ": " + error.what());
  }
}

Result<LogLevel> parse_log_level(const std::string& given) {
  const std::string text = in_lower_case(given);
  if (text == "error") return LogLevel::kError;
  if (text == "warning" || text == "warn") return LogLevel::kWarning;
  if (text == "info") return LogLevel::kInfo;
  if (text == "debug") return LogLevel::kDebug;
  return Status::invalid("--log-level " + printable(given) + ": error, warning, info or debug");
}

Result<RpcbindUse> parse_rpcbind_use(const std::string& given) {
  const std::string text = in_lower_case(given);
  if (text == "auto") return RpcbindUse::kAuto;
  if (text == "off" || text == "no" || text == "false") return RpcbindUse::kOff;
  if (text == "require") return RpcbindUse::kRequire;
  return Status::invalid("--rpcbind " + printable(given) + ": auto, off or require");
}

Status check_limits(const Options& options) {
  const rpc::ServerLimits& limits = options.client_limits;
  if (limits.connections_max == 0 || limits.connections_per_host_max == 0 ||
      limits.calls_max == 0 || limits.call_bytes_max == 0 || limits.calls_per_connection_max == 0) {
    return Status::invalid("a limit of 0 would let nothing in");
  }
  return {};
}

// An election timeout must cover a few heartbeats, or a busy machine would start elections without
// need.
Status take_replication(const Raw& raw, Options& options) {
  constexpr std::uint32_t kTimeMax = 60'000;     // milliseconds
  constexpr std::uint32_t kLogKeepMax = 16'384;  // MiB
  if (raw.answer_timeout_ms == 0) return Status::invalid("--answer-timeout-ms must be at least 1");
  if (raw.heartbeat_ms == 0 || raw.election_ms > kTimeMax ||
      raw.election_ms / kHeartbeatsPerElection < raw.heartbeat_ms) {
    return Status::invalid("--heartbeat-ms must be at least 1, and --election-ms at least " +
                           std::to_string(kHeartbeatsPerElection) + " times as much and at most " +
                           std::to_string(kTimeMax));
  }
  if (raw.request_timeout_ms == 0) {
    return Status::invalid("--request-timeout-ms must be at least 1");
  }
  // For an existing replica the protocol may be left out; then it may be paxos.
  const bool has_elections = options.replication.empty() || options.replication == "paxos";
  if (has_elections && raw.request_timeout_ms < raw.election_ms) {
    return Status::invalid(
        "--request-timeout-ms must be at least --election-ms: while a leader is "
        "elected, calls wait");
  }
  constexpr std::uint32_t kEpochMax = 86'400;  // seconds
  if (raw.epoch_s == 0 || raw.epoch_s > kEpochMax) {
    return Status::invalid("--epoch-s must be from 1 to " + std::to_string(kEpochMax));
  }
  options.epoch_age = seconds(raw.epoch_s);
  options.answer_timeout = milliseconds(raw.answer_timeout_ms);
  options.paxos.heartbeat = milliseconds(raw.heartbeat_ms);
  options.paxos.election_min = milliseconds(raw.election_ms);
  options.paxos.election_max = milliseconds(std::int64_t{2} * raw.election_ms);
  options.paxos.lease = options.paxos.election_min;
  if (raw.log_keep_mb == 0 || raw.log_keep_mb > kLogKeepMax) {
    return Status::invalid("--log-keep-mb must be from 1 to " + std::to_string(kLogKeepMax));
  }
  options.paxos.kept_bytes = std::size_t{raw.log_keep_mb} << 20;
  options.history_bytes = std::size_t{raw.history_mb} << 20;
  options.client_limits.parked_max = raw.watches_max;
  options.client_limits.parked_per_host_max = (std::size_t{raw.watches_max} + 1) / 2;
  options.state_bytes_per_second = std::uint64_t{raw.state_mb_per_s} << 20;
  options.compare_interval = seconds(raw.compare_s);
  options.paxos.request_timeout = milliseconds(raw.request_timeout_ms);
  options.twopc.request_timeout = options.paxos.request_timeout;
  options.twopc.vote_timeout = std::min(options.twopc.vote_timeout, options.twopc.request_timeout);
  return {};
}

Status check_listen(const char* name, const std::string& option) {
  if (option.empty()) return {};
  const Status status = net::split_listen_option(option, kDefaultClientPort).status();
  return status.ok() ? status : Status::invalid(name + (" " + status.reason()));
}

Status check_restore(const Options& options) {
  if (options.restore_revision != 0 && options.restore_file.empty()) {
    return Status::invalid("--restore-revision is for --restore only");
  }
  if (options.restore_revision <= datadir::kFirstRevisionMax) return {};
  return Status::invalid("--restore-revision must be at most " +
                         std::to_string(datadir::kFirstRevisionMax));
}

Status take_role_failures(const std::vector<std::string>& texts, Options& options) {
  options.role_failures.reserve(texts.size());
  for (const std::string& text : texts) {
    Result<RoleFailure> failure = parse_role_failure(text);
    if (!failure.ok()) return Status::invalid("--fail " + text + ": " + failure.status().reason());
    options.role_failures.push_back(std::move(failure).value());
  }
  return {};
}

Status complete(const po::variables_map& values, const Raw& raw, const RedisOptionTexts& redis,
                Options& options) {
  if (values.contains("id")) options.id = values["id"].as<std::uint32_t>();
  if (values.contains("coordinator")) {
    options.coordinator = values["coordinator"].as<std::uint32_t>();
  }
  options.replication = in_lower_case(options.replication);
  if (Status status = check_redis_options_apply(values, options); !status.ok()) return status;
  if (options.data_dir.empty() && !uses_redis(options)) {
    return Status::invalid("--data-dir DIR is missing: where this replica keeps its data");
  }
  // The output of uuidgen has dashes.
  std::erase(options.cluster_id, '-');
  const Result<LogLevel> level = parse_log_level(raw.log_level);
  if (!level.ok()) return level.status();
  options.log_level = level.value();
  Status status = take_replication(raw, options);
  if (status.ok()) status = take_role_failures(raw.fail, options);
  if (status.ok()) status = check_restore(options);
  if (status.ok()) status = check_listen("--listen", options.listen);
  if (status.ok()) status = check_listen("--peer-listen", options.peer_listen);
  if (status.ok() && !options.http.empty())
    status = http::addresses_of_http_option(options.http).status();
  if (status.ok() && !options.join.empty()) status = datadir::members_to_ask(options.join).status();
  if (status.ok() && !options.join.empty() && options.create) {
    status = Status::invalid("--create is for a new cluster, and --join for one that runs");
  }
  if (!status.ok()) return status;
  options.client_limits.idle_timeout = seconds(raw.idle_timeout_s);
  options.client_limits.record_timeout = seconds(raw.record_timeout_s);
  options.client_limits.write_timeout = seconds(raw.write_timeout_s);
  options.stop_timeout = milliseconds(raw.stop_timeout_ms);
  const Result<RpcbindUse> rpcbind = parse_rpcbind_use(raw.rpcbind);
  if (!rpcbind.ok()) return rpcbind.status();
  options.rpcbind = rpcbind.value();
  options.rpcbind_check_interval = milliseconds(raw.rpcbind_check_ms);
  if (raw.rpcbind_check_ms == 0) return Status::invalid("--rpcbind-check-ms must be at least 1");
  status = check_limits(options);
  if (status.ok()) status = take_security_options(values, options);
  return status.ok() ? take_redis_options(values, redis, options) : status;
}

}  // namespace

Result<OptionsOutcome> read_options(int argument_count, const char* const* arguments,
                                    const char* const* environment) {
  Options options;
  Raw raw;
  RedisOptionTexts redis;
  po::options_description known;
  known.add(identity_options(options))
      .add(network_options(options, raw))
      .add(security_options(options.security))
      .add(replication_options(options, raw))
      .add(redis_options(redis))
      .add(limit_options(options, raw))
      .add(general_options(raw));
  po::variables_map values;
  try {
    // Shortened names are not accepted.
    const int style = po::command_line_style::unix_style ^ po::command_line_style::allow_guessing;
    po::parsed_options parsed =
        po::command_line_parser(argument_count, arguments).options(known).style(style).run();
    Status status = store_checked(parsed, values);
    if (!status.ok()) return status;
    if (values.contains("help")) {
      std::ostringstream text;
      text << kUsage << known;
      return OptionsOutcome{std::nullopt, text.str()};
    }
    if (values.contains("version")) {
      return OptionsOutcome{std::nullopt, std::string("rkvd ") + kSoftwareVersion + "\n"};
    }
    status = store_environment(environment, known, values);
    if (!status.ok()) return status;
    if (values.contains("config")) {
      status = store_config(values["config"].as<std::string>(), known, values);
      if (!status.ok()) return status;
    }
    po::notify(values);
    status = complete(values, raw, redis, options);
    if (!status.ok()) return status;
  } catch (const po::error& error) {
    return Status::invalid(error.what());
  }
  return OptionsOutcome{options, ""};
}

}  // namespace rkv::daemon
