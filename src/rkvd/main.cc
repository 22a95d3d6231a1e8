// rkvd: a replica of rkv. See readme.txt, or rkvd --help.

#include <pthread.h>
#include <sys/resource.h>

#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include "base/parse_number.h"
#include "base/status.h"
#include "base/thresholds.h"
#include "os/posix/failpoints.h"
#include "rkvd/program.h"

extern char** environ;

// Read by jemalloc, if that is the allocator. Freed memory goes back to the system within ten
// seconds. So a burst of calls does not make the process large for good, and a save of the state
// uses the memory that the save before it has freed. By default, jemalloc gives back at once what
// it had allocated in pieces of over 8 MiB.
#define RKV_MALLOC_CONF \
  "background_thread:true,narenas:2,dirty_decay_ms:10000,muzzy_decay_ms:0,oversize_threshold:0"
extern "C" const char* malloc_conf;
const char* malloc_conf = RKV_MALLOC_CONF;

namespace {

// Under a low `ulimit -d` or `-v`, jemalloc unmaps what it gives back. Usually it keeps those
// addresses, and these limits count them: they grow to twice the memory in use. A larger heap could
// need more mappings than Linux allows.
[[gnu::no_sanitize_address, gnu::no_sanitize_thread]] void unmap_under_ulimit() {
  constexpr rlim_t kLowLimitBytes = rlim_t{4} << 30;
  rlimit data{};
  rlimit addresses{};
  if (getrlimit(RLIMIT_DATA, &data) != 0 || getrlimit(RLIMIT_AS, &addresses) != 0) return;
  if (data.rlim_cur <= kLowLimitBytes || addresses.rlim_cur <= kLowLimitBytes) {
    malloc_conf = RKV_MALLOC_CONF ",retain:false";
  }
}
// jemalloc reads its options before main(), so this runs before any library begins.
[[gnu::section(".preinit_array"), gnu::used]] void (*before_libraries)() = unmap_under_ulimit;

// `ulimit -v` counts the stack of each thread, which would have 8 MiB.
void shorten_stacks() {
  constexpr std::size_t kStackBytes = std::size_t{2} << 20;
  pthread_attr_t attributes;
  if (pthread_attr_init(&attributes) != 0) return;
  if (pthread_attr_setstacksize(&attributes, kStackBytes) == 0) {
    pthread_setattr_default_np(&attributes);
  }
  pthread_attr_destroy(&attributes);
}

#ifdef RKV_FAILPOINTS
constexpr const char* kFailpointsVariable = "RKVD_FAILPOINTS";
constexpr const char* kDivisorVariable = "RKVD_THRESHOLD_DIVISOR";
constexpr const char* kListFailpoints = "list";  // prints the names instead of arming any

// Removes the variable from the environment, so that only options are left there.
std::string take_variable(const char* name) {
  const char* const value = std::getenv(name);
  const std::string taken = value == nullptr ? "" : value;
  unsetenv(name);
  return taken;
}
#endif

}  // namespace

int main(int argument_count, char** arguments) {
  shorten_stacks();
#ifdef RKV_FAILPOINTS
  const std::string failpoints = take_variable(kFailpointsVariable);
  if (failpoints == kListFailpoints) {
    std::fputs(rkv::posix::failpoint_names().c_str(), stdout);
    return EXIT_SUCCESS;
  }
  const rkv::Result<std::unique_ptr<rkv::posix::ArmedFailpoints>> armed =
      rkv::posix::ArmedFailpoints::arm(failpoints);
  if (!armed.ok()) return rkv::daemon::refuse_to_start(armed.status());
  const std::string given = take_variable(kDivisorVariable);
  const std::size_t divisor = given.empty() ? 1 : rkv::parse_number<std::size_t>(given).value_or(0);
  if (divisor == 0) {
    return rkv::daemon::refuse_to_start(
        rkv::Status::invalid(std::string(kDivisorVariable) + " must be a number above 0"));
  }
  const rkv::ScaledThresholds scaled(divisor);
#endif
  return rkv::daemon::run_program(argument_count, arguments, environ);
}
