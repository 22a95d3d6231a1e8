#include "os/posix/first_revision.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace rkv::posix {
namespace {

// scripts/launcher/kv_r_host.sh has the same clock.
constexpr int kRevisionsPerSecondShift = 20;
constexpr std::chrono::seconds kRevisionClockBegin{1'577'836'800};  // 2020-01-01, in Unix time

}  // namespace

Position revision_by_clock() {
  const auto since = std::chrono::system_clock::now().time_since_epoch() - kRevisionClockBegin;
  if (since.count() < 0) return 0;
  const auto whole = std::chrono::floor<std::chrono::seconds>(since);
  const auto rest = std::chrono::floor<std::chrono::microseconds>(since - whole);
  return (static_cast<Position>(whole.count()) << kRevisionsPerSecondShift) +
         static_cast<Position>(rest.count());
}

// Not the higher of the two: that would put a cluster ahead of the clock, and the next restore of
// the same dump would begin at the same revision.
Result<Position> first_revision(Position known, Position wanted) {
  const Position first =
      wanted > known ? wanted : std::min(known, kFirstRevisionMax) + kRevisionJump;
  if (first <= kFirstRevisionMax) return first;
  return Status::invalid(
      fmt::format("the revisions of a new cluster cannot begin above {}", kFirstRevisionMax));
}

}  // namespace rkv::posix
