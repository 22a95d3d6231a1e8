#include "rkvd/daemon_options.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <boost/program_options.hpp>

#include "base/plain_text.h"
#include "base/replicas_config.h"
#include "model/cluster/election_times.h"
#include "os/config/reader.h"
#include "os/config/values.h"
#include "os/http/probes.h"
#include "os/net/listen_address.h"
#include "os/net/member_address.h"
#include "os/posix/memory_allowed.h"
#include "rkvd/daemon_redis_options.h"
#include "rkvd/memory_shares.h"
#include "server/datadir/first_revision.h"
#include "server/datadir/join.h"

namespace po = boost::program_options;

namespace rkv::daemon {
namespace {

constexpr const char* kUsage =
    "rkvd - a replica of rkv, a replicated key-value store that speaks ONC RPC\n"
    "\n"
    "  rkvd --data-dir DIR                                        a single replica on this host\n"
    "  rkvd --data-dir DIR --name HOST --join HOST,...            a replica of a cluster\n"
    "  rkvd --data-dir DIR --init                                 founds that cluster, once\n"
    "  rkvd --id N --replicas FILE --data-dir DIR                 a replica of a replicas file\n"
    "  rkvd --id N --replicas FILE --data-dir DIR --create --cluster-id ID\n"
    "                                                             the same, newly created\n"
    "  rkvd --data-dir DIR --join HOST:PORT                       a new replica of a running "
    "cluster\n"
    "  rkvd --replication redis --redis HOST:PORT,...             a gateway to Redis\n"
    "\n"
    "Each option is also an environment variable (--data-dir: RKVD_DATA_DIR) and a key of the\n"
    "configuration file (data-dir = DIR). The command line has precedence over the environment,\n"
    "the environment over the file. Sizes and times may have a unit: 512Mi, 2G, 1h30m, 7d.\n";

constexpr Duration kUnitMs = milliseconds(1);
constexpr Duration kUnitS = seconds(1);
constexpr Duration kUnitHours = seconds(3600);
constexpr std::size_t kUnitMb = 1 << 20;

po::value_semantic* role_failures(std::vector<RoleFailure>* target) {
  const auto take = [target](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      Result<RoleFailure> failure = parse_role_failure(text);
      if (!failure.ok()) throw po::error(text + ": " + failure.status().reason());
      target->push_back(std::move(failure).value());
    }
  };
  auto* const value = po::value<std::vector<std::string>>();
  return value->composing()->value_name("ROLE:UP:DOWN")->notifier(take);
}

po::options_description identity_options(Options& options) {
  po::options_description group("Identity");
  po::options_description_easy_init add = group.add_options();
  add("id", config::optional_number(&options.id),
      "the number of this replica in the replicas file");
  add("replicas", config::path(&options.replicas_file),
      "all replicas of the cluster; without it, a single replica on this host");
  add("data-dir", config::path(&options.data_dir, "DIR"),
      "where this replica keeps its data (required, except with --replication redis)");
  add("create",
      po::value<bool>(&options.create)
          ->implicit_value(true, "yes")
          ->default_value(false, "no")
          ->value_name("yes|no"),
      "create a new replica in an empty data directory");
  add("cluster-id", config::text(&options.cluster_id, "ID"),
      "the cluster's id: 32 hexadecimal digits, the same for all its replicas");
  add("restore", config::text(&options.restore_file, "FILE"),
      "create the replica with the keys of this dump (rkv backup) or of etcd's snapshot; "
      "- is standard input. For a "
      "cluster, give all its replicas the same dump. Later starts with this FILE go on with the "
      "replica's data. Refused if the data directory has other data: rkv restore replaces that");
  add("restore-revision", po::value<std::uint64_t>(&options.restore_revision)->value_name("N"),
      "with --restore: the first revision, the same at all replicas. Without it, a single replica "
      "takes 2^20 times the seconds since 2020. Otherwise, and if the dump has reached N, it is "
      "the dump's revision plus 2^40");
  add("keep-leases", po::bool_switch(&options.keeps_leases),
      "with --restore of a snapshot of rkv-etcd: keep the ids of its leases, for clients that move "
      "here with it. Otherwise the leases get new ids, so that old locks end");
  add("name", po::value<std::string>()->value_name("HOST[:PORT[:PEER_PORT]]"),
      "paxos: the address of this host, as the others call it. With an empty data directory, rkvd "
      "waits for a cluster at the hosts of --join, and joins it or takes its own place again. "
      "Needs --join, and --id is ignored");
  add("reset-command", config::text(&options.reset_command, "TEXT"),
      "with --name: the command that gives this host an empty data directory. rkvd only names it "
      "in "
      "its advice, when its replica was removed from the cluster");
  add("init", po::bool_switch(&options.inits),
      "do not serve, but tell the rkvd that waits in the data directory to found a cluster with "
      "the hosts of its --join. All must be empty. Ends when all of them vote");
  add("join", config::text(&options.join, "HOST:PORT,..."),
      "with --name: all hosts of the cluster, or a name with all their addresses; these may join "
      "by themselves. Without: create a replica that joins by way of the first of these members "
      "that answers; first name this host with rkv member add. Needs no --replicas, and has "
      "precedence over --create and --restore. Later starts ask them for the present members");
  add("recover-alone", po::bool_switch(&options.recover_alone),
      "do not serve, but make the replica in the data directory the only one of a new cluster: for "
      "clusters that have lost too many replicas");
  add("yes", po::bool_switch(&options.yes), "do so without asking");
  add("ignore-running-members", po::bool_switch(&options.ignores_running_members),
      "do so even while other members may serve, as for a drill on a copy of the directory");
  add("replication", config::text(&options.replication, "PROTOCOL"),
      "how replicas agree on writes: paxos (the default), 2pc or forward; fixed when the "
      "cluster is created. Or redis: rkvd keeps no data, but Redis does");
  return group;
}

po::options_description network_options(Options& options) {
  using enum RpcbindUse;
  po::options_description group("Network");
  po::options_description_easy_init add = group.add_options();
  add("listen", config::text(&options.listen, "HOST:PORT"),
      "address for clients, instead of that in the replicas file; PORT alone: on all addresses");
  add("peer-listen", config::text(&options.peer_listen, "HOST:PORT"),
      "address for the other replicas, instead of that in the replicas file; without that file, "
      "the port is the one after the client port");
  add("http", config::text(&options.http, "HOST:PORT"),
      "serve a status page, /metrics, /livez and /readyz there; HTTPS with --tls require");
  add("udp", po::value<bool>(&options.udp)->default_value(true, "on")->value_name("on|off"),
      "serve clients over UDP too, at the same port");
  add("rpcbind",
      config::word(
          &options.rpcbind, "USE", "auto, off or require",
          {{"auto", kAuto}, {"off", kOff}, {"no", kOff}, {"false", kOff}, {"require", kRequire}})
          ->default_value("auto"),
      "register the client port with this machine's rpcbind: auto (if there is one), off, or "
      "require (do not start without)");
  add("rpcbind-check-ms", config::duration(&options.rpcbind_check_interval, kUnitMs, {30000, 1}),
      "check the registration this often, and repeat it if necessary");
  return group;
}

po::options_description limit_options(Options& options) {
  po::options_description group("Limits and times");
  rpc::ServerLimits& limits = options.client_limits;
  po::options_description_easy_init add = group.add_options();
  add("memory-mb", config::size(&options.memory_bytes, kUnitMb, {0}),
      "MiB of memory for this process; 0: half of what its cgroup, ulimit and the machine allow. "
      "Under paxos, data beyond it is read from disk; under 2pc and forward, puts are refused");
  add("connections-max", config::number(&limits.connections_max),
      "client connections; further ones are closed at once");
  add("connections-per-host-max", config::number(&limits.connections_per_host_max),
      "the same from one address");
  add("calls-max", config::number(&limits.calls_max),
      "calls that wait for their answer; further ones are answered BUSY");
  add("call-bytes-max",
      config::size(&limits.call_bytes_max, 1, {limits.call_bytes_max, 0, UINT64_MAX}),
      "bytes of those calls; further calls are answered BUSY. Without this option, an eighth of "
      "--memory-mb if that is less");
  add("calls-per-connection-max", config::number(&limits.calls_per_connection_max),
      "the same for one connection; further ones are read later");
  add("idle-timeout-s", config::duration(&limits.idle_timeout, kUnitS, {600}),
      "a connection without calls is closed after this time");
  add("record-timeout-s", config::duration(&limits.record_timeout, kUnitS, {30}),
      "a connection is closed if a call takes longer to arrive");
  add("write-timeout-s", config::duration(&limits.write_timeout, kUnitS, {30}),
      "a connection is closed if its client reads no answers for this time");
  add("stop-timeout-ms", config::duration(&options.stop_timeout, kUnitMs, {5000}),
      "the longest time that a clean stop takes");
  return group;
}

po::options_description replication_options(Options& options) {
  po::options_description group("Replication");
  po::options_description_easy_init add = group.add_options();
  add("heartbeat-ms", config::duration(&options.paxos.heartbeat, kUnitMs, {kDefaultHeartbeatMs}),
      "paxos: the leader sends a message at least this often; at most a third of --election-ms");
  add("election-ms", config::duration(&options.paxos.election_min, kUnitMs, {kDefaultElectionMs}),
      "paxos: a leader's lease is this long. A replica whose leader is gone campaigns after a "
      "random "
      "time between this and twice this. Slow links need no longer time. The same at all replicas");
  add("request-timeout-ms",
      config::duration(&options.paxos.request_timeout, kUnitMs, {kDefaultRequestTimeoutMs, 1}),
      "paxos: the longest time that a call waits for a leader or a majority; 2pc: that a write "
      "waits for other writes or for votes; redis: that a server takes to answer");
  add("coordinator", config::optional_number(&options.coordinator),
      "2pc: this replica coordinates all writes; without it, each replica coordinates the writes "
      "that it is asked for. The same at all replicas");
  add("answer-timeout-ms", config::duration(&options.answer_timeout, kUnitMs, {2000, 1}),
      "forward, redis: a write is partly applied if another replica takes longer to answer");
  add("epoch-s", config::duration(&options.epoch_age, kUnitS, {900, 1, 86400}),
      "paxos, 2pc: a write can be retried for at least this long, and at most about twice as long; "
      "after that a retry is refused as expired");
  add("log-keep-mb", config::size(&options.paxos.kept_bytes, kUnitMb, {64, 1, 16384}),
      "paxos: MiB of writes that are kept in memory for lagging replicas, and at least as many on "
      "disk; a replica that has missed more fetches the whole state of another one");
  add("history-mb", config::size(&options.history_bytes, kUnitMb, {64}),
      "paxos: MiB of memory for the latest changes, which watches and reads at a revision need");
  add("history-disk-mb", config::size(&options.store_limits.history_disk_bytes, kUnitMb, {4096}),
      "paxos: MiB of disk for earlier changes, and a tenth of the disk at most; 0: none");
  add("history-hours",
      config::duration(&options.store_limits.history_age, kUnitHours, {24, 1, 100'000}),
      "paxos: changes leave the disk and the memory after this time");
  add("compacted-history",
      config::word(&options.store_limits.keeps_compacted, "keep|drop", "it is keep or drop",
                   {{"keep", true}, {"drop", false}}),
      "paxos: keep, the default, leaves the changes below a compaction on disk until those limits, "
      "for rkv undo; drop removes them");
  add("watches-max", config::number(&options.client_limits.parked_max),
      "paxos: the most watches that wait at this replica; one host may have half of them");
  add("state-mb-per-s", config::size(&options.state_bytes_per_second, kUnitMb, {40}),
      "paxos: the most MiB a second of its state that this replica sends to another one; 0: no "
      "limit");
  add("compare-s", config::duration(&options.compare_interval, kUnitS, {60}),
      "paxos, forward: the replicas compare their states this often, or less often if that takes "
      "more than half a percent of a CPU; under forward only while no write is under way. 0: "
      "never");
  add("fail", role_failures(&options.role_failures),
      "for tests: stop this role (paxos: acceptor, proposer, learner; 2pc: coordinator, "
      "participant) at random, on average every UP seconds for DOWN seconds; may be given several "
      "times");
  add("fail-seed", config::number(&options.fail_seed), "seed of the random times of --fail");
  return group;
}

po::options_description general_options(Options& options) {
  using enum LogLevel;
  po::options_description group("General");
  po::options_description_easy_init add = group.add_options();
  add("config", config::text(nullptr, "FILE"),
      "read options from a file: key = value, # or ; before a comment");
  add("log-level",
      config::word(&options.log_level, "LEVEL", "error, warning, info, debug or trace",
                   {{"error", kError},
                    {"warning", kWarning},
                    {"warn", kWarning},
                    {"info", kInfo},
                    {"debug", kDebug},
                    {"trace", kTrace}})
          ->default_value("info"),
      "error, warning, info, debug (a line for each operation), or trace (also for each step of "
      "the protocol)");
  add("check", po::bool_switch(&options.checks),
      "do not serve, but test the options, the replicas file, the certificates, the rules and "
      "the file of --restore. It opens no data directory and no port");
  add("help", "this text");
  add("version", "the version of the program");
  return group;
}

// Refuses all but those of Kubernetes. It gives each container the addresses of all services, those
// named rkvd... too: RKVD_PORT=tcp://10.0.0.1:7411, RKVD_SERVICE_HOST, RKVD_PORT_7411_TCP_ADDR.
Status check_unknown_variable(const config::Variable& variable) {
  const auto& [name, option, value] = variable;
  constexpr const char* kNames =
      "?(?*-)@(service-host|service-port?(-?*)|port-+([0-9])-@(tcp|udp|sctp)?(-proto|-port|-addr))";
  const bool is_port = option == "port" || option.ends_with("-port");
  if (is_port && value.contains("://")) return {};
  if (fnmatch(kNames, option.c_str(), FNM_EXTMATCH) == 0) return {};
  const std::string reason =
      name == "RKVD_FAILPOINTS"
          ? "this program arms no failpoints; make FAILPOINTS=1 builds one that does"
          : "there is no option --" + option;
  return Status::invalid(fmt::format("environment variable {}: {}", name, reason));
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
Status take_replication(Options& options) {
  constexpr std::uint32_t kTimeMax = 60'000;  // milliseconds
  auto& paxos = options.paxos;
  const std::int64_t heartbeat_ms = paxos.heartbeat.ms();
  const std::int64_t election_ms = paxos.election_min.ms();
  if (heartbeat_ms == 0 || election_ms > kTimeMax ||
      election_ms / kHeartbeatsPerElection < heartbeat_ms) {
    return Status::invalid("--heartbeat-ms must be at least 1ms, and --election-ms at least " +
                           std::to_string(kHeartbeatsPerElection) + " times as much and at most " +
                           std::to_string(kTimeMax) + "ms");
  }
  // For an existing replica the protocol may be left out; then it may be paxos.
  const bool has_elections = options.replication.empty() || options.replication == "paxos";
  if (has_elections && paxos.request_timeout < paxos.election_min) {
    return Status::invalid(
        "--request-timeout-ms must be at least --election-ms: while a leader is "
        "elected, calls wait");
  }
  paxos.election_max = paxos.election_min * 2;
  paxos.lease = paxos.election_min;
  options.client_limits.parked_per_host_max =
      options.client_limits.parked_max - options.client_limits.parked_max / 2;
  options.twopc.request_timeout = paxos.request_timeout;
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
  if (options.keeps_leases && options.restore_file.empty()) {
    return Status::invalid("--keep-leases is for --restore only");
  }
  if (options.restore_revision <= posix::kFirstRevisionMax) return {};
  return Status::invalid("--restore-revision must be at most " +
                         std::to_string(posix::kFirstRevisionMax));
}

Status take_name(const po::variables_map& values, Options& options) {
  const std::string text = values.count("name") == 0 ? "" : values["name"].as<std::string>();
  if (text.empty()) return {};
  Result<ReplicaAddress> name = net::parse_member_address(text);
  if (!name.ok()) return Status::invalid("--name: " + name.status().reason());
  if (!options.replication.empty() && options.replication != "paxos") {
    return Status::invalid("--name is for replication paxos only, not for " + options.replication +
                           ": use --replicas FILE");
  }
  if (options.join.empty()) {
    return Status::invalid("--name needs --join: all hosts of the cluster, with this one");
  }
  options.name = std::move(name).value();
  options.id.reset();
  return {};
}

Status complete(const po::variables_map& values, Options& options) {
  options.replication = in_lower_case(options.replication);
  if (Status status = check_redis_options_apply(values, options); !status.ok()) return status;
  if (options.data_dir.empty() && !uses_redis(options)) {
    return Status::invalid("--data-dir DIR is missing: where this replica keeps its data");
  }
  // The output of uuidgen has dashes.
  std::erase(options.cluster_id, '-');
  Status status = take_replication(options);
  if (status.ok()) status = take_name(values, options);
  if (status.ok()) status = check_restore(options);
  if (status.ok()) status = check_listen("--listen", options.listen);
  if (status.ok()) status = check_listen("--peer-listen", options.peer_listen);
  if (status.ok() && !options.http.empty())
    status = http::addresses_of_http_option(options.http).status();
  if (status.ok() && !options.join.empty()) status = datadir::members_to_ask(options.join).status();
  if (status.ok()) status = check_limits(options);
  const auto is_given = [&values](const std::string& name) { return !values[name].defaulted(); };
  if (status.ok()) status = share_memory(options, posix::memory_allowed(), is_given);
  if (status.ok()) status = take_security_options(values, options);
  return status.ok() ? take_redis_options(values, options) : status;
}

}  // namespace

Result<OptionsOutcome> read_options(int argument_count, const char* const* arguments,
                                    const char* const* environment) {
  Options options;
  config::Syntax syntax = {"rkvd", kUsage, po::options_description(), "", check_unknown_variable};
  syntax.known.add(identity_options(options))
      .add(network_options(options))
      .add(security_options(options.security))
      .add(replication_options(options))
      .add(redis_options(options.redis))
      .add(limit_options(options))
      .add(general_options(options));
  const Result<config::Given> given = config::read(syntax, argument_count, arguments, environment);
  if (!given.ok()) return given.status();
  if (!given.value().text.empty()) return OptionsOutcome{std::nullopt, given.value().text};
  const Status status = complete(given.value().values, options);
  if (!status.ok()) return status;
  return OptionsOutcome{options, ""};
}

}  // namespace rkv::daemon
