#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/log_record.h"
#include "model/cluster/member_list.h"
#include "os/net/event_loop.h"
#include "replication/paxos/ballot.h"
#include "store/rocks/rocks_store.h"

namespace rkv::datadir {

// What the log of a replica has and its state lacks: all that the replica knows to be decided, and
// all that it has voted for. For a replica that leaves its cluster, and so cannot ask for outcomes.
struct LoggedWrites {
  std::map<Position, SharedBytes> commands;  // by position; null: it changes nothing
  std::vector<MembersAt> lists;              // paxos: changes of members; null in `commands`
  Position whole = 0;                        // no position up to this one is missing
  Position decided = 0;                      // up to this one, the outcomes are known
  std::optional<paxos::Ballot> promised;     // paxos only
};

// `applied` is the position of the state. The log may have lost records.
LoggedWrites writes_of_paxos(const RecoveredLog& log, Position applied);
// Writes in doubt get the positions after the committed ones.
LoggedWrites writes_of_twopc(const RecoveredLog& log, Position applied);

// Applies them as the replica would, and skips the positions that are missing. Nothing is written
// yet. `has_total_order`: under paxos, a retry of a write is in the log again. Runs `loop`, that
// of the store, while a write waits for the disk.
void apply_logged(const LoggedWrites& writes, bool has_total_order, storage::RocksStore& store,
                  net::EventLoop& loop);

}  // namespace rkv::datadir
