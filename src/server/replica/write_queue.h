#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/command.h"
#include "replication/protocol/protocol.h"
#include "server/replica/epoch_keeper.h"
#include "server/replica/manager_limits.h"
#include "server/replica/turn_queue.h"
#include "server/replica/write_pacer.h"
#include "store/cache/store.h"
#include "store/machine/session_table.h"

namespace rkv::replica {

// The result of a write.
struct WriteResult {
  Status status;
  kv::Applied applied;             // valid on success
  std::vector<ReplicaId> missing;  // for kPartlyApplied: the replicas that may lack it
};

// The writes that were proposed here and have not ended. For one thread.
class WriteQueue {
 public:
  struct Self {
    ReplicaId replica;
    // The client id for writes without an operation id: another one for each start of each replica.
    std::uint64_t client = 0;
  };
  // `store`, `sessions` and `queue` must outlive the object.
  WriteQueue(const Self& self, const protocol::Guarantees& guarantees, const Limits& limits,
             const kv::Store& store, const kv::SessionTable& sessions, TurnQueue& queue);

  using Done = std::move_only_function<void(const WriteResult& result)>;
  // Proposes a client's write when the WritePacer lets it. Refuses it at once if too many wait.
  void begin(const kv::Command& command, Done done);
  // Proposes a command of the replica itself, which may be applied twice. The caller limits them.
  void begin_own(const kv::Command& command, Done done);

  // Proposes the next epoch of operations when it is time. `leader`: the one that this replica
  // knows.
  void keep_epoch(ReplicaId leader, TimePoint now);
  // Proposes or refuses the writes whose wait is over.
  void end_turn(TimePoint now);
  bool has_work() const { return pacer_.has_news(); }
  TimePoint next_turn() const {
    return std::min(epoch_keeper_.next_look(sessions_), pacer_.next_look());
  }
  // A command of this size is being applied, whichever replica has proposed it.
  void note_applied(std::size_t bytes) { pacer_.applied(bytes); }

  // The answers of the protocol and of the state about a write. The write ends when both are there:
  // that the protocol has finished it, and the result of applying it.
  void finished(protocol::ProposalId proposal, const Status& status,
                std::vector<ReplicaId> missing);
  void applied(protocol::ProposalId proposal, const kv::Applied& applied);
  // Its operation was applied before, with this result.
  // Nothing: it is being applied now, so what was known before does not count.
  void known(protocol::ProposalId proposal, std::optional<kv::Applied> applied);

  std::size_t size() const { return writes_.size(); }
  std::uint64_t begun() const { return begun_; }    // of clients
  std::uint64_t failed() const { return failed_; }  // of those, ended without success

 private:
  // Keys, each with the bytes that a write may add to its value.
  using Growth = std::vector<std::pair<std::string, std::size_t>>;
  struct Write {
    Growth growth;  // its part of growing_
    Done done;
    std::unique_ptr<kv::Command> waiting;   // while the pacer holds it back
    WritePacer::Id first_id = 0;            // it gets another one after a wait
    std::optional<std::size_t> paced_size;  // once the pacer has let it go
    std::optional<kv::Applied> applied;
    std::uint64_t own_sequence = 0;  // of the operation id given here; 0: it came with one
    std::size_t cost = 0;            // its part of costly_bytes_
    std::size_t leases = 0;          // its part of renewed_leases_
    bool is_of_client = true;        // if not, it came by begin_own()
    bool is_finished = false;        // successfully; only the result of its apply is missing
  };
  using Writes = std::unordered_map<protocol::ProposalId, Write>;

  std::optional<kv::Applied> result_of_other_copy(const kv::Command& command) const;
  // About how many bytes of the state a transaction reads; 0 if they are few.
  std::size_t cost_of(const kv::Transaction& transaction) const;
  // The size that a value may have after the writes under way.
  std::size_t expected_size(const std::string& key) const;
  // The appends and the long puts of a command.
  Growth growth_of(const kv::Command& command) const;
  void send(protocol::ProposalId id, Write& write, const kv::Command& command);
  void propose(protocol::ProposalId id, const kv::Command& command);
  OperationId next_own_operation();
  void end(Writes::iterator found, Status status, std::vector<ReplicaId> missing);

  const Self self_;
  const protocol::Guarantees guarantees_;
  const Limits limits_;
  const kv::Store& store_;
  const kv::SessionTable& sessions_;
  TurnQueue& queue_;
  EpochKeeper epoch_keeper_;
  WritePacer pacer_;
  Writes writes_;                   // not iterated: looked up by number only
  std::size_t costly_bytes_ = 0;    // of the writes under way
  std::size_t renewed_leases_ = 0;  // by the large renewals under way
  // The bytes that the writes under way may add to each value. Not iterated.
  std::unordered_map<std::string, std::size_t> growing_;
  std::uint64_t begun_ = 0;
  std::uint64_t failed_ = 0;
  // The operation ids that this replica gives to writes without one.
  std::uint64_t own_sequence_ = 0;
  std::set<std::uint64_t> own_outstanding_;
};

}  // namespace rkv::replica
