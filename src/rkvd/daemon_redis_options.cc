#include "rkvd/daemon_redis_options.h"

#include <string_view>
#include <utility>

#include "os/config/values.h"
#include "os/net/host_list.h"

namespace po = boost::program_options;

namespace rkv::daemon {
namespace {

constexpr std::uint16_t kRedisPort = 6379;
constexpr std::uint16_t kSentinelPort = 26379;
constexpr std::size_t kServersMax = 64;
constexpr std::uint32_t kCopiesMax = 15;

// Options for data that a replica keeps itself, and for the protocols between replicas.
constexpr const char* kOfReplicas[] = {
    "data-dir",       "create",    "cluster-id",  "restore",     "join",
    "recover-alone",  "yes",       "peer-listen", "coordinator", "heartbeat-ms",
    "election-ms",    "epoch-s",   "log-keep-mb", "history-mb",  "watches-max",
    "state-mb-per-s", "compare-s", "fail",        "fail-seed"};
constexpr const char* kOfRedis[] = {"redis",
                                    "redis-cluster",
                                    "redis-sentinel",
                                    "redis-user",
                                    "redis-password",
                                    "redis-copies",
                                    "redis-sentinel-user",
                                    "redis-sentinel-password",
                                    "redis-allow-eviction",
                                    "redis-allow-no-persistence"};

bool is_given(const po::variables_map& values, const char* name) {
  return values.contains(name) && !values[name].defaulted();
}

Result<std::vector<net::HostPort>> servers_in(const std::string& option, std::string_view list,
                                              std::uint16_t default_port) {
  // The text is not repeated: it may have a password.
  if (list.contains("://")) {
    return Status::invalid(option +
                           " takes HOST:PORT, not a URL such as redis://: give a user with "
                           "--redis-user and a password with RKVD_REDIS_PASSWORD. rkvd uses "
                           "database 0, and no TLS (rediss://)");
  }
  std::vector<net::HostPort> servers;
  std::vector<std::string_view> items = net::list_items(list);
  if (items.back().empty()) items.pop_back();  // the list may be empty, or end with a comma
  for (const std::string_view item : items) {
    const Result<net::HostPort> server = net::parse_host_port(item, default_port);
    if (!server.ok()) return Status::invalid(option + " " + server.status().reason());
    servers.push_back(server.value());
  }
  if (servers.size() > kServersMax) {
    return Status::invalid(option + " has more than " + std::to_string(kServersMax) + " servers");
  }
  return servers;
}

}  // namespace

po::options_description redis_options(redis::Options& options) {
  po::options_description group("Redis (--replication redis)");
  group.add_options()(
      "redis", config::text(nullptr, "HOST:PORT,..."),
      "the Redis servers that keep the data: the primary and its replicas, in any order. A "
      "failover of Redis may lose acknowledged writes; clients that have seen them are told")(
      "redis-cluster", config::text(nullptr, "HOST:PORT,..."),
      "instead of --redis: some servers of a Redis Cluster, which spreads the keys over many")(
      "redis-sentinel", config::text(&options.sentinel_name, "NAME"),
      "the servers of --redis are Sentinels, and know the primary by this name")(
      "redis-user", config::text(&options.login.user, "NAME"),
      "the user of the password, if not the default one")(
      "redis-password", config::text(&options.login.password, "PASSWORD"),
      "better given in the environment or in --config FILE: others can see a command line")(
      "redis-sentinel-user", config::text(&options.sentinel_login.user, "NAME"),
      "the user of --redis-sentinel-password, if not the default one")(
      "redis-sentinel-password", config::text(&options.sentinel_login.password, "PASSWORD"),
      "for Sentinels that ask for one. Without this option they get the user and password of "
      "Redis")(
      "redis-allow-eviction", po::bool_switch(&options.allows_eviction),
      "write to a Redis that evicts keys (maxmemory-policy allkeys-*), although it loses data")(
      "redis-allow-no-persistence", po::bool_switch(&options.allows_no_persistence),
      "write to a Redis without an append-only file and without a replica, although a crash loses "
      "writes")(
      "redis-copies", po::value<std::uint32_t>()->value_name("N"),
      "a write waits until so many replicas of Redis have it; without that, it is partly applied "
      "after --answer-timeout-ms. Without this option 1; 0 with one server that is no cluster");
  return group;
}

Status check_redis_options_apply(const po::variables_map& values, const Options& options) {
  for (const char* const name : kOfRedis) {
    if (!uses_redis(options) && is_given(values, name)) {
      return Status::invalid(std::string("--") + name + " needs --replication redis");
    }
  }
  for (const char* const name : kOfReplicas) {
    if (uses_redis(options) && is_given(values, name)) {
      return Status::invalid(std::string("--") + name +
                             " has no meaning with --replication redis: Redis keeps the data");
    }
  }
  if (is_given(values, "redis-sentinel-user") && !is_given(values, "redis-sentinel-password")) {
    return Status::invalid("--redis-sentinel-user needs --redis-sentinel-password");
  }
  if (is_given(values, "redis-sentinel-password") && !is_given(values, "redis-sentinel")) {
    return Status::invalid("--redis-sentinel-password needs --redis-sentinel");
  }
  return {};
}

Status take_redis_options(const po::variables_map& values, Options& options) {
  if (!uses_redis(options)) return {};
  redis::Options& redis = options.redis;
  const auto text = [&values](const char* name) {
    return values.contains(name) ? values[name].as<std::string>() : "";
  };
  const bool has_sentinels = !redis.sentinel_name.empty();
  const bool is_cluster = !text("redis-cluster").empty();
  if (is_cluster && (has_sentinels || !text("redis").empty())) {
    return Status::invalid("--redis-cluster goes without --redis and --redis-sentinel");
  }
  Result<std::vector<net::HostPort>> servers =
      is_cluster ? servers_in("--redis-cluster", text("redis-cluster"), kRedisPort)
                 : servers_in("--redis", text("redis"), has_sentinels ? kSentinelPort : kRedisPort);
  if (!servers.ok()) return servers.status();
  redis.servers = std::move(servers).value();
  if (redis.servers.empty()) {
    return Status::invalid("--redis HOST:PORT is missing: the servers that keep the data");
  }
  redis.is_cluster = is_cluster;
  if (redis.sentinel_login.password.empty()) redis.sentinel_login = redis.login;
  redis.copies = is_cluster || has_sentinels || redis.servers.size() > 1 ? 1 : 0;
  if (values.contains("redis-copies")) redis.copies = values["redis-copies"].as<std::uint32_t>();
  if (redis.copies > kCopiesMax) {
    return Status::invalid("--redis-copies must be at most " + std::to_string(kCopiesMax));
  }
  redis.copies_timeout = options.answer_timeout;
  redis.answer_timeout = options.paxos.request_timeout;
  redis.writes_waiting_max = options.client_limits.calls_max;
  redis.reads_waiting_max = options.client_limits.calls_max;
  return {};
}

}  // namespace rkv::daemon
