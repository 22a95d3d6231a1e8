#pragma once

#include <functional>
#include <future>
#include <optional>
#include <string>

#include "base/env/timer.h"
#include "base/log.h"
#include "base/time.h"
#include "os/net/loop_timers.h"
#include "os/net/tls_contexts.h"
#include "os/posix/task_thread.h"

namespace rkv::config {

// Renews TLS contexts when their files have changed. It waits until the files have rested between
// two looks, because a job writes them one by one. Another thread looks at them, so that a file
// system that hangs holds up no call. For the loop's thread.
class CertificateWatch {
 public:
  static constexpr Duration kLookInterval = seconds(1);
  // Unchanged files are tried again after a failure: a certificate may become valid later.
  static constexpr Duration kRetryInterval = seconds(60);

  // The references must outlive the object. It does nothing if there is no context.
  CertificateWatch(net::EventLoop& loop, Logger& logger, net::TlsContexts& contexts,
                   std::function<void()> on_renewed);

 private:
  void tick();
  void on_stamp(const std::string& stamp);

  net::LoopTimers timers_;
  Logger& logger_;
  net::TlsContexts& contexts_;
  const std::function<void()> on_renewed_;
  std::future<std::string> next_stamp_;
  std::string last_stamp_;
  TimePoint tried_at_ = timers_.now();
  env::Timer timer_{timers_};
  std::optional<posix::TaskThread> thread_;
};

}  // namespace rkv::config
