#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "model/kv/scan.h"
#include "sim/invariants_txn_records.h"
#include "sim/model.h"
#include "sim/read_promise.h"
#include "sim/violation.h"
#include "store/cache/store.h"
#include "store/machine/session_table.h"

namespace rkv::sim {

// The correct state of each replica, from a model that applies the transactions of each key in the
// order in which the first replica did. Checks that
// - at each position replicas apply the command that their log durably has for it, and no other
//   one;
// - the transactions of a key are applied in the same order everywhere, and change the state as
//   they change the model: each of them takes effect;
// - a write is answered when it is durably committed, with its result, also to a retry;
// - a write is called expired only if its epoch may be over or has not begun, if its client has
//   reported that it does not wait for it any more, or if the client has so many later writes that
//   this result need not be kept;
// - a read returns the state of its position, the same position for several keys and for a page,
//   and at least as new as promised.
class TxnStates {
 public:
  // The arguments must outlive the object.
  TxnStates(std::size_t replicas, Transactions& transactions, const kv::SessionLimits& sessions,
            Violation& violation)
      : transactions_(transactions),
        limits_(sessions),
        violation_(violation),
        replicas_(replicas) {}

  // A replica starts with the state of this position.
  void started(ReplicaId replica, Position position);
  // A new replica has the state of another one, of this position.
  void state_copied(ReplicaId to, ReplicaId from, Position position) {
    of(to) = of(from);
    started(to, position);
  }
  // The protocol of the replica applies this command.
  void applies(ReplicaId replica, Position position, const SharedBytes& command);
  // The store of the replica gets these changes.
  void changes(ReplicaId replica, Position position, const std::vector<kv::Change>& changes);
  // The replica answers a client's write or read.
  void answers(ReplicaId replica, const kv::Command& command, const kv::Applied& result);
  void tells(ReplicaId replica, std::string_view key, const kv::Entry* entry, Position position);
  void tells(ReplicaId replica, const kv::Transaction& transaction, const kv::Applied& applied);
  void tells(ReplicaId replica, const kv::Scan& scan, const kv::ScanPage& page);
  // A read of these keys had to be at least as new as this promise.
  void promised(ReplicaId replica, const std::vector<std::string>& keys, Position position,
                const ReadPromise& promise);
  // A client learns now that its write of these keys has succeeded.
  void acknowledged(const OperationId& operation, const std::vector<std::string>& keys,
                    TimePoint now);

 private:
  struct Replica {
    std::vector<twopc::TxnId> applied;                                 // at position i + 1
    std::map<std::string, std::vector<Position>, std::less<>> places;  // positions of each key's
                                                                       // transactions
  };
  struct Acknowledged {
    TimePoint at;
    std::size_t behind = 0;  // number of the key's transactions that must be visible since then
  };
  struct Key {
    std::vector<twopc::TxnId> order;
    std::vector<KeyState> states;            // after each transaction
    std::vector<Acknowledged> acknowledged;  // in order of time
  };

  // The writes of one client, at any replica.
  struct Session {
    std::uint64_t first_outstanding = 0;  // the highest value that was sent
    std::set<std::uint64_t> sequences;
  };

  Replica& of(ReplicaId replica) { return replicas_[replica.value - 1]; }
  bool is_next(const Replica& replica, const twopc::TxnId& id) const;
  void apply_to_model(const twopc::TxnId& id, const SharedBytes& command);
  void remember(const kv::Command& command);
  bool may_be_expired(const OperationId& operation) const;
  // Number of a key's transactions that are in a replica's state of a position.
  std::size_t count_at(const Replica& replica, std::string_view key, Position position) const;
  KeyState state_at(const Replica& replica, std::string_view key, Position position) const;
  void fail(std::string_view invariant, ReplicaId replica, Position position,
            const std::string& what);

  Transactions& transactions_;
  const kv::SessionLimits limits_;
  Violation& violation_;
  std::vector<Replica> replicas_;
  std::map<std::uint64_t, Session> sessions_;  // by client
  std::uint64_t epoch_ = 0;                    // the highest epoch that any replica has begun
  std::map<std::string, Key, std::less<>> keys_;
  ByTxn<Effect> effects_;
};

}  // namespace rkv::sim
