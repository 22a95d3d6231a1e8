#include "datadir/first_revision.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace rkv::datadir {
namespace {

// More writes than a cluster makes in half a year.
constexpr Position kRevisionJump = Position{1} << 40;
// scripts/kv_r_host.sh has the same clock.
constexpr int kRevisionsPerSecondShift = 20;
constexpr std::chrono::seconds kRevisionClockBegin{1'577'836'800};  // 2020-01-01, in Unix time
// So the clock has an epoch for each 4 seconds, and the highest first revision has epoch 2^31.
constexpr int kRevisionsPerEpochShift = 22;
// The operations of an epoch are expired when the next but one has begun.
constexpr std::uint64_t kEpochsToExpire = 2;
constexpr Duration kAppliedWriteTime = seconds(60);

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

void begin_at_revision(storage::RocksStore& store, Position first,
                       std::optional<MembersAt> members) {
  kv::OtherChanges others;
  others.epoch = std::max(first >> kRevisionsPerEpochShift, store.epoch() + kEpochsToExpire);
  others.members = std::move(members);
  // A watcher of the old cluster must learn that it has missed changes, also one of a single key.
  others.marks = store.coordination().marks();
  others.marks->compacted = first;
  store.visit_replies([&others](const kv::ReplyId& id, const kv::Reply& /*reply*/) {
    others.replies.push_back({id, std::nullopt});
  });
  store.skip_to(first - 1, others);
}

Status write_applied(storage::RocksStore& store, net::EventLoop& loop) {
  store.write();
  const bool is_written = loop.run_until([&store] { return store.durable() == store.applied(); },
                                         net::EventLoop::read_clock() + kAppliedWriteTime);
  if (is_written) return {};
  return Status::unavailable("the disk does not take the data; make room, and repeat the command");
}

}  // namespace rkv::datadir
