#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/status.h"
#include "server/api/backend.h"
#include "server/replica/manager.h"
#include "store/cache/store.h"

namespace rkv::api {

// The replica's own manager and store as a backend.
class ReplicaBackend final : public Backend {
 public:
  // Both must outlive the object.
  ReplicaBackend(replica::Manager& manager, const kv::Store& store)
      : manager_(manager), store_(store) {}

  void write(const kv::Command& command, Position /*seen*/, WriteDone done) override {
    manager_.write(command, std::move(done));
  }
  void read(std::string key, const kv::ReadOptions& options, ReadDone done) override {
    manager_.read(std::move(key), options, std::move(done));
  }
  void read(std::shared_ptr<const kv::Transaction> transaction, const kv::ReadOptions& options,
            TransactionDone done) override {
    manager_.read(std::move(transaction), options, std::move(done));
  }
  void scan(kv::Scan scan, bool may_follow, const kv::ReadOptions& options, ScanDone done,
            ScanWanted is_wanted) override {
    manager_.scan(std::move(scan), may_follow, options, std::move(done), std::move(is_wanted));
  }
  void last_page_sent(const kv::Scan& scan) override { manager_.last_page_sent(scan); }
  Status hash(HashDone done, CallerProbe caller) override {
    manager_.hash(std::move(done), caller);
    return {};
  }

  replica::Manager* keeper_of_results() override {
    return manager_.guarantees().atomic ? &manager_ : nullptr;
  }
  const kv::Store* store() const override { return &store_; }

  const protocol::Guarantees& guarantees() const override { return manager_.guarantees(); }
  bool keeps_states() const override { return guarantees().total_order; }
  std::uint64_t epoch() const override { return manager_.epoch(); }
  protocol::Role role() const override { return manager_.role(); }
  replica::ManagerCounters counters() const override { return manager_.counters(); }
  Progress progress() const override { return {store_.applied(), store_.durable(), store_.keys()}; }

 private:
  replica::Manager& manager_;
  const kv::Store& store_;
};

}  // namespace rkv::api
