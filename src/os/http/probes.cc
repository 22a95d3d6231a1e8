#include "os/http/probes.h"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <utility>

#include "os/http/prometheus_text.h"

namespace rkv::http {
namespace {

constexpr int kServiceUnavailable = 503;

}  // namespace

// The names are those that Prometheus' own libraries use.
void add_process_metrics(Metrics& metrics) {
  static const std::time_t kStarted = std::time(nullptr);
  metrics.add_family({"process_start_time_seconds",
                      Metric::Kind::kGauge,
                      "when the process began to serve, in seconds since 1970",
                      {},
                      [](MetricFamily::Add add) { add({}, static_cast<double>(kStarted)); }});
  metrics.add_family(
      {"process_cpu_seconds_total",
       Metric::Kind::kCounter,
       "processor time of all threads",
       {},
       [](MetricFamily::Add add) { add({}, static_cast<double>(std::clock()) / CLOCKS_PER_SEC); }});
  metrics.add_family({"process_resident_memory_bytes",
                      Metric::Kind::kGauge,
                      "bytes of memory that the process occupies",
                      {},
                      [](MetricFamily::Add add) {
                        double pages = 0;
                        double resident = 0;
                        std::ifstream("/proc/self/statm") >> pages >> resident;
                        add({}, resident * getpagesize());
                      }});
}

Result<std::vector<net::ListenAddress>> addresses_of_http_option(const std::string& option) {
  const Result<net::HostPort> given = net::split_listen_option(option, 0);
  if (given.ok() && given.value().port == 0) {
    return Status::invalid("--http needs a port: HOST:PORT, or PORT for all addresses");
  }
  Result<std::vector<net::ListenAddress>> addresses =
      given.ok() ? net::listen_addresses(option, {}, 0) : given.status();
  if (addresses.ok()) return addresses;
  return Status(addresses.status().code(), "--http " + addresses.status().reason());
}

Probes::Probes(Server& server, net::EventLoop& loop, std::string prefix, Metrics& metrics,
               Trial trial)
    : loop_(loop), trial_(std::move(trial)) {
  add_process_metrics(metrics);
  metrics.add_gauge(
      "http_connections", "open connections at the port of --http",
      [&server] { return server.connections(); }, Metric::Shown::kNowhere);
  const auto show_metrics = [&metrics, prefix = std::move(prefix)](const Server::Respond& respond) {
    respond({.content_type = kPrometheusType, .body = prometheus_text(prefix, metrics)});
  };
  const auto say_live = [](const Server::Respond& respond) { respond({.body = "ok\n"}); };
  const auto say_ready = [this](Server::Respond respond) {
    when_tried([this, respond = std::move(respond)](const Status& tried) {
      const Status status = tried.ok() && gate_ ? gate_() : tried;
      if (status.ok()) return respond({.body = "ok\n"});
      respond({.status = kServiceUnavailable, .body = "not ready: " + status.reason() + '\n'});
    });
  };
  server.add("/metrics", show_metrics, Server::Kind::kMetrics);
  server.add("/livez", say_live, Server::Kind::kProbe);
  server.add("/readyz", say_ready, Server::Kind::kProbe);
}

void Probes::when_tried(TrialDone done) {
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  const std::uint64_t number = trials_;
  timer_ = loop_.add_timer(loop_.now() + kTrialTime, [this, number] {
    end_trial(number,
              Status::unavailable(fmt::format(
                  "a read has not ended within {} ms: there may be no leader, or no majority",
                  kTrialTime.ms())));
  });
  trial_([this, number, alive = std::weak_ptr<bool>(alive_)](const Status& status) {
    if (!alive.expired()) end_trial(number, status);
  });
}

void Probes::end_trial(std::uint64_t number, const Status& status) {
  if (number != trials_) return;
  ++trials_;
  loop_.cancel_timer(timer_);
  for (const TrialDone& done : std::exchange(waiting_, {})) done(status);
}

}  // namespace rkv::http
