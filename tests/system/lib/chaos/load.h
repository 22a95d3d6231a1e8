#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/channel.h"
#include "system/lib/chaos/options.h"
#include "system/lib/chaos/summary.h"
#include "system/lib/chaos/workload.h"

namespace rkv::chaos {

// Many clients that share one connection to each server. Each client has one operation under way at
// a time. A client sends an operation once, unless Options::retry is set.
class Load {
 public:
  // The arguments passed by reference must outlive the load.
  Load(const Options& options, Workload& workload);
  // Not while run() is active.
  ~Load();
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  // Returns when the time is over, or `stop` returns true, and every operation has ended.
  Summary run(const std::function<bool()>& stop);

 private:
  struct Client {
    std::uint64_t process = 0;  // its number in the recording
    OperationId identity;       // of its last write
    std::size_t home = 0;       // index of its usual server
    std::size_t server = 0;     // index of the server to ask
    TimePoint home_again;       // when it returns to its usual server
    bool busy = false;
    bool is_in_doubt = false;  // an earlier attempt of the operation may have been applied
    TimePoint invoked;
    linearizability::Operation operation;
  };

  void begin(std::size_t client);
  void begin_later(std::size_t client, Duration pause);
  void send(std::size_t client);
  void attempt_ended(std::size_t client, const Status& status);
  void ended(std::size_t client, const Status& status);
  void become_another(Client& client);
  void leave_server(Client& client) const;

  const Options& options_;
  Workload& workload_;
  std::unique_ptr<Summary> summary_;
  std::vector<Client> clients_;
  std::size_t busy_ = 0;  // number of clients with an operation under way
  std::uint64_t next_process_ = 1;
  bool stopping_ = false;
  bool is_ready_ = false;  // an operation was acknowledged

  NullLogger logger_;
  net::EventLoop loop_;
  net::Resolver resolver_{loop_};
  std::vector<std::unique_ptr<rpc::Channel>> channels_;  // to each server
};

}  // namespace rkv::chaos
