#pragma once

#include <memory>
#include <string>
#include <utility>

#include "client/core/target.h"
#include "etcd/upstream/environment.h"
#include "os/net/event_loop.h"
#include "os/net/loop_timers.h"

namespace rkv::etcd {

// The environment of rkv-etcd: an event loop, sockets, threads and files.
class PosixEnvironment final : public Environment {
 public:
  // `loop` and `logger` must outlive the object, and all that it makes.
  PosixEnvironment(net::EventLoop& loop, Logger& logger, client::Target target)
      : loop_(loop), logger_(logger), target_(std::move(target)), timers_(loop) {}

  env::Timers& timers() override { return timers_; }
  Logger& logger() override { return logger_; }
  std::unique_ptr<ClusterClient> make_client(const client::ClientOptions& options) override;
  std::unique_ptr<Worker> make_worker() override;
  Result<int> open_spool(const std::string& directory) override;
  Position revision_by_clock() override;
  std::string random_secret() override;
  bool is_password_of(const std::string& hash, const std::string& password) const override;

 private:
  net::EventLoop& loop_;
  Logger& logger_;
  const client::Target target_;
  net::LoopTimers timers_;
};

}  // namespace rkv::etcd
