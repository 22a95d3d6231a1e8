#pragma once

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/changes.h"
#include "os/net/event_loop.h"
#include "os/posix/first_revision.h"
#include "store/rocks/rocks_store.h"

namespace rkv::datadir {

// Raises the position of a store, so that the next write gets the revision `first`. The store must
// be below `first` - 1. It also begins a much later epoch and drops all replies: operation ids of
// the old cluster are expired, and their clients ask for new ones. `others` may have the
// member list and the marks from then on, and a lowest epoch. Nothing is written yet.
void begin_at_revision(storage::RocksStore& store, Position first, kv::OtherChanges others = {});

// Makes all that a store has applied durable, as one batch. Runs turns of the loop.
Status write_applied(storage::RocksStore& store, net::EventLoop& loop);

}  // namespace rkv::datadir
