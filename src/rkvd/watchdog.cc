#include "rkvd/watchdog.h"

#include "base/time.h"

namespace rkv::daemon {
namespace {

constexpr int kFeedsPerTime = 3;

}  // namespace

Watchdog::Watchdog(net::EventLoop& loop, Logger& logger, const posix::ServiceManager& manager)
    : loop_(loop), logger_(logger), manager_(manager) {
  if (manager_.watchdog_time() == Duration()) return;
  report(manager_.watch(true));
  feed();
}

Watchdog::~Watchdog() {
  if (manager_.watchdog_time() == Duration()) return;
  loop_.cancel_timer(timer_);
  report(manager_.watch(false));
}

void Watchdog::feed() {
  report(manager_.alive());
  timer_ =
      loop_.add_timer(loop_.now() + manager_.watchdog_time() / kFeedsPerTime, [this] { feed(); });
}

void Watchdog::report(const Status& status) {
  if (!status.ok()) logger_.error("{}", status.reason());
}

}  // namespace rkv::daemon
