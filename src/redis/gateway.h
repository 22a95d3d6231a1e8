#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"
#include "net/event_loop.h"
#include "net/resolver.h"
#include "redis/options.h"
#include "redis/reads.h"
#include "redis/servers.h"
#include "redis/store_gateway.h"
#include "redis/writes.h"

namespace rkv::redis {

// Executes the calls of clients at Redis, and keeps nothing itself. Any number of gateways may use
// the same Redis. docs/redis.txt has the promises and their limits. For the loop's thread.
class Gateway final : public StoreGateway {
 public:
  // `identified` is called once, when Redis has answered for the first time. `own_id` is the id of
  // a new store. All references must outlive the object.
  Gateway(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
          const ClusterId& own_id, Identified identified);
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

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
  void primary_changed();
  void identify();

  net::EventLoop& loop_;
  const Options& options_;
  const ClusterId own_id_;
  Identified identified_;  // empty when it has been called
  const protocol::Guarantees guarantees_{.durable_log = false, .total_order = true, .atomic = true};
  std::uint64_t turns_ = 0;
  Servers servers_;
  Writes writes_;
  Reads reads_;
};

}  // namespace rkv::redis
