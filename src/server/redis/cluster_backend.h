#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "server/redis/cluster_calls.h"
#include "server/redis/options.h"
#include "server/redis/redis_backend.h"
#include "server/redis/shards.h"
#include "server/redis/store_id.h"

namespace rkv::redis {

// Executes the calls of clients at a Redis Cluster, which spreads the keys over many primaries. So
// there is no order of all writes, a transaction has keys of one slot, and listings have no order
// among the slots. For the loop's thread.
class ClusterBackend final : public RedisBackend {
 public:
  // As for PrimaryBackend.
  ClusterBackend(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
                 const ClusterId& own_id, StoreId::Identified identified);
  ClusterBackend(const ClusterBackend&) = delete;
  ClusterBackend& operator=(const ClusterBackend&) = delete;

  void turn() override;
  bool quiet() const override { return calls_.waiting() == 0; }

  void write(const kv::Command& command, Position seen, WriteDone done) override;
  void read(std::string key, const kv::ReadOptions& options, ReadDone done) override;
  void read(std::shared_ptr<const kv::Transaction> transaction, const kv::ReadOptions& options,
            TransactionDone done) override;
  void scan(kv::Scan scan, bool may_follow, const kv::ReadOptions& options, ScanDone done,
            ScanWanted is_wanted) override;

  const protocol::Guarantees& guarantees() const override { return guarantees_; }
  bool lists_in_order() const override { return false; }
  protocol::Role role() const override;
  replica::ManagerCounters counters() const override;
  api::Progress progress() const override;
  void add_metrics(Metrics& metrics) const override;

 private:
  struct PartialPage;

  std::optional<std::uint64_t> redis_clock_s() const override { return shards_.clock_s(); }
  void ask_about_store(const Arguments& command, Link::Done done);
  void gather(const std::shared_ptr<PartialPage>& partial);
  void gathered(const std::shared_ptr<PartialPage>& partial);
  void count_keys(std::uint32_t slot, std::uint64_t counted);

  net::EventLoop& loop_;
  const Options& options_;
  const protocol::Guarantees guarantees_{
      .durable_log = false, .total_order = false, .atomic = true};
  std::uint64_t turns_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t writes_waiting_ = 0;
  std::uint64_t writes_failed_ = 0;
  std::uint64_t partly_ = 0;
  std::uint64_t reads_ = 0;
  std::uint64_t keys_ = 0;            // as last counted
  mutable bool wants_count_ = false;  // the number was asked for
  bool is_counting_ = false;
  Shards shards_;
  ClusterCalls calls_;
  StoreId store_id_;
};

}  // namespace rkv::redis
