#include "rkvd/event_log.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/bytes.h"

namespace rkv::daemon {
namespace {

// A limit that is met in each of these intervals makes one event.
constexpr Duration kLimitLookInterval = seconds(5);

struct WatchedLimit {
  std::string_view metric;  // a counter that grows, or a gauge that is 0
  std::string_view text;
};
constexpr std::array<WatchedLimit, 4> kWatchedLimits = {{
    {"connections_refused", "connections are refused at a limit"},
    {"calls_overloaded", "calls are refused as busy"},
    {"writes_store_full", "writes are refused at the limit of size, or of the memory for leases"},
    {"disk_has_room", "puts are refused for lack of room"},
}};

}  // namespace

void EventLog::note(Tone tone, std::string_view text) {
  const std::lock_guard lock(mutex_);
  if (kept_.size() == kHappeningsMax) kept_.pop_front();
  kept_.push_back({net::EventLoop::read_clock(),
                   {0, tone == Tone::kTrouble, printable(text, kReasonSizeMax / 2)}});
}

std::vector<Happening> EventLog::happenings() const {
  const std::lock_guard lock(mutex_);
  const TimePoint now = net::EventLoop::read_clock();
  std::vector<Happening> all;
  for (const auto& [at, happening] : kept_) {
    all.emplace_back(happening).age_ms = static_cast<std::uint64_t>((now - at).ms());
  }
  return all;
}

void LimitWatch::look() {
  for (const auto& [name, text] : kWatchedLimits) {
    const auto metric = std::ranges::find(metrics_.all(), name, &Metric::name);
    if (metric == metrics_.all().end()) continue;
    Seen& seen = seen_[name];
    const std::uint64_t count = metric->read();
    const bool is_met = metric->kind == Metric::Kind::kGauge ? count == 0 : count > seen.count;
    if (is_met && !seen.was_met) logger_.note(Logger::Tone::kTrouble, text);
    seen = {count, is_met};
  }
  timer_ = loop_.add_timer(loop_.now() + kLimitLookInterval, [this] { look(); });
}

}  // namespace rkv::daemon
