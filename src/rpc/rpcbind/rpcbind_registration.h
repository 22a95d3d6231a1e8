#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/event_loop.h"
#include "rpc/rpcbind/rpcbind_registrar.h"

namespace rkv::rpc {

// Keeps a server's endpoints in rpcbind's table while this object lives. Registers them, checks
// them at intervals (rpcbind may have restarted without them, or a server that held the entry may
// be gone), and removes them at the end. Clients can do without rpcbind, so failures are only
// logged, once for each change, and retried.
//
// rpcbind can be slow, so this object calls it on its own thread and posts the results to the loop.
// For the loop's thread.
class RpcbindRegistration {
 public:
  struct Options {
    RpcbindRegistrar::Options registrar;
    Duration check_interval = seconds(30);
    // At most this, after a check that is not settled. So the death of the server that holds an
    // entry leaves only a short gap, and so does a race for one.
    Duration standby_interval = seconds(2);
  };

  // Does nothing yet. Arguments passed by reference must outlive the object.
  RpcbindRegistration(net::EventLoop& loop, Logger& logger, const Options& options,
                      const std::vector<net::Endpoint>& endpoints);
  // Removes the registered entries. Waits for a check under way, then for rpcbind, and gives up at
  // the first call that rpcbind does not answer. If rpcbind hangs, this takes one probe and two
  // calls at most: 3 s with the default timeouts.
  ~RpcbindRegistration();
  RpcbindRegistration(const RpcbindRegistration&) = delete;
  RpcbindRegistration& operator=(const RpcbindRegistration&) = delete;

  // Makes a check on the calling thread, and blocks it as RpcbindRegistrar::check() does. Succeeds
  // if every netid is registered afterwards; otherwise returns the first reason. Call it before
  // start().
  Status register_now();
  // Starts the checks in the background: the first one at once, or after check_interval if
  // register_now() was used.
  void start();
  // Removes the registered entries in the background, and ends the checks.
  void withdraw();

  // The number of registered netids at the end of the last check; 0 after withdraw().
  std::size_t registered() const { return registered_; }

 private:
  void work(bool check_first, const std::weak_ptr<bool>& alive);
  void report(const RpcbindCheck& check);
  void report_states(const std::vector<RpcbindState>& states);
  void log_change(const std::string& subject, const std::string& reason);

  net::EventLoop& loop_;
  Logger& logger_;
  const Options options_;
  // Set under the mutex, so that the thread's wait sees it.
  std::atomic<bool> stopping_{false};
  const RpcbindRegistrar registrar_;
  bool is_checked_ = false;
  std::size_t registered_ = 0;
  std::string registered_netids_;
  std::map<std::string, std::string> reasons_;  // logged last, by netid ("": rpcbind itself)

  // Tasks posted to the loop hold this weakly, so that none runs after this object is gone.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::mutex mutex_;
  std::condition_variable stop_wanted_;
  std::thread thread_;
};

}  // namespace rkv::rpc
