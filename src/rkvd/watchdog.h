#pragma once

#include "base/log.h"
#include "os/net/event_loop.h"
#include "os/posix/service_manager.h"

namespace rkv::daemon {

// Tells the service manager, as often as it wants, that the event loop turns. So a replica whose
// loop hangs is started anew. For the loop's thread. Does nothing if the manager does not watch.
class Watchdog {
 public:
  // The arguments must outlive it.
  Watchdog(net::EventLoop& loop, Logger& logger, const posix::ServiceManager& manager);
  // The loop ends. The manager does not watch until there is a Watchdog again: a replica that
  // starts again in its own process may take long to load its state.
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

 private:
  void feed();
  void report(const Status& status);

  net::EventLoop& loop_;
  Logger& logger_;
  const posix::ServiceManager& manager_;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::daemon
