#include "rkvd/program.h"

#include <sys/stat.h>

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include "base/log.h"
#include "os/posix/allocator.h"
#include "os/posix/data_path.h"
#include "os/posix/log_sink.h"
#include "os/posix/service_manager.h"
#include "os/posix/system.h"
#include "rkvd/daemon.h"
#include "rkvd/daemon_options.h"
#include "rkvd/event_log.h"
#include "rkvd/ports.h"
#include "rkvd/setup.h"
#include "server/datadir/recover_alone.h"
#include "server/joining/init_file.h"

namespace rkv::daemon {
namespace {

// Shortens the time for which jemalloc keeps freed memory (main.cc). Under many writes that memory
// is about 40 MiB, and a small --memory-mb has no room for it.
void free_memory_sooner(std::size_t memory_bytes) {
  constexpr std::size_t kSmallMemoryBytes = std::size_t{512} << 20;
  if (memory_bytes <= kSmallMemoryBytes) posix::keep_freed_memory_for(milliseconds(200));
}

// The data directory becomes the working directory, and these files are read afterwards.
void make_paths_absolute(Options& options) {
  SecurityOptions& it = options.security;
  for (std::string* const path : {&it.files.ca.path, &it.files.cert.path, &it.files.key.path,
                                  &it.crl.path, &it.peer_files.ca.path, &it.peer_files.cert.path,
                                  &it.peer_files.key.path, &it.peer_crl.path, &it.access_file}) {
    *path = posix::absolute_path(*path);
  }
  if (options.restore_file != "-")
    options.restore_file = posix::absolute_path(options.restore_file);
}

// A start within the process keeps the set-up that is in force, whatever its files say by then.
int serve(Options options, Logger& logger, posix::ServiceManager& manager) {
  const Result<Setup> setup = Setup::read(options, logger);
  if (!setup.ok()) return refuse_to_start(setup.status());
  posix::DataPath data_path(options.data_dir);
  for (bool is_first = true;; is_first = false) {
    Result<std::unique_ptr<Daemon>> daemon =
        Daemon::start(options, setup.value(), data_path, logger, manager);
    if (!daemon.ok()) {
      const int exit_status = refuse_to_start(daemon.status());
      return is_first ? exit_status : EXIT_FAILURE;  // so that a service manager tries again
    }
    options.restore_file.clear();  // the replica has data now
    if (!daemon.value()->run()) return EXIT_SUCCESS;
    options.place = daemon.value()->place();
  }
}

int found_cluster(const Options& options) {
  const Status founded = joining::run_init(options.data_dir, [](const std::string& line) {
    std::puts(line.c_str());
    std::fflush(stdout);
  });
  return founded.ok() ? EXIT_SUCCESS : refuse_to_start(founded);
}

// It calls the other members with the certificates of the options, if there are any.
int recover(Options options, Logger& logger) {
  options.security.access_file.clear();
  const Result<std::unique_ptr<Security>> security = Security::load(options.security, logger);
  if (!security.ok()) return refuse_to_start(security.status());
  options.join_tls = security.value()->to_client_ports();
  const Status recovered = datadir::recover_alone(options, logger);
  return recovered.ok() ? EXIT_SUCCESS : refuse_to_start(recovered);
}

}  // namespace

int refuse_to_start(const Status& status) {
  constexpr int kExitUsage = 2;
  std::fprintf(stderr, "rkvd: %s\n", status.reason().c_str());
  return status.code() == StatusCode::kInvalid ? kExitUsage : EXIT_FAILURE;
}

int run_program(int argument_count, char** arguments, char** environment) {
  const Result<OptionsOutcome> outcome = read_options(argument_count, arguments, environment);
  if (!outcome.ok()) return refuse_to_start(outcome.status());
  if (!outcome.value().options) {
    std::fputs(outcome.value().text.c_str(), stdout);
    return EXIT_SUCCESS;
  }
  Options options = *outcome.value().options;
  for (const redis::Login* const login : {&options.redis.login, &options.redis.sentinel_login}) {
    posix::hide_in_command_line({arguments, static_cast<std::size_t>(argument_count)},
                                login->password);
  }
  make_paths_absolute(options);
  umask(S_IRWXG | S_IRWXO);  // the files of a replica are for its user alone
  free_memory_sooner(options.memory_bytes);
  const std::unique_ptr<Logger> logger = posix::make_stderr_logger(options.log_level);
  if (options.checks) {
    const Result<std::string> fine = check_setup(options, *logger);
    if (!fine.ok()) return refuse_to_start(fine.status());
    std::puts(fine.value().c_str());
    return EXIT_SUCCESS;
  }
  if (options.inits) return found_cluster(options);
  if (options.recover_alone) return recover(options, *logger);
  Result<posix::ServiceManager> manager = posix::ServiceManager::take_environment();
  if (!manager.ok()) return refuse_to_start(manager.status());
  const std::string lowered = set_port_limits(posix::raise_descriptor_limit(), options);
  if (!lowered.empty()) logger->warning("{}", lowered);
  EventLog events(*logger, options.log_level);
  return serve(std::move(options), events, manager.value());
}

}  // namespace rkv::daemon
