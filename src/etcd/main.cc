// rkv-etcd: etcd's v3 API on a cluster of rkv. See docs/etcd.txt, or rkv-etcd --help.

#include <fmt/format.h>
#include <sys/epoll.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/metrics.h"
#include "base/security_counters.h"
#include "etcd/gateway.h"
#include "etcd/gateway_options.h"
#include "etcd/heartbeat.h"
#include "etcd/posix_environment.h"
#include "etcd/stock_metrics.h"
#include "etcd/transport/server.h"
#include "os/config/certificate_watch.h"
#include "os/config/rules_watch.h"
#include "os/http/guard.h"
#include "os/http/probes.h"
#include "os/net/resolver.h"
#include "os/net/zones.h"
#include "os/posix/log_sink.h"
#include "os/posix/memory_allowed.h"
#include "os/posix/service_manager.h"
#include "os/posix/system.h"

#if GOOGLE_PROTOBUF_VERSION >= 4022000  // it logs through Abseil
#include <absl/log/globals.h>
#endif

namespace rkv::etcd {
namespace {

constexpr int kExitFailure = 1;
constexpr int kExitUsage = 2;
constexpr Duration kStopTimeout = seconds(5);
constexpr Duration kHealthTime = seconds(3);
constexpr Duration kExpiryWarningInterval = seconds(86'400);

int refuse(const Status& status, int exit_status) {
  fmt::print(stderr, "rkv-etcd: {}\n", status.reason());
  return exit_status;
}

client::Target target_of(const GatewayOptions& options) {
  return {options.servers, net::Transport::kTcp, options.rkvd_tls.context()};
}

void warn_of_open_port(const GatewayOptions& options, Logger& logger) {
  const auto clients = options.client_tls.context();
  const bool has_roots = clients != nullptr && clients->has_roots();
  const access::AccessRules* const rules = options.auth.rules();
  if (clients == nullptr && !options.auth.users().empty()) {
    logger.warning("without --tls-cert, passwords and tokens cross the network as plain text");
  }
  if (rules != nullptr && rules->has_names() && !has_roots) {
    logger.warning("the 'name' and 'cn' lines of --access match nobody without --tls-ca");
  }
  const bool checks_clients = has_roots || rules != nullptr;
  if (checks_clients || options.rkvd_tls.context() == nullptr ||
      net::is_loopback(options.listen.front().address)) {
    return;
  }
  logger.warning(
      "without --tls-ca, every client of a private network has this gateway's rights at rkvd");
}

// Only the default can fail here. It does not stop the start, because only snapshots need it.
void warn_of_spool(const GatewayOptions& options, Logger& logger) {
  const Status status = check_spool_dir(options.spool_dir);
  if (status.ok()) return;
  logger.warning("{}; every snapshot will fail until that option names a writable directory",
                 status.reason());
}

void warn_of_expiry(const net::TlsContexts& side, Logger& logger) {
  if (const auto warning = side.revocation_warning()) logger.warning("{}", *warning);
  const std::optional<std::string> left = side.short_time_left();
  if (!left) return;
  logger.warning("a certificate of {} has {}; replace it", side.owner(),
                 side.seconds_left() == 0 ? "expired" : *left);
}

int run_check(const GatewayOptions& options) {
  const Result<std::string> fine = check_gateway_setup(options);
  if (!fine.ok()) return refuse(fine.status(), kExitUsage);
  const std::unique_ptr<Logger> logger = posix::make_stderr_logger(options.log_level);
  warn_of_open_port(options, *logger);
  warn_of_spool(options, *logger);
  options.auth.log_doubts(*logger);
  warn_of_expiry(options.client_tls, *logger);
  warn_of_expiry(options.rkvd_tls, *logger);
  return std::puts(fine.value().c_str()) < 0 ? kExitFailure : 0;
}

// The parts of the running program.
class Program final : public net::EventLoop::Handler {
 public:
  Program(GatewayOptions& options, net::EventLoop& loop)
      : options_(options),
        loop_(loop),
        logger_(posix::make_stderr_logger(options.log_level)),
        memory_(options.memory_bytes),
        environment_(loop, *logger_, target_of(options)),
        zones_(options.trusted, loop, resolver_, [] {}),
        guard_(options.http_guard, options.client_tls.context() != nullptr, zones_),
        gateway_({environment_, memory_, options.auth, metrics_, options.advertised,
                  options.spool_dir, [this](const Status& status) { on_probed(status); },
                  options.api, options.servers.front().name(), &zones_}),
        server_(loop, *logger_, gateway_, memory_.connections, options.limits,
                options.client_tls.context(), guard_) {
    trust_replicas({});
    loop_.watch(signals_, EPOLLIN, this);
    add_metrics();
    warn_of_open_port(options_, *logger_);
    warn_of_spool(options_, *logger_);
    options_.auth.log_doubts(*logger_);
    options_.client_tls.set_own_hosts(own_hosts_of(options_));
    check_certificates();
  }
  ~Program() override {
    loop_.cancel_timer(expiry_timer_);
    loop_.unwatch(signals_);
  }
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // It listens after the first attempt to reach the cluster, so that its first clients are served.
  int run(posix::ServiceManager& manager) {
    loop_.run_until([this] { return attempt_ || is_told_to_stop_; }, kNever);
    if (!has_ended()) wait_for_trusted_hosts();
    if (!has_ended()) {
      Status status = server_.listen(options_.listen);
      if (status.ok() && !options_.http.empty()) status = open_http_port();
      if (!status.ok()) return refuse(status, kExitFailure);
      const std::string line = "serves etcd's API at " +
                               options_.listen.front().address.to_string() +
                               (options_.client_tls.context() == nullptr ? "" : " with TLS");
      logger_->info("{}", line);
      net::log_single_family(*logger_, "--listen", options_.listen_text);
      net::log_single_family(*logger_, "--http", options_.http_text);
      posix::log_memory(*logger_, options_.memory_bytes, 2);
      const Heartbeat heartbeat(loop_, gateway_, target_of(options_),
                                options_.listen.front().address,
                                [this](const client::ReplicaList& list) { trust_replicas(list); });
      log_failure(manager.ready(line));
      loop_.run_until([this] { return has_ended(); }, kNever);
    }
    if (!refusal_.ok()) return refuse(refusal_, kExitUsage);
    logger_->info("told to stop");
    log_failure(manager.stopping("told to stop"));
    server_.stop();
    loop_.run_until([this] { return !server_.has_connections() && !gateway_.is_cleaning_up(); },
                    loop_.now() + kStopTimeout);
    return 0;
  }

  void on_ready(std::uint32_t /*events*/) override {
    const int signal = posix::read_signal(signals_);
    is_told_to_stop_ |= signal == SIGTERM || signal == SIGINT;
    if (signal != SIGHUP) return;
    for (net::TlsContexts* const side : {&options_.client_tls, &options_.rkvd_tls}) {
      if (side->reload(*logger_)) warn_of_expiry(*side, *logger_);
    }
    if (options_.auth.rules() == nullptr) return;
    options_.auth_files = config::RuleFiles({options_.access_file, options_.users_file});
    const config::RulesWatch::Take take = read_auth();
    take();
  }

 private:
  bool has_ended() const { return is_told_to_stop_ || !refusal_.ok(); }

  void trust_replicas(const client::ReplicaList& list) {
    std::set<std::string> hosts;
    for (const client::Server& each : options_.servers) hosts.insert(each.host);
    for (const ReplicaAddress& each : list.replicas) hosts.insert(each.host);
    zones_.set_cluster_hosts(hosts);
  }

  // So that no first client on a host of the cluster is refused.
  void wait_for_trusted_hosts() {
    if (attempt_ != StatusCode::kOk) return;
    const auto is_done = std::make_shared<bool>();
    const auto take = [this, is_done](const Result<client::ReplicaList>& list) {
      if (list.ok()) trust_replicas(list.value());
      zones_.refresh([is_done] { *is_done = true; });
    };
    gateway_.upstream().call(Channel::kRenewals, client::AskReplicas(), take, {kHealthTime});
    loop_.run_until([&] { return *is_done || has_ended(); }, kNever);
  }

  config::CertificateWatch watch_files_of(net::TlsContexts& side) {
    return {loop_, *logger_, side, [this, &side] { warn_of_expiry(side, *logger_); }};
  }

  // For any thread. The result puts the rules and the users in force.
  config::RulesWatch::Take read_auth() {
    return [this, next = AuthConfig::load(options_.access_file, options_.users_file)]() mutable {
      options_.auth.take(std::move(next), *logger_);
      gateway_.on_new_rules();
    };
  }

  Status open_http_port() {
    http::Server& server =
        http_server_.emplace(loop_, *logger_, options_.http_limits, options_.client_tls.context());
    server.set_guard(guard_);
    probes_.emplace(server, loop_, std::string(kMetricsPrefix), metrics_,
                    [this](http::Probes::TrialDone done) { try_to_serve(std::move(done)); });
    const Result<std::string> url = server.listen(options_.http);
    if (!url.ok()) return {url.status().code(), "--http " + url.status().reason()};
    logger_->info("the metrics are at {}metrics", url.value());
    return {};
  }

  void add_metrics() {
    if (options_.http.empty()) http::add_process_metrics(metrics_);  // else http::Probes does
    gateway_.counts().add_to(metrics_);
    add_stock_metrics(gateway_.upstream().view(), gateway_.figures(), metrics_);
    server_.add_to(metrics_);
    metrics_.add_gauge("watches", "watches of all streams",
                       [this] { return memory_.watches.used(); });
    metrics_.add_gauge("reply_bytes", "bytes of the replies that are being read from rkv",
                       [this] { return memory_.replies.used(); });
    metrics_.add_gauge("cluster_answers", "1 if the last question to the cluster was answered",
                       [this] { return attempt_ == StatusCode::kOk ? 1 : 0; });
    const bool has_tls = options_.client_tls.context() || options_.rkvd_tls.context();
    metrics_.add_counter("denied",
                         "calls and logins that the gateway has refused for their rights, their "
                         "address, or the web page that has sent them",
                         [this] { return gateway_.denials().count(); });
    if (options_.auth.rules() != nullptr) {
      metrics_.add_counter("tokens_refused", "calls whose token fits no line of --users",
                           [this] { return gateway_.denials().tokens(); });
    } else if (!has_tls) {
      return;
    }
    metrics_.add_gauge(kSecurityProblemsCounter, kSecurityProblemsHelp, [this] {
      return options_.client_tls.problems() | options_.rkvd_tls.problems() |
             (options_.auth.has_reload_failed() ? kRulesNotReloaded : 0) |
             (options_.auth_files.are_newer() ? kRulesAreNewer : 0);
    });
    if (!has_tls) return;
    metrics_.add_gauge(
        kCertificateCounter, "seconds until a certificate or a root expires", [this] {
          return std::min(options_.client_tls.seconds_left(), options_.rkvd_tls.seconds_left());
        });
  }

  void try_to_serve(http::Probes::TrialDone done) {
    if (is_told_to_stop_) return done(Status::unavailable("it is stopping"));
    if (!gateway_.upstream().view().health.is_ready)
      return done(Status::unavailable("it has not reached the cluster yet"));
    // A short timeout would make good replicas count as failed.
    gateway_.upstream().call(Channel::kCalls, client::TryHealth(),
                             [done = std::move(done)](const auto& read) { done(read.status()); },
                             {.timeout = kHealthTime});
  }

  void log_failure(const Status& status) {
    if (!status.ok()) logger_->error("{}", status.reason());
  }

  void check_certificates() {
    warn_of_expiry(options_.client_tls, *logger_);
    warn_of_expiry(options_.rkvd_tls, *logger_);
    expiry_timer_ =
        loop_.add_timer(loop_.now() + kExpiryWarningInterval, [this] { check_certificates(); });
  }

  void on_probed(const Status& status) {
    if (status.code() == StatusCode::kInvalid) refusal_ = status;
    const StatusCode last = std::exchange(attempt_, status.code()).value_or(StatusCode::kOk);
    if (!refusal_.ok() || last == status.code()) return;
    if (status.ok()) return logger_->info("the cluster answers");
    status.code() == StatusCode::kDenied
        ? logger_->error("the gateway cannot use the cluster: {}", status.reason())
        : logger_->warning("the cluster does not answer: {}", status.reason());
  }

  GatewayOptions& options_;
  net::EventLoop& loop_;
  const int signals_ = posix::take_over_signals();  // before a client starts a thread
  const std::unique_ptr<Logger> logger_;
  config::CertificateWatch client_tls_watch_ = watch_files_of(options_.client_tls);
  config::CertificateWatch rkvd_tls_watch_ = watch_files_of(options_.rkvd_tls);
  net::EventLoop::TimerId expiry_timer_ = 0;
  std::optional<StatusCode> attempt_;  // of the last one to reach the cluster
  Status refusal_;                     // the cluster is of the wrong kind
  bool is_told_to_stop_ = false;
  MemoryBudget memory_;
  Metrics metrics_;
  PosixEnvironment environment_;
  net::Resolver resolver_{loop_};
  net::Zones zones_;
  const http::Guard guard_;
  Gateway gateway_;
  Server server_;
  std::optional<http::Server> http_server_;  // with --http, as the next one
  std::optional<http::Probes> probes_;
  config::RulesWatch auth_watch_{loop_, *logger_, options_.auth_files,
                                 [this] { return read_auth(); }};
};

// Without this, protobuf logs each bad request.
void silence_protobuf() {
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
  google::protobuf::SetLogHandler(nullptr);
#endif
}

int run_gateway(int argument_count, const char* const* arguments, const char* const* environment) {
  Result<GatewayOptions> options = read_gateway_options(argument_count, arguments, environment);
  if (!options.ok()) return refuse(options.status(), kExitUsage);
  if (!options.value().text.empty()) {
    return std::fputs(options.value().text.c_str(), stdout) < 0 ? kExitFailure : 0;
  }
  if (options.value().checks) return run_check(options.value());
  Result<posix::ServiceManager> manager = posix::ServiceManager::take_environment();
  if (!manager.ok()) return refuse(manager.status(), kExitFailure);
  const std::string lowered = fit_port_limits(posix::raise_descriptor_limit(), options.value());
  if (!lowered.empty())
    posix::make_stderr_logger(options.value().log_level)->warning("{}", lowered);
  silence_protobuf();
  net::EventLoop loop;
  if (const Status status = loop.status(); !status.ok()) return refuse(status, kExitFailure);
  return Program(options.value(), loop).run(manager.value());
}

}  // namespace
}  // namespace rkv::etcd

int main(int argument_count, char** arguments, char** environment) {
  return rkv::etcd::run_gateway(argument_count, arguments, environment);
}
