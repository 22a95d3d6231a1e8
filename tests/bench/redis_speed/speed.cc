// Operations per second of one rkvd that runs already, with the client library:
//
//   tests speed HOST:PORT put|get [IN_FLIGHT [SECONDS]]
//   tests speed HOST:PORT fill KEYS
//
// 64 bytes a value, 10,000 keys; with get, write them before with put. Prints the number. With
// fill, it writes so many keys once each.

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

#include "base/parse_number.h"
#include "client/core/async_client.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "programs.h"

namespace {

using namespace rkv;

constexpr std::uint64_t kKeys = 10'000;
constexpr std::size_t kValueSize = 64;
constexpr int kInFlight = 256;
constexpr std::uint16_t kPort = 7411;

// Begins the next operation whenever one has ended.
class Load {
 public:
  Load(net::EventLoop& loop, const net::HostPort& server, bool writes)
      : writes_(writes),
        client_(loop, {{{server.host, server.port}}, net::Transport::kTcp, nullptr}) {}

  // Ends after so many operations.
  void limit(std::uint64_t operations) { limit_ = operations; }

  void next() {
    if (begun_ == limit_) return;
    const std::uint64_t number = begun_++;
    const std::string key = "speed/" + std::to_string(limit_ == kNoLimit ? number % kKeys : number);
    if (writes_) {
      client_.call(client::Put{key, std::string(kValueSize, 'x')},
                   [this](const client::WriteOutcome& outcome) { ended(outcome.status); });
    } else {
      client_.call(client::Get{key},
                   [this](const client::ReadOutcome& outcome) { ended(outcome.status); });
    }
  }
  void stop() { is_stopping_ = true; }
  std::uint64_t done() const { return done_; }
  const Status& failure() const { return failure_; }

 private:
  void ended(const Status& status) {
    if (status.ok()) {
      ++done_;
    } else {
      failure_ = status;
    }
    if (!is_stopping_) next();
  }

  static constexpr std::uint64_t kNoLimit = UINT64_MAX;

  const bool writes_;
  std::uint64_t limit_ = kNoLimit;
  bool is_stopping_ = false;
  std::uint64_t begun_ = 0;
  std::uint64_t done_ = 0;
  Status failure_;
  client::AsyncClient client_;  // ends its operations before the others go
};

}  // namespace

int tests::measure_speed(int argc, char** argv) {
  const std::string_view what = argc > 2 ? argv[2] : "";
  const Result<net::HostPort> server = net::split_host_port(argc > 1 ? argv[1] : "", kPort);
  const bool fills = what == "fill" && argc > 3;
  if (!server.ok() || (what != "put" && what != "get" && !fills)) {
    std::fprintf(stderr,
                 "usage: tests speed HOST:PORT put|get [IN_FLIGHT [SECONDS]]\n"
                 "       tests speed HOST:PORT fill KEYS\n");
    return 2;
  }
  const std::optional<int> in_flight =
      argc > 3 && !fills ? parse_number<int>(argv[3], 1) : kInFlight;
  const std::optional<int> time_s = argc > 4 ? parse_number<int>(argv[4], 1) : 3;
  if (!in_flight || !time_s) {
    std::fprintf(stderr, "speed: the calls in flight and the seconds must be numbers from 1\n");
    return 2;
  }
  const Duration time = seconds(*time_s);
  net::EventLoop loop;
  Load load(loop, server.value(), what != "get");
  const std::uint64_t keys = fills ? std::strtoull(argv[3], nullptr, 10) : 0;
  if (fills) load.limit(keys);
  for (int i = 0; i < *in_flight; ++i) load.next();
  if (fills) {
    const auto is_done = [&] { return load.done() == keys || !load.failure().ok(); };
    if (loop.run_until(is_done, kNever) && load.failure().ok()) return 0;
    std::fprintf(stderr, "%s\n", load.failure().to_string().c_str());
    return 1;
  }
  const auto never = [] { return false; };
  loop.run_until(never, loop.read_clock() + seconds(1));  // to begin with
  const std::uint64_t before = load.done();
  const TimePoint began = loop.read_clock();
  loop.run_until(never, began + time);
  const double took = static_cast<double>((loop.read_clock() - began).ms()) / 1000;
  load.stop();
  std::printf("%.0f\n", static_cast<double>(load.done() - before) / took);
  if (load.failure().ok()) return 0;
  std::fprintf(stderr, "not all succeeded: %s\n", load.failure().to_string().c_str());
  return 1;
}
