#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/kv/entry.h"
#include "model/kv/read_options.h"
#include "replication/protocol/protocol.h"
#include "server/replica/manager_limits.h"
#include "server/replica/sync_gate.h"
#include "server/replica/turn_queue.h"
#include "store/cache/store.h"
#include "store/machine/state_machine.h"

namespace rkv::replica {

// The reads that wait until they may read the state: for the protocol to allow it, or for writes to
// be applied. For one thread.
class ReadQueue {
 public:
  // All arguments must outlive the object.
  ReadQueue(kv::StateMachine& state_machine, const kv::Store& store,
            const protocol::Guarantees& guarantees, const Limits& limits, SyncGate& gate,
            TurnQueue& queue);

  // `entry` is null if there is no such key, and valid only during the callback. `position`: the
  // write after which the key was like this: see kv::StateMachine::read().
  using Done = std::move_only_function<void(const Status& status, const kv::Entry* entry,
                                            Position position)>;
  void read(std::string key, const kv::ReadOptions& options, Done done);
  // For a caller that reads something else than a key: runs `proceed` when it may read, or with the
  // reason why not.
  using Proceed = std::move_only_function<void(const Status& status)>;
  void wait(const kv::ReadOptions& options, Proceed proceed);

  // Somebody waits here for writes of other replicas' clients. Call it in every turn while that
  // lasts, and at the time that it returns. Only for a protocol with a total order.
  TimePoint stay_prompt(TimePoint now);

  // The protocol's answer about reads.
  void allowed(protocol::ReadId id);
  void refused(protocol::ReadId id, const Status& status);

  std::size_t size() const { return reads_asked_ + local_.size() + behind_.size(); }
  std::uint64_t begun() const { return begun_; }
  bool has_work() const { return !local_.empty(); }
  void begin_turn(TimePoint now);
  void end_turn(TimePoint now);
  TimePoint next_turn() const { return behind_until_; }

 private:
  static constexpr std::size_t kTurnsRemembered = 1024;

  // A read of a key, with `done`, or of something else, with `proceed`.
  struct Read {
    std::string key;
    Done done;
    Proceed proceed;
    CallerProbe caller = {};
  };
  // The reads for which the protocol was asked once.
  struct Question {
    std::uint64_t turn = 0;  // in which it was asked
    std::vector<Read> reads;
  };
  // A read that this replica may answer from its own state.
  struct LocalRead {
    kv::ReadOptions options;
    Read read;
  };
  // A read that must see a position which this replica has not reached.
  struct ReadBehind {
    TimePoint until;
    Read read;
  };

  void begin(const kv::ReadOptions& options, Read&& read);
  void ask_protocol(Read&& read);
  Question& question_of_turn();
  Question take(protocol::ReadId id);
  void refuse_late(TimePoint now);
  void run(Read&& read, const Status& status);
  void finish(Done done, const kv::Entry* entry, Position read_at);

  kv::StateMachine& state_machine_;
  const kv::Store& store_;
  const protocol::Guarantees guarantees_;
  const Duration catch_up_max_;
  SyncGate& gate_;
  TurnQueue& queue_;
  std::unordered_map<protocol::ReadId, Question> asked_;  // not iterated: looked up by number only
  std::size_t reads_asked_ = 0;                           // in all of them
  Question* newest_ = nullptr;                            // of them; null once it has its answer
  std::vector<LocalRead> local_;                          // that came since the last turn
  TimePoint prompt_again_at_ = kLongAgo;
  std::multimap<Position, ReadBehind> behind_;
  TimePoint behind_until_ = kNever;  // when the first of them is refused
  std::uint64_t begun_ = 0;
  // This replica's state has every write that was acknowledged before this moment.
  TimePoint fresh_at_ = kLongAgo;
  // The times of the last turns, by turn number.
  std::array<std::pair<std::uint64_t, TimePoint>, kTurnsRemembered> turns_;
};

}  // namespace rkv::replica
