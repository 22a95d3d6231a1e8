#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"
#include "base/log.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "server/redis/options.h"
#include "server/redis/reads.h"
#include "server/redis/redis_backend.h"
#include "server/redis/servers.h"
#include "server/redis/store_id.h"
#include "server/redis/writes.h"

namespace rkv::redis {

// Executes the calls of clients at Redis, and keeps nothing itself. Any number of rkvd processes
// may use the same Redis. docs/replication.txt has the promises and their limits. For the loop's
// thread.
class PrimaryBackend final : public RedisBackend {
 public:
  // `own_id` and `identified`: see StoreId. All references must outlive the object.
  PrimaryBackend(net::EventLoop& loop, net::Resolver& resolver, Logger& logger,
                 const Options& options, const ClusterId& own_id, StoreId::Identified identified);
  PrimaryBackend(const PrimaryBackend&) = delete;
  PrimaryBackend& operator=(const PrimaryBackend&) = delete;

  void turn() override;
  bool quiet() const override { return writes_.waiting() == 0 && reads_.waiting() == 0; }

  void write(const kv::Command& command, Position seen, WriteDone done) override;
  void read(std::string key, const kv::ReadOptions& options, ReadDone done) override;
  void read(std::shared_ptr<const kv::Transaction> transaction, const kv::ReadOptions& options,
            TransactionDone done) override;
  void scan(kv::Scan scan, bool may_follow, const kv::ReadOptions& options, ScanDone done,
            ScanWanted is_wanted) override;

  const protocol::Guarantees& guarantees() const override { return guarantees_; }
  protocol::Role role() const override;
  replica::ManagerCounters counters() const override;
  api::Progress progress() const override;

  void add_metrics(Metrics& metrics) const override;

 private:
  std::optional<std::uint64_t> redis_clock_s() const override { return servers_.clock_s(); }
  void primary_changed();
  void ask_primary(const Arguments& command, Link::Done done);

  net::EventLoop& loop_;
  Logger& logger_;
  const Options& options_;
  const protocol::Guarantees guarantees_{.durable_log = false, .total_order = true, .atomic = true};
  std::uint64_t turns_ = 0;
  std::string primary_name_;  // as last logged
  StoreId store_id_;
  Servers servers_;
  Writes writes_;
  Reads reads_;
};

}  // namespace rkv::redis
