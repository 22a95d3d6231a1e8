#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/kv/event.h"
#include "server/replica/range_index.h"
#include "server/replica/read_queue.h"
#include "server/replica/turn_queue.h"
#include "store/cache/store.h"
#include "store/machine/state_machine.h"

namespace rkv::replica {

// The calls of WATCH at this replica; kv.x has their rules. A call reads its events from the
// history of the store. If there are none, it is parked until a change touches its range. A parked
// call is up to date, and costs a write only a look-up. For one thread.
class Watches {
 public:
  using Id = RangeIndex::Id;
  // kRevisionGone comes with EventPage::oldest.
  using Done = std::move_only_function<void(const Status& status, kv::EventPage&& page)>;

  // Calls end when the replica has known no leader for this long: it may be cut off from the
  // others.
  static constexpr Duration kLeaderlessMax = milliseconds(1500);

  // Further reads of the history on disk wait here, where a call that ends takes its read along.
  static constexpr std::size_t kDiskReadsAtOnce = 2;

  // All arguments must outlive the object.
  Watches(kv::StateMachine& state_machine, kv::Store& store, ReadQueue& reads, TurnQueue& queue)
      : state_machine_(state_machine), store_(store), reads_(reads), queue_(queue) {}

  // `done` runs once, and not within this call. The caller limits the number of calls.
  Id begin(kv::EventQuery query, Duration wait, Done done);
  // Ends a call now: with how far it has come, or as kUnavailable. Does nothing if it has ended.
  void end_now(Id id);

  // To be called with the changes of each position, before the store has them.
  void changed(Position position, const std::vector<kv::Change>& changes);

  std::size_t size() const { return calls_.size(); }
  bool has_work() const { return !ready_.empty() || may_read_disk(); }
  void end_turn(TimePoint now, bool has_leader);
  TimePoint next_turn() const;

 private:
  struct Call {
    kv::EventQuery query;  // `from` moves on while there are no events
    Position asked_from = 0;
    Duration wait;
    Done done;
    TimePoint deadline = kNever;  // from when it was first parked
    bool is_parked = false;
    bool is_confirmed = false;  // its time is over, and the replica has proved to be up to date
  };
  using Calls = std::map<Id, Call>;

  // Returns the work that it took.
  std::size_t serve(Calls::iterator call, TimePoint now);
  bool may_read_disk() const { return !for_disk_.empty() && disk_reads_ < kDiskReadsAtOnce; }
  Id take_next();
  void serve_from_disk(Id id, const kv::EventQuery& query);
  void unpark(Id id, Call& call);
  void confirm_due(TimePoint now);
  void confirmed(const std::vector<Id>& ids, const Status& status);
  Status gone(const kv::EventQuery& query) const;
  kv::EventPage without_events(const Call& call) const;
  void end(Calls::iterator call, const Status& status, kv::EventPage&& page);

  kv::StateMachine& state_machine_;
  kv::Store& store_;
  ReadQueue& reads_;
  TurnQueue& queue_;
  Calls calls_;
  Id last_id_ = 0;
  std::deque<Id> ready_;   // are to read the history; some may have ended
  std::set<Id> for_disk_;  // wait until fewer reads from disk are under way
  std::size_t disk_reads_ = 0;
  RangeIndex parked_;
  // Parked calls for a later revision than the next. No change looks at them until then.
  std::set<std::pair<Position, Id>> early_;
  std::set<std::pair<TimePoint, Id>> deadlines_;
  TimePoint leaderless_since_ = kNever;
  TimePoint prompt_at_ = kNever;  // for ReadQueue::stay_prompt()
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // for reads from disk
};

// kRevisionGone, with a reason that says where the history of this replica begins.
Status history_is_gone(Position wanted, const kv::Coordination& state, bool reads_compacted);

}  // namespace rkv::replica
