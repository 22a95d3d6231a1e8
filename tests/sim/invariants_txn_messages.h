#pragma once

#include <string>

#include "base/ids.h"
#include "replication/twopc/twopc_messages.h"
#include "sim/invariants_txn_records.h"
#include "sim/network.h"
#include "sim/violation.h"

namespace rkv::sim {

// Examines every message of two-phase commit when it is given to the network. Checks that its
// contents are durable by then:
// - a replica that votes yes has prepared the transaction;
// - a replica that reports a commit has its record, and only the coordinator decides;
// - "aborted" comes from the coordinator if it has not decided to commit, or from a replica that
//   has refused the transaction or was told that it was aborted; for a finished transaction every
//   answer is allowed;
// - a replica that acknowledges a commit has written it to its log.
class TxnMessages final : public MessageWatcher {
 public:
  // The arguments must outlive the object.
  TxnMessages(Transactions& transactions, Violation& violation)
      : transactions_(transactions), violation_(violation) {}

  void sending(ReplicaId from, ReplicaId to, const protocol::Message& message) override;
  void answering(ReplicaId from, ReplicaId to, const protocol::Message& request,
                 const protocol::Message& answer) override;

 private:
  void check_prepared(ReplicaId from, const twopc::TxnPrepare& request,
                      const twopc::TxnPrepared& answer);
  void check_yes(ReplicaId from, const twopc::TxnId& id);
  void check_decide(ReplicaId from, const twopc::TxnDecide& message);
  void check_decided(ReplicaId from, const twopc::TxnDecide& request,
                     const twopc::TxnDecided& answer);
  void check_outcome(ReplicaId from, const twopc::TxnId& id, twopc::KnownOutcome knowledge);
  void check_ended(ReplicaId from, ReplicaId to, const twopc::TxnEnded& message);
  void fail(std::string_view invariant, ReplicaId from, const twopc::TxnId& id,
            const std::string& what);

  Transactions& transactions_;
  Violation& violation_;
};

}  // namespace rkv::sim
