// library_holder SERVERS LOCK VALUE: waits for a lock with a long time to live, sets its value, and
// prints "holds". It releases the lock at SIGTERM. If it loses the lock, it prints "lost" and ends
// without a release.

#include <librkv_coordination.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <thread>

#include "library_expect.h"

namespace {

std::atomic<bool> is_stopping{false};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  librkv::ClientOptions options;
  options.timeout = std::chrono::minutes(1);
  librkv::Client client(argv[1], options);
  librkv::Lock lock(client, argv[2], std::chrono::hours(1));
  expect(lock.acquire(std::chrono::hours(1)), Code::kOk, "the acquire");
  expect(lock.set_value(argv[3]), Code::kOk, "the first set_value()");
  std::signal(SIGTERM, [](int /*number*/) { is_stopping = true; });
  std::cout << "holds\n" << std::flush;
  while (!is_stopping && lock.safe_for().count() > 0) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  if (is_stopping) return failures == 0 ? 0 : 1;
  expect(lock.set_value("late"), Code::kConditionFailed, "a set_value() without the lock");
  std::cout << "lost\n" << std::flush;
  std::_Exit(failures == 0 ? 0 : 1);
}
