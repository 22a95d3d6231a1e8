#include "rkv/bench/bench_load.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "client/core/client_id.h"
#include "rkv/io/stop_signals.h"

namespace rkv::cli {
namespace {

constexpr Duration kTick = milliseconds(100);
constexpr std::size_t kRandomBytes = 64 * 1024;  // in addition to the size of a value
constexpr std::uint64_t kSecondNs = 1'000'000'000;

std::string random_bytes(std::size_t size, Random& random) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.next());
  return bytes;
}

}  // namespace

// Runs a task at an exact time. The timers of the loop are exact to 1 ms only, which would count as
// latency.
class BenchLoad::Alarm final : public net::EventLoop::Handler {
 public:
  Alarm(net::EventLoop& loop, std::function<void()> task)
      : loop_(loop),
        task_(std::move(task)),
        timer_(timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC)) {
    RKV_CHECK(timer_ >= 0, "no descriptors left for a timer");
    loop_.watch(timer_, EPOLLIN, this);
  }
  ~Alarm() override {
    loop_.unwatch(timer_);
    close(timer_);
  }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Replaces the time that was set before.
  void set(TimePoint when) {
    itimerspec setting{};
    setting.it_value.tv_sec = when.ns / static_cast<std::int64_t>(kSecondNs);
    setting.it_value.tv_nsec = when.ns % static_cast<std::int64_t>(kSecondNs);
    timerfd_settime(timer_, TFD_TIMER_ABSTIME, &setting, nullptr);
  }

 private:
  void on_ready(std::uint32_t) override {
    std::uint64_t count = 0;
    if (read(timer_, &count, sizeof count) == sizeof count) task_();
  }

  net::EventLoop& loop_;
  const std::function<void()> task_;
  const int timer_;
};

BenchLoad::BenchLoad(const Settings& settings)
    : settings_(settings),
      random_(client::draw_client_id()),
      alarm_(std::make_unique<Alarm>(loop_, [this] { begin_due(); })) {
  random_bytes_ = random_bytes(settings_.value_size + kRandomBytes, random_);
  std::vector<client::Server> servers = settings_.target.servers();
  connections_.reserve(settings_.connections);
  for (std::size_t i = 0; i < settings_.connections; ++i) {
    connections_.push_back(std::make_unique<client::AsyncClient>(
        loop_, settings_.target.with_servers(servers), settings_.client));
    std::rotate(servers.begin(), servers.begin() + 1, servers.end());
  }
}

BenchLoad::~BenchLoad() { phase_ = nullptr; }

std::string BenchLoad::key(std::uint64_t number) const {
  return fmt::format("{}{:08}", settings_.key_prefix, number);
}

BenchPhaseEnd BenchLoad::run(const BenchPhase& phase) {
  phase_ = &phase;
  started_ = last_end_ = net::EventLoop::read_clock();
  end_ = phase.duration.ns > 0 ? started_ + phase.duration : kNever;
  is_over_ = false;
  begun_ = 0;
  tick_timer_ = loop_.add_timer(started_ + kTick, [this] { tick(); });
  begin_due();
  loop_.run_until([this] { return is_finished(); }, kNever);
  loop_.cancel_timer(std::exchange(tick_timer_, 0));
  phase_ = nullptr;
  return end_of_phase(phase);
}

bool BenchLoad::is_finished() {
  if (!is_over_ && phase_->ends_at_signal && StopSignals::count() > 0) stop_beginning();
  return StopSignals::count() > 1 || (is_over_ && under_way_ == 0);
}

void BenchLoad::tick() {
  phase_->tick(net::EventLoop::read_clock() - started_);
  tick_timer_ = loop_.add_timer(net::EventLoop::read_clock() + kTick, [this] { tick(); });
}

void BenchLoad::stop_beginning() {
  is_over_ = true;
  stopped_ = std::min(net::EventLoop::read_clock(), end_);
}

BenchPhaseEnd BenchLoad::end_of_phase(const BenchPhase& phase) const {
  BenchPhaseEnd end;
  end.is_abandoned = under_way_ > 0;
  end.elapsed = last_end_ - started_;
  if (phase.rate == 0) return end;
  const auto span_ns = static_cast<std::uint64_t>((stopped_ - started_).ns);
  const std::uint64_t due =
      span_ns / kSecondNs * phase.rate + span_ns % kSecondNs * phase.rate / kSecondNs;
  end.not_begun = std::max(std::min(due, phase.operations), begun_) - begun_;
  // Each operation that was due stands for the time up to the next one, even if it was not begun.
  end.elapsed = std::max(end.elapsed, due_time(begun_ + end.not_begun, phase.rate) - started_);
  return end;
}

TimePoint BenchLoad::due_time(std::uint64_t number, std::uint64_t rate) const {
  const std::uint64_t after_ns = number / rate * kSecondNs + number % rate * kSecondNs / rate;
  return started_ + Duration{static_cast<std::int64_t>(after_ns)};
}

void BenchLoad::begin_due() {
  while (!is_over_ && under_way_ < phase_->in_flight) {
    const TimePoint time = net::EventLoop::read_clock();
    const TimePoint due = phase_->rate == 0 ? time : due_time(begun_, phase_->rate);
    if (begun_ == phase_->operations || due >= end_ || time >= end_) return stop_beginning();
    if (due > time) return alarm_->set(due);
    begin(due);
  }
}

void BenchLoad::begin(TimePoint due) {
  const BenchOperation operation = phase_->next();
  client::AsyncClient& connection = *connections_[next_connection_];
  next_connection_ = (next_connection_ + 1) % connections_.size();
  ++begun_;
  ++under_way_;
  const auto done = [this, operation, due](const client::Outcome& outcome) {
    ended(operation, due, outcome.status);
  };
  switch (operation.kind) {
    case BenchOperation::Kind::kPut: {
      const std::size_t first = random_.below(kRandomBytes);
      connection.call(
          client::Put{key(operation.key), random_bytes_.substr(first, settings_.value_size)}, done,
          settings_.call);
      return;
    }
    case BenchOperation::Kind::kGet:
      return connection.call(client::Get{key(operation.key)}, done, settings_.call);
    case BenchOperation::Kind::kDel:
      return connection.call(client::Del{key(operation.key)}, done, settings_.call);
  }
}

void BenchLoad::ended(const BenchOperation& operation, TimePoint due, const Status& status) {
  --under_way_;
  if (phase_ == nullptr) return;  // the phase was abandoned
  last_end_ = net::EventLoop::read_clock();
  const bool goes_on = phase_->ended(operation, last_end_ - started_, last_end_ - due, status);
  if (!goes_on && !is_over_) stop_beginning();
  begin_due();
}

}  // namespace rkv::cli
