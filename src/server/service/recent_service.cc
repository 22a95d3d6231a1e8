#include "server/service/recent_service.h"

#include <algorithm>
#include <ctime>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "os/net/address.h"
#include "os/posix/memory_allowed.h"
#include "server/service/client_call.h"

namespace rkv::service {
namespace {

static_assert(kGatewaysMax == KV_GATEWAYS_MAX && kHappeningsMax == KV_HAPPENINGS_MAX);
constexpr std::uint64_t kRepairShownMs = 3'600'000;

void add_figures(const Metrics& metrics, Recent& recent) {
  for (const MetricFamily& family : metrics.families()) {
    if (family.name == "rkv_sync_duration_seconds") {
      const LatencyCounts syncs = family.histogram();
      recent.syncs = std::reduce(syncs.counts.begin(), syncs.counts.end());
      recent.sync_us = static_cast<std::uint64_t>(syncs.sum_s * 1e6);
    }
    if (family.name != "rkv_calls_ended_total") continue;
    family.read([&recent](std::initializer_list<std::string_view> labels, double calls) {
      const std::string_view status = labels.begin()[1];
      if (status == "ok" || status == "not_found") return;
      recent.failed_calls += static_cast<std::uint64_t>(calls);
    });
  }
}

std::uint64_t seconds_since_1970() { return static_cast<std::uint64_t>(std::time(nullptr)); }

void hear_gateway(const auto& args, const api::Caller& caller, TimePoint now, GatewayList& list) {
  // The address of a datagram can be forged.
  if (caller.transport != net::Transport::kTcp) return;
  if (args.gateway_port == 0 || args.gateway_port > UINT16_MAX) return;
  const std::string named = printable(args.gateway_host, kHostSizeMax);
  list.heard(net::join_host_port(named.empty() ? caller.address.host() : named,
                                 static_cast<std::uint16_t>(args.gateway_port)),
             now);
}

// The result refers to `seen`.
std::vector<kv_gateway> gateways_to_wire(const std::vector<SeenGateway>& seen) {
  std::vector<kv_gateway> gateways;
  gateways.reserve(seen.size());
  for (const auto& [address, age_ms] : seen) {
    gateways.push_back({wire::string_to_wire(address), age_ms});
  }
  return gateways;
}

}  // namespace

RecentService::RecentService(const api::Requests& requests, Metrics& metrics, net::EventLoop& loop)
    : requests_(requests), metrics_(metrics), loop_(loop) {
  constexpr Metric::Shown kShown = Metric::Shown::kNowhere;
  metrics.add_gauge(
      "gateways", "gateways for etcd's clients that have called in the last hour",
      [this] { return gateways_.at(loop_.now()).size(); }, kShown);
  metrics.add_gauge(
      "gateways_silent", "known gateways that have not called for 10 s",
      [this] { return std::ranges::count_if(gateways_.at(loop_.now()), &SeenGateway::is_silent); },
      kShown);
  metrics.add_gauge(
      "gateways_failing", "gateways that report that most of their calls fail",
      [this] { return own_notes().failing_gateways.size(); }, kShown);
  metrics.add_gauge(
      "last_backup_time_seconds", "when the last backup ended, in seconds since 1970; 0: never",
      [this] { return backup_at_s_; }, kShown);
  metrics.add_gauge(
      "state_repaired", "1 if a damaged or wrong state was replaced in the last hour",
      [this] {
        return std::ranges::any_of(requests_.logger().happenings(), [](const Happening& each) {
          return each.text == kRepairHappening && each.age_ms < kRepairShownMs;
        });
      },
      kShown);
}

Recent RecentService::report() const {
  Recent recent{.gateways = gateways_.at(loop_.now()),
                .happenings = requests_.logger().happenings(),
                .memory_bytes = posix::memory_resident(),
                .http_port = http_port_,
                .uses_https = uses_https_};
  add_figures(metrics_, recent);
  return recent;
}

void RecentService::recent(const kv_recent_args& args, rpc::Reply<kv_recent_result> reply) {
  hear_gateway(args, caller_of(reply), loop_.now(), gateways_);
  const Recent all = args.gateway_port != 0 ? Recent() : report();
  std::vector<kv_gateway> gateways = gateways_to_wire(all.gateways);
  std::vector<kv_happening> happenings;
  happenings.reserve(all.happenings.size());
  for (const auto& [age_ms, is_trouble, text] : all.happenings) {
    happenings.push_back({age_ms, is_trouble ? TRUE : FALSE, wire::string_to_wire(text)});
  }
  kv_recent_result result{};
  result.status = KV_OK;
  result.kv_recent_result_u.ok.recent = {{static_cast<u_int>(gateways.size()), gateways.data()},
                                         {static_cast<u_int>(happenings.size()), happenings.data()},
                                         all.memory_bytes,
                                         all.failed_calls,
                                         all.syncs,
                                         all.sync_us,
                                         all.http_port,
                                         all.uses_https ? TRUE : FALSE};
  reply.send(result);
}

void RecentService::show_restore(const RestoreNote& restore) {
  const auto shown = [](const std::string& text) {
    const bool is_line = is_text(text) && text.find_first_of("\t\n") == std::string::npos;
    if (is_line && text.size() <= kReasonSizeMax) return text;
    return printable(text, kReasonSizeMax).substr(0, kReasonSizeMax);
  };
  restore_ = {restore.at_s, shown(restore.source), shown(restore.warning)};
}

void RecentService::keep_backup_time(std::uint64_t at_s, std::function<void(std::uint64_t)> save) {
  backup_at_s_ = at_s;
  save_backup_time_ = std::move(save);
}

void RecentService::note_backup() {
  const std::uint64_t now_s = seconds_since_1970();
  if (std::exchange(backup_at_s_, now_s) != now_s && save_backup_time_) save_backup_time_(now_s);
}

Notes RecentService::own_notes() const {
  Notes own{backup_at_s_ != 0, 0, restore_, failing_gateways_.at(loop_.now())};
  if (own.has_backup)
    own.backup_age_s = std::max(seconds_since_1970(), backup_at_s_) - backup_at_s_;
  std::erase_if(own.failing_gateways, [](const SeenGateway& each) { return each.is_silent(); });
  return own;
}

void RecentService::notes(const kv_notes_args& args, rpc::Reply<kv_notes_result> reply) {
  const api::Caller caller = caller_of(reply);
  if (args.news == KV_NEWS_BACKUP && caller.transport == net::Transport::kTcp) note_backup();
  if (args.news == KV_NEWS_GATEWAY_FAILS)
    hear_gateway(args, caller, loop_.now(), failing_gateways_);
  const Notes own = own_notes();
  std::vector<kv_gateway> failing = gateways_to_wire(own.failing_gateways);
  kv_notes_result result{};
  result.status = KV_OK;
  result.kv_notes_result_u.ok.notes = {own.has_backup ? TRUE : FALSE,
                                       own.backup_age_s,
                                       own.restore.at_s,
                                       wire::string_to_wire(own.restore.source),
                                       wire::string_to_wire(own.restore.warning),
                                       {static_cast<u_int>(failing.size()), failing.data()}};
  reply.send(result);
}

}  // namespace rkv::service
