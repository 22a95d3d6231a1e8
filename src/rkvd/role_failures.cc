#include "rkvd/role_failures.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <utility>

#include "base/duration_text.h"

namespace rkv::daemon {
namespace {

constexpr double kNsPerSecond = 1e9;
constexpr Duration kMeanMin = milliseconds(1);
constexpr Duration kMeanMax = seconds(1'000'000);

std::optional<Duration> parse_mean(std::string_view text) {
  const std::optional<Duration> mean = parse_duration(text);
  return mean >= kMeanMin && mean <= kMeanMax ? mean : std::nullopt;
}

double in_seconds(Duration time) { return static_cast<double>(time.ns) / kNsPerSecond; }

}  // namespace

Result<RoleFailure> parse_role_failure(std::string_view text) {
  const std::size_t first = text.find(':');
  const std::size_t second = first == text.npos ? text.npos : text.find(':', first + 1);
  if (second == text.npos || first == 0) {
    return Status::invalid(fmt::format(
        "\"{}\" is not ROLE:MTBF:MTTR, as in acceptor:10:1 (stopped every 10 s for 1 s, on "
        "average)",
        text));
  }
  const std::optional<Duration> between = parse_mean(text.substr(first + 1, second - first - 1));
  const std::optional<Duration> repair = parse_mean(text.substr(second + 1));
  if (!between || !repair) {
    return Status::invalid(fmt::format(
        "\"{}\": both times must be from 0.001 to 1000000 seconds, such as 10 or 500ms", text));
  }
  return RoleFailure{std::string(text.substr(0, first)), *between, *repair};
}

Status check_roles(const std::vector<RoleFailure>& failures,
                   const std::vector<std::string_view>& roles) {
  std::set<std::string_view> left(roles.begin(), roles.end());
  for (const RoleFailure& failure : failures) {
    if (left.erase(failure.role) > 0) continue;
    const bool is_known = std::ranges::contains(roles, failure.role);
    if (is_known) return Status::invalid("the role " + failure.role + " is to fail in two ways");
    return Status::invalid(
        fmt::format("there is no role {} to fail; this replica has {}", failure.role,
                    roles.empty() ? "none" : fmt::format("{}", fmt::join(roles, ", "))));
  }
  return {};
}

Result<std::unique_ptr<RoleFailures>> RoleFailures::begin(
    const std::vector<RoleFailure>& failures, const std::vector<std::string_view>& roles,
    std::uint64_t seed, ReplicaId replica, Environment environment) {
  if (Status status = check_roles(failures, roles); !status.ok()) return status;
  std::unique_ptr<RoleFailures> made(new RoleFailures(seed, replica, std::move(environment)));
  for (const RoleFailure& failure : failures) made->run(failure);
  return made;
}

RoleFailures::RoleFailures(std::uint64_t seed, ReplicaId replica, Environment environment)
    : environment_(std::move(environment)),
      replica_(replica),
      // The replica is in the high bits, so that neighbouring seeds do not give two replicas the
      // same times.
      random_(seed ^ (std::uint64_t{replica.value} << 48)) {}

void RoleFailures::run(const RoleFailure& failure) {
  after(draw(failure.between), [this, failure] { stop(failure); });
}

void RoleFailures::stop(const RoleFailure& failure) {
  // The role may still be starting after the last failure.
  if (!environment_.stop(failure.role)) return run(failure);
  const Duration repair = draw(failure.repair);
  ++stops_;
  environment_.logger.note(
      Logger::Tone::kTrouble,
      fmt::format("--fail has stopped the {} of replica {}", failure.role, replica_.value));
  environment_.logger.info("role failure {}: the {} is stopped, for {:.3f} s", stops_, failure.role,
                           in_seconds(repair));
  after(repair, [this, failure] { start(failure); });
}

void RoleFailures::start(const RoleFailure& failure) {
  if (environment_.start(failure.role)) {
    environment_.logger.note(Logger::Tone::kPlain, fmt::format("the {} of replica {} starts again",
                                                               failure.role, replica_.value));
    environment_.logger.info("role failure: the {} starts again", failure.role);
  }
  run(failure);
}

void RoleFailures::after(Duration delay, std::function<void()> task) {
  environment_.add_timer(environment_.now() + delay,
                         [alive = std::weak_ptr<bool>(alive_), task = std::move(task)] {
                           if (!alive.expired()) task();
                         });
}

// A random time, exponentially distributed.
Duration RoleFailures::draw(Duration mean) {
  constexpr int kUnusedBits = 11;  // a double has 53 bits
  const double unit = std::ldexp(static_cast<double>(random_.next() >> kUnusedBits), -53);
  return Duration{static_cast<std::int64_t>(-std::log1p(-unit) * static_cast<double>(mean.ns))};
}

}  // namespace rkv::daemon
