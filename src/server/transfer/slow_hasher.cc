#include "server/transfer/slow_hasher.h"

#include <time.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/thresholds.h"
#include "os/posix/thread_time.h"

namespace rkv::transfer {
namespace {

// The loop's other work for a page costs about as much as hashing it.
constexpr int kCostOfHash = 2;

// A byte from disk counts as this many nanoseconds of it: 500 MB a second.
constexpr std::int64_t kDiskNsOfByte = 2;

}  // namespace

void SlowHasher::begin(Done done) {
  cancel();
  done_ = std::move(done);
  hasher_ = std::make_unique<kv::StateHasher>();
  alive_ = std::make_shared<bool>(true);
  busy_ = disk_time_ = {};
  scan_ = {};
  scan_.entries_max = thresholds().hashed_page_keys;
  scan_.size_max = thresholds().hashed_page_bytes;
  scan_.at = store_.pin();
  leases_.clear();
  for (const auto& [id, row] : store_.coordination().leases().rows())
    leases_.emplace_back(id, row.lease);
  timer_ = loop_.add_timer(loop_.now(), [this] { read(); });
}

void SlowHasher::cancel() {
  if (hasher_ == nullptr) return;
  loop_.cancel_timer(timer_);
  alive_.reset();
  hasher_.reset();
  done_ = nullptr;
  store_.unpin(scan_.at);
}

void SlowHasher::read() {
  store_.scan(scan_, [this, alive = std::weak_ptr<bool>(alive_)](kv::ScanPage&& page) {
    if (alive.expired()) return;
    if (page.gone) return finish(std::nullopt);
    const Duration before = posix::thread_time();
    take(page);
    const Duration took = (posix::thread_time() - before) * kCostOfHash + page.reader_time;
    busy_ = busy_ + took;
    if (!page.more) {
      for (const auto& [id, lease] : std::exchange(leases_, {})) hasher_->add(id, lease);
      return finish(hasher_->finish(scan_.at));
    }
    scan_ = kv::rest_of(scan_, page);
    timer_ =
        loop_.add_timer(net::EventLoop::read_clock() + took * kPauseAfterPage, [this] { read(); });
  });
}

void SlowHasher::take(const kv::ScanPage& page) {
  for (const kv::ScannedEntry& entry : page.entries) {
    hasher_->add(entry.key, has_versions_ ? entry.version : 0, entry.value, entry.lease);
    if (page.reader_time == Duration()) continue;
    disk_time_.ns +=
        static_cast<std::int64_t>(entry.key.size() + entry.value.size()) * kDiskNsOfByte;
  }
}

// Not within the call of the store, which may still use the pin.
void SlowHasher::finish(const std::optional<kv::StateHash>& hash) {
  timer_ = loop_.add_timer(loop_.now(), [this, hash] {
    const Done done = std::exchange(done_, nullptr);
    cancel();
    done(hash);
  });
}

}  // namespace rkv::transfer
