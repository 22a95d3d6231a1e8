#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "model/kv/command.h"
#include "store/cache/store.h"
#include "store/machine/queued_changes.h"
#include "store/machine/session_table.h"

namespace rkv::kv {

struct ReadSet;
struct StateChanges;

// Turns commands into changes of a store, strictly in the order of their positions, no matter in
// which order the store's reads finish. Deterministic: equal commands give equal states and
// results. Used from one thread. A callback may apply and read more, but must not destroy the state
// machine.
//
// With sessions, a command whose client is not 0 is applied at most once, as SessionTable
// guarantees. A retry uses up its position, changes nothing, and gets the result of the first
// command.
class StateMachine {
 public:
  // How retries are handled. The same at all replicas and from the first position on.
  enum class Sessions {
    kNone,       // not at all: each command is applied
    kRecognise,  // a retry is not applied: for replicas that apply in one order
    // Results are remembered, and look_up() returns them, but every command is applied. For a
    // protocol under which replicas apply in different orders, and which asks before it decides.
    kRemember,
  };
  struct Options {
    Sessions sessions = Sessions::kRecognise;
    SessionLimits limits;  // of the sessions; other values are for tests
  };

  // `store` must outlive the state machine. The replies that it keeps are loaded here.
  StateMachine(Store& store, const Options& options);
  ~StateMachine();
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  using ApplyDone = std::move_only_function<void(const Applied& applied)>;
  // Applies a command at a position, which must be the last one plus 1. `done` runs when the change
  // is in the store (not yet durable), possibly before this returns. It may be empty. `size`: the
  // bytes of the encoded command, for waiting_bytes().
  void apply(Position position, Command command, ApplyDone done, std::size_t size = 0);
  // The same for a position that changes nothing.
  void skip(Position position);

  // What commands and reads have caused so far, in bytes. A short command can cause much of both.
  struct Costs {
    std::uint64_t work = 0;     // keys and values that were read or written: a measure of time
    std::uint64_t changes = 0;  // keys, values and results that the store keeps until it saves them
  };
  const Costs& costs() const { return costs_; }
  std::uint64_t removed_key_bytes() const { return removed_key_bytes_; }  // since the start
  // Goes on with all that waits. From now on no command begins while either cost is at its limit,
  // and no read while the work is. So one of them at most exceeds a limit. At first there is none.
  // Short reads that pass have Thresholds::work_per_turn of their own.
  void allow(const Costs& limits);
  // Whether something waits that would begin under these limits.
  bool would_go_on(const Costs& limits) const;
  // `listener` runs after each position, before the next one begins; and when a limit holds
  // something back.
  void set_progress_listener(std::function<void()> listener) { on_progress_ = std::move(listener); }
  // The position of the last apply() or skip(). The store is behind it while commands wait.
  Position last_position() const { return last_position_; }

  // `watcher` sees the changes of each position before the store gets them; empty: none does.
  using Watcher = std::function<void(Position position, const std::vector<Change>& changes,
                                     const std::vector<ReplyChange>& replies)>;
  void watch(Watcher watcher) { watcher_ = std::move(watcher); }
  // The same, for the parts of a replica that follow watched keys and leases.
  using Observer = std::function<void(Position position, const std::vector<Change>& changes,
                                      const std::vector<LeaseChange>& leases)>;
  void observe(Observer observer) { observer_ = std::move(observer); }
  // For a state that is a copy of another one, and to which no command was applied yet: applies the
  // changes of that one. They must reach a later position. sessions() lacks them until
  // load_sessions().
  void catch_up(StateChanges changes);
  void load_sessions();

  // Each of these reads the state after every command applied before the call. If it must wait
  // for the disk, it may see later commands too.

  // Runs `task`, which may read the store itself.
  void after_applies(std::move_only_function<void()> task);
  // The same for a long read, such as a page of leases: it counts as the work of a full page. While
  // a long read waits for a limit, later commands and short reads pass it. Each allow() begins with
  // one long read, whose work comes on top of the limit. A read() of long values is a long read
  // too.
  void run_long_read(std::move_only_function<void()> task);
  // A read of named keys passes the waiting commands if none of them can change those keys. Its
  // position is then that of the last command that it has passed. If the caller leaves while a read
  // waits for the disk, `done` may be dropped.
  using ReadDone = std::move_only_function<void(const Entry* entry, Position position)>;
  void read(std::string_view key, ReadDone done, CallerProbe caller = {});
  // Runs a transaction that only reads. The outcome is kApplied, kInvalid or kOverLimit.
  // `is_large`: its results have kLargeBounds.
  void read(std::shared_ptr<const Transaction> transaction, ApplyDone done, bool is_large = false,
            CallerProbe caller = {});
  // Reads a page of a range. With `pins`, if the page is of the present state and not the last one,
  // its position stays pinned (Store::pin()).
  void scan(Scan scan, bool pins, Store::ScanDone done);

  using LookUpDone = std::function<void(const std::optional<Applied>& known)>;
  // The answer to an operation if it needs no apply, as it is after every command applied before
  // this call; nothing if the operation must be applied. Its client must not be 0.
  void look_up(const OperationId& operation, LookUpDone done);

  // The replies remembered for retries, at the position of the store.
  const SessionTable& sessions() const { return sessions_; }

  // How many applies wait for the store or for a limit, with the reads after them.
  std::size_t waiting() const { return waiting_.size() + long_reads_.size(); }
  std::uint64_t waiting_bytes() const {
    return waiting_.empty() ? 0 : added_bytes_ - waiting_.front().added_before;
  }

 private:
  // An apply, or a task (position 0) that came while applies were waiting.
  struct Waiting {
    Position position = 0;
    bool nothing = false;  // this position changes nothing
    Command command;
    ApplyDone apply_done;
    std::move_only_function<void()> task;
    std::uint64_t added_before = 0;  // added_bytes_ when it came
    bool is_prefetched = false;
  };
  struct LongRead {
    std::move_only_function<void()> task;
    std::size_t work = 0;
  };
  struct RangeSearch;

  void store(Position position, std::vector<Change> changes, OtherChanges others);
  void run();
  bool may_begin_first(const Costs& limits) const;
  void begin_first();
  bool may_begin_long_read(const Costs& limits) const;
  void begin_long_read();
  void read_much(std::move_only_function<void()> task, std::size_t work);
  bool may_pass(std::string_view key);
  void queue_read(std::move_only_function<void()> task, std::size_t bytes, bool passes);
  void begin_transaction(const std::shared_ptr<const Transaction>& transaction, Position position);
  void add(Waiting waiting, std::size_t size);
  bool may_read_now() const { return waiting_.empty() && costs_.work < limits_.work; }
  bool has_session(const Command& command) const;
  using Gathered = std::move_only_function<void(ReadSet& read_set)>;
  void gather(const std::shared_ptr<const Transaction>& transaction, bool is_write,
              CallerProbe caller, Gathered done);
  bool read_from_memory(const Transaction& transaction, ReadSet& read_set);
  void search_ranges(const std::shared_ptr<RangeSearch>& search);
  void load(Store::Wanted wanted, std::move_only_function<void()> done);
  void prefetch();
  void read_now(std::string_view key, Position passed, ReadDone done, CallerProbe caller);
  void finish_known(const Applied& known);
  void finish_epoch();
  void finish_members();
  void finish_single();
  void finish_when_loaded(Applied applied, std::vector<Change> changes, OtherChanges others = {});
  void finish(Applied applied, std::vector<Change> changes, OtherChanges others = {});

  Store& store_;
  const Sessions sessions_mode_;
  const SessionLimits session_limits_;
  SessionTable sessions_;
  Watcher watcher_;
  Observer observer_;
  std::function<void()> on_progress_;
  Costs costs_;
  std::uint64_t removed_key_bytes_ = 0;
  Costs limits_{UINT64_MAX, UINT64_MAX};
  std::uint64_t added_bytes_ = 0;    // of all commands so far
  Position last_position_;           // of the last apply()
  std::deque<Waiting> waiting_;      // the first one may be in progress
  bool busy_ = false;                // a read for the first one is in progress
  bool running_ = false;             // run() is on the stack
  std::deque<LongRead> long_reads_;  // the commands before them are applied
  // Of waiting_ up to this position. It is filled only when a read needs it.
  QueuedChanges queued_;
  Position queued_up_to_ = 0;
  std::size_t passed_bytes_ = 0;  // of the short reads that have passed since allow()
  // Callbacks given to the store hold this weakly: none runs after the state machine is destroyed.
  std::shared_ptr<bool> alive_;
};

}  // namespace rkv::kv
