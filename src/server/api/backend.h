#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/command.h"
#include "model/kv/scan.h"
#include "model/kv/transaction.h"
#include "replication/protocol/protocol.h"
#include "server/replica/manager.h"
#include "store/cache/store.h"

namespace rkv::api {

// How far the state of a backend is, for STATUS.
struct Progress {
  Position applied = 0;
  Position durable = 0;
  std::uint64_t keys = 0;
};

// What executes the calls of clients: the replica itself (ReplicaBackend), or Redis
// (redis::RedisBackend). For the loop's thread. server/replica/manager.h describes the functions
// that have the same names there. Each `done` runs once, or is dropped with the backend.
class Backend {
 public:
  virtual ~Backend() = default;

  using WriteDone = replica::Manager::WriteDone;
  using ReadDone = replica::Manager::ReadDone;
  using TransactionDone = replica::Manager::TransactionDone;
  using ScanDone = replica::Manager::ScanDone;
  using ScanWanted = replica::Manager::ScanWanted;
  using HashDone = replica::Manager::HashDone;

  // `seen`: the highest position that the client knows, or 0. Only a backend that may lose writes
  // looks at it, here and in the options of linearizable reads. If the client has seen a write that
  // is lost, the call ends as kRevisionGone, with the position from which the client may go on.
  virtual void write(const kv::Command& command, Position seen, WriteDone done) = 0;
  virtual void read(std::string key, const kv::ReadOptions& options, ReadDone done) = 0;
  virtual void read(std::shared_ptr<const kv::Transaction> transaction,
                    const kv::ReadOptions& options, TransactionDone done) = 0;
  virtual void scan(kv::Scan scan, bool may_follow, const kv::ReadOptions& options, ScanDone done,
                    ScanWanted is_wanted) = 0;
  virtual void last_page_sent(const kv::Scan& scan) = 0;
  // A failure if it cannot hash its state; then `done` is dropped.
  virtual Status hash(HashDone done, CallerProbe caller) = 0;

  // The replica whose table of results remembers the writes; null if there is no such table.
  virtual replica::Manager* keeper_of_results() { return nullptr; }
  // Null if the data is elsewhere.
  virtual const kv::Store* store() const { return nullptr; }

  virtual const protocol::Guarantees& guarantees() const = 0;
  // Whether all pages of a listing can show one state. If not, each page shows that of its time.
  virtual bool keeps_states() const = 0;
  // Whether a listing has the keys in their order.
  virtual bool lists_in_order() const { return true; }
  // The epoch of a new session.
  virtual std::uint64_t epoch() const = 0;
  virtual protocol::Role role() const = 0;
  virtual replica::ManagerCounters counters() const = 0;
  virtual Progress progress() const = 0;
};

}  // namespace rkv::api
