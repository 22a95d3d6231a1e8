#include "rkvd/memory_shares.h"

#include <algorithm>
#include <cstddef>

#include "base/thresholds.h"

namespace rkv::daemon {
namespace {

constexpr std::size_t kMib = std::size_t{1} << 20;
constexpr std::size_t kMemoryMin = 128 * kMib;
constexpr std::size_t kCacheMin = 16 * kMib;
// The code of the program takes about 20 MiB at any bound. The two caches give this much for it.
constexpr std::size_t kCodeFromCache = 12 * kMib;
constexpr std::size_t kCodeFromBlockCache = 4 * kMib;
// Above this, most parts have their usual size, and further memory goes to the cache.
constexpr std::size_t kSharedMemoryMax = 1024 * kMib;

}  // namespace

Status share_memory(Options& options, std::uint64_t allowed,
                    absl::FunctionRef<bool(const std::string& option)> is_given) {
  const bool is_chosen = options.memory_bytes != 0;
  if (is_chosen && options.memory_bytes < kMemoryMin) {
    return Status::invalid("--memory-mb must be at least " + std::to_string(kMemoryMin / kMib) +
                           "Mi");
  }
  if (!is_chosen) options.memory_bytes = std::max<std::size_t>(allowed / 2, kMemoryMin);
  const std::size_t memory = options.memory_bytes;
  const std::size_t shared = std::min(memory, kSharedMemoryMax);
  std::size_t beyond_shares = 0;
  const auto lower = [memory](std::size_t& bytes, std::size_t parts) {
    bytes = std::min(bytes, memory / parts);
  };
  const auto share = [&](std::size_t& bytes, std::size_t parts, const char* option) {
    if (is_given(option)) {
      beyond_shares += bytes - std::min(bytes, shared / parts);
    } else {
      bytes = std::min(thresholds().scaled(bytes), memory / parts);
    }
  };
  share(options.history_bytes, 16, "history-mb");
  share(options.paxos.kept_bytes, 16, "log-keep-mb");
  if (!is_given("call-bytes-max")) lower(options.client_limits.call_bytes_max, 8);
  lower(options.client_limits.input_bytes_max, 8);
  lower(options.client_limits.output_bytes_max, 8);
  lower(options.paxos.waiting_bytes_max, 16);
  lower(options.paxos.unsaved_bytes_max, 8);
  lower(options.twopc.waiting_bytes_max, 16);
  lower(options.replica_limits.unsaved_bytes_max, 64);
  lower(options.replica_limits.backlog_bytes_max, 32);

  storage::StoreLimits& store = options.store_limits;
  const std::size_t cache = shared / 32 * 9 + (memory - shared) / 4 * 3;
  if (is_chosen && cache < beyond_shares + kCacheMin) {
    return Status::invalid(
        "--history-mb and --log-keep-mb leave too little of --memory-mb for keys");
  }
  store.cache_bytes = thresholds().scaled(
      std::max(cache - std::min(cache, beyond_shares + kCodeFromCache), kCacheMin));
  store.block_cache_bytes =
      thresholds().scaled(shared / 32 * 3 + (memory - shared) / 32 - kCodeFromBlockCache, kMib);
  store.all_keys_bytes = memory - shared / 2;
  return {};
}

}  // namespace rkv::daemon
