#include "server/datadir/first_revision.h"

#include <algorithm>

#include "base/time.h"
#include "model/restore/plan.h"

namespace rkv::datadir {
namespace {

constexpr Duration kAppliedWriteTime = seconds(60);

}  // namespace

void begin_at_revision(storage::RocksStore& store, Position first, kv::OtherChanges others) {
  others.epoch = std::max({restore::epoch_of_revision(first),
                           store.epoch() + restore::kEpochsToExpire, others.epoch.value_or(0)});
  // A watcher of the old cluster must learn that it has missed changes, also one of a single key.
  if (!others.marks) others.marks = store.coordination().marks();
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
