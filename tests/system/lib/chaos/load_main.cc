// A load for a cluster with faults; --help describes it. Exit status: 0 success, 1 a verification
// failed, 2 wrong command line, 3 a file cannot be read or written.

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <exception>
#include <fstream>
#include <memory>
#include <optional>

#include "client/core/client_id.h"
#include "os/net/event_loop.h"
#include "programs.h"
#include "system/lib/chaos/load.h"
#include "system/lib/chaos/options.h"
#include "system/lib/chaos/verify.h"
#include "system/lib/chaos/workload.h"

namespace {

using namespace rkv;

constexpr int kExitDifferent = 1;
constexpr int kLoadExitUsage = 2;
constexpr int kLoadExitFailure = 3;

volatile std::sig_atomic_t load_must_stop = 0;

int fail_load(int status, const std::string& reason) {
  fmt::print(stderr, "chaos_load: {}\n", reason);
  return status;
}

bool write_gaps(const std::string& path, const chaos::Summary& summary) {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  const std::int64_t boot_ns =
      std::chrono::nanoseconds(since_1970).count() - net::EventLoop::read_clock().ns;
  std::ofstream file(path, std::ios::trunc);
  for (const auto& [begin, end, reads_at] : summary.gaps()) {
    file << (begin.ns + boot_ns) / 1000 << ' ' << (end.ns + boot_ns) / 1000 << ' ' << reads_at
         << '\n';
  }
  file.close();
  return file.good();
}

int run_workload(const chaos::Options& options) {
  const std::uint64_t seed = client::draw_client_id();
  std::unique_ptr<chaos::Workload> workload;
  if (options.mode == chaos::Mode::kRegister) {
    workload = std::make_unique<chaos::RegisterWorkload>(options.recording_file, options.keys,
                                                         options.read_percent, seed);
  } else {
    workload =
        std::make_unique<chaos::RecordWorkload>(options.record_file, options.value_size, seed);
  }
  chaos::Load load(options, *workload);
  const chaos::Summary summary = load.run([] { return load_must_stop != 0; });
  fmt::print("{}\n", summary.to_json());
  if (!workload->save())
    return fail_load(kLoadExitFailure, "the history or record cannot be written");
  if (!options.gaps_file.empty() && !write_gaps(options.gaps_file, summary)) {
    return fail_load(kLoadExitFailure, options.gaps_file + " cannot be written");
  }
  return 0;
}

}  // namespace

int tests::run_load(int argc, char** argv) {
  std::optional<chaos::Options> options;
  try {
    options = chaos::read_options(argc, argv);
  } catch (const std::exception& error) {
    return fail_load(kLoadExitUsage, error.what());
  }
  if (!options) return 0;
  struct sigaction action{};
  action.sa_handler = [](int) { load_must_stop = 1; };
  sigaction(SIGTERM, &action, nullptr);
  if (options->mode != chaos::Mode::kVerify) return run_workload(*options);
  const Result<bool> verified = chaos::verify(*options);
  if (!verified.ok()) return fail_load(kLoadExitFailure, verified.status().reason());
  return verified.value() ? 0 : kExitDifferent;
}
