#include "store/rocks/rocks_hasher.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"

namespace rkv::storage {

void RocksHasher::hash(kv::Store::HashDone done, CallerProbe caller) {
  waiting_.push_back({std::move(done), caller});
  if (under_way_.empty()) begin();
}

void RocksHasher::begin() {
  under_way_ = std::exchange(waiting_, {});
  is_canceled_ = false;
  thread_.run([this] { run(); });
}

void RocksHasher::run() {
  auto probed_at = std::chrono::steady_clock::now();
  const Result<std::optional<kv::StateHash>> hash = database_.hash([&] {
    RKV_FAILPOINT(reader_before_hash);
    if (const auto now = std::chrono::steady_clock::now(); now - probed_at >= kProbeInterval) {
      probed_at = now;
      callbacks_.post([this] { probe_callers(); });
    }
    return !is_canceled_;
  });
  if (!hash.ok()) return callbacks_.fatal(hash.status());
  callbacks_.post([this, result = hash.value()] { finish(result); });
}

void RocksHasher::probe_callers() {
  is_canceled_ = std::ranges::all_of(under_way_, &CallerProbe::has_left, &Request::caller);
}

void RocksHasher::finish(const std::optional<kv::StateHash>& hash) {
  const std::vector<Request> finished = std::exchange(under_way_, {});
  if (!waiting_.empty()) begin();
  if (!hash) return;
  for (const Request& request : finished) request.done(*hash);
}

}  // namespace rkv::storage
