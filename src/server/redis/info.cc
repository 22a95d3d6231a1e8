#include "server/redis/info.h"

#include <fmt/format.h>

#include <charconv>

#include "base/bytes.h"
#include "model/cluster/reasons.h"

namespace rkv::redis {
namespace {

constexpr std::uint64_t kMajorVersionMin = 7;

}  // namespace

std::string_view field_of(std::string_view info, std::string_view name) {
  std::size_t at = 0;
  while (at < info.size()) {
    std::string_view line = info.substr(at, info.find('\n', at) - at);
    at += line.size() + 1;
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.starts_with(name) && line.substr(name.size()).starts_with(':')) {
      return line.substr(name.size() + 1);
    }
  }
  return {};
}

std::uint64_t number_of(std::string_view info, std::string_view name) {
  const std::string_view text = field_of(info, name);
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string why_unfit(std::string_view info, const Options& options) {
  if (number_of(info, "redis_version") < kMajorVersionMin) {
    return fmt::format("it is Redis {}, and rkvd needs {}.0 or later",
                       printable(field_of(info, "redis_version")), kMajorVersionMin);
  }
  std::string_view mode = field_of(info, "redis_mode");
  if (mode.empty()) mode = field_of(info, "server_mode");  // Valkey
  if (mode == "sentinel") {
    return "it is a Sentinel: give the name of its primary with --redis-sentinel";
  }
  if ((mode == "cluster") == options.is_cluster) return {};
  return options.is_cluster ? "it does not belong to a Redis Cluster: use --redis"
                            : "it belongs to a Redis Cluster: use --redis-cluster";
}

Memory memory_of(std::string_view info, const Options& options) {
  const std::string policy = printable(field_of(info, "maxmemory_policy"));
  const std::uint64_t limit = number_of(info, "maxmemory");
  const bool evicts_all = policy.starts_with("allkeys-");
  if (evicts_all && limit > 0 && !options.allows_eviction) {
    return {fmt::format("{}: it evicts keys (maxmemory-policy {}); set noeviction, or start rkvd "
                        "with --redis-allow-eviction",
                        kRedisTakesNoPuts, policy),
            true};
  }
  if (evicts_all) {
    return {fmt::format("Redis {} (maxmemory-policy {}), so data may be lost; noeviction is safe",
                        limit > 0 ? "evicts keys" : "will evict keys if maxmemory is set", policy)};
  }
  // Redis then makes room at the cost of other programs' keys. Those of rkvd have no TTL.
  if (policy.starts_with("volatile-")) return {};
  // Redis compares these numbers before each command.
  const bool is_full =
      number_of(info, "used_memory") > limit + number_of(info, "mem_not_counted_for_evict");
  if (limit == 0 || !is_full) return {};
  return {fmt::format("{}: its memory is full (maxmemory)", kRedisTakesNoPuts)};
}

std::string why_not_durable(std::string_view info, const Options& options, bool has_had_copy) {
  const bool is_exempt = options.copies > 0 || options.allows_no_persistence || has_had_copy;
  if (is_exempt || field_of(info, "aof_enabled") != "0") return {};
  return fmt::format(
      "{}: it has no append-only file and no replica, so a crash would lose acknowledged writes; "
      "set appendonly yes, or start rkvd with --redis-allow-no-persistence",
      kRedisTakesNoPuts);
}

}  // namespace rkv::redis
