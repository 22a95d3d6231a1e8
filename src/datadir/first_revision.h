#pragma once

#include <optional>

#include "base/ids.h"
#include "base/member_list.h"
#include "base/status.h"
#include "net/event_loop.h"
#include "storage/rocks_store.h"

namespace rkv::datadir {

// A cluster that is restored, or recovered alone, takes the place of an old one whose clients may
// still run. They have seen revisions and epochs that the new cluster knows nothing of. So it
// begins above all that the old one can have given out.

// The highest first revision. Readers of JSON keep numbers up to here exact.
constexpr Position kFirstRevisionMax = Position{1} << 53;

// 2^20 revisions for each second since 2020, by the clock of this host. No cluster writes so fast:
// one that began at or below this number stays below it.
Position revision_by_clock();

// The first revision after a cluster that is known to have reached `known`. It is `wanted` if that
// is higher, and else `known` plus 2^40. kInvalid if it is above kFirstRevisionMax.
Result<Position> first_revision(Position known, Position wanted);

// Raises the position of a store, so that the next write gets the revision `first`. The store must
// be below `first` - 1. It also begins a much later epoch and drops all replies: operation ids of
// the old cluster are expired, and their clients ask for new ones. `members`: the list that is in
// force from then on. Nothing is written yet.
void begin_at_revision(storage::RocksStore& store, Position first,
                       std::optional<MembersAt> members = {});

// Makes all that a store has applied durable, as one batch. Runs turns of the loop.
Status write_applied(storage::RocksStore& store, net::EventLoop& loop);

}  // namespace rkv::datadir
