#pragma once

#include <optional>

#include "base/ids.h"
#include "base/member_list.h"
#include "base/status.h"
#include "net/event_loop.h"
#include "posix/first_revision.h"
#include "storage/rocks_store.h"

namespace rkv::datadir {

// Raises the position of a store, so that the next write gets the revision `first`. The store must
// be below `first` - 1. It also begins a much later epoch and drops all replies: operation ids of
// the old cluster are expired, and their clients ask for new ones. `members`: the list that is in
// force from then on. Nothing is written yet.
void begin_at_revision(storage::RocksStore& store, Position first,
                       std::optional<MembersAt> members = {});

// Makes all that a store has applied durable, as one batch. Runs turns of the loop.
Status write_applied(storage::RocksStore& store, net::EventLoop& loop);

}  // namespace rkv::datadir
