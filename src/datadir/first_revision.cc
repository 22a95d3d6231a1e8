#include "datadir/first_revision.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace rkv::datadir {
namespace {

// So posix::revision_by_clock() has an epoch for each 4 seconds, and the highest first revision
// has epoch 2^31.
constexpr int kRevisionsPerEpochShift = 22;
// The operations of an epoch are expired when the next but one has begun.
constexpr std::uint64_t kEpochsToExpire = 2;
constexpr Duration kAppliedWriteTime = seconds(60);

}  // namespace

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
