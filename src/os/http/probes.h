#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/metrics.h"
#include "base/status.h"
#include "base/time.h"
#include "os/http/server.h"
#include "os/net/event_loop.h"
#include "os/net/listen_address.h"

namespace rkv::http {

// The addresses of the option --http: HOST:PORT, or PORT for all addresses of this machine.
Result<std::vector<net::ListenAddress>> addresses_of_http_option(const std::string& option);

// Adds the start, the processor time and the memory of this process.
void add_process_metrics(Metrics& metrics);

// The pages that every program of rkv has: /metrics, /livez and /readyz. For the loop's thread.
class Probes {
 public:
  // A load balancer waits about a second for its answer.
  static constexpr Duration kTrialTime = milliseconds(900);

  using TrialDone = std::function<void(const Status& status)>;
  // Tries whether this program can serve now. It calls `done` once, now or later.
  using Trial = std::function<void(TrialDone done)>;

  // Adds the pages, and the metrics of the process. `prefix` is that of the metrics' names.
  // Everything passed by reference must outlive the object, and the server must not run without it.
  Probes(Server& server, net::EventLoop& loop, std::string prefix, Metrics& metrics, Trial trial);
  ~Probes() { loop_.cancel_timer(timer_); }
  Probes(const Probes&) = delete;
  Probes& operator=(const Probes&) = delete;

  // /readyz fails with the status of `gate` too. A failure of the trial comes first.
  void set_gate(std::function<Status()> gate) { gate_ = std::move(gate); }

  // `done` gets the outcome of a trial within kTrialTime. All who wait share one trial.
  void when_tried(TrialDone done);

 private:
  void end_trial(std::uint64_t number, const Status& status);

  net::EventLoop& loop_;
  const Trial trial_;
  std::function<Status()> gate_;
  std::vector<TrialDone> waiting_;  // each has a connection, or had one within kTrialTime
  std::uint64_t trials_ = 0;
  net::EventLoop::TimerId timer_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // trials hold it weakly
};

}  // namespace rkv::http
