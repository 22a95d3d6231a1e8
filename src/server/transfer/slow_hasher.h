#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/time.h"
#include "model/kv/scan.h"
#include "model/kv/state_hash.h"
#include "os/net/event_loop.h"
#include "store/cache/store.h"

namespace rkv::transfer {

// Hashes the state at one position while later writes are applied. It reads a few keys at a time,
// and pauses for ten times as long, so that clients do not notice it. For the loop's thread.
class SlowHasher {
 public:
  static constexpr int kPauseAfterPage = 10;  // times the CPU time of the page
  // A pause of this many times the cost of a hash keeps comparisons to half a percent of a CPU.
  static constexpr int kPauseAfterHash = 200;

  // Both must outlive the object. Without `has_versions`, every version counts as 0.
  SlowHasher(kv::Store& store, net::EventLoop& loop, bool has_versions = true)
      : store_(store), loop_(loop), has_versions_(has_versions) {}
  ~SlowHasher() { cancel(); }
  SlowHasher(const SlowHasher&) = delete;
  SlowHasher& operator=(const SlowHasher&) = delete;

  // Begins to hash the present state. `done` runs in a later turn; nothing: the store could not
  // keep that state for so long. Cancels the hash before.
  using Done = std::function<void(const std::optional<kv::StateHash>& hash)>;
  void begin(Done done);
  void cancel();

  // The processor time that the last hash took on all threads, about.
  Duration busy() const { return busy_; }
  // The time for which it has kept a usual disk busy.
  Duration disk_time() const { return disk_time_; }

 private:
  void read();
  void take(const kv::ScanPage& page);
  void finish(const std::optional<kv::StateHash>& hash);

  kv::Store& store_;
  net::EventLoop& loop_;
  const bool has_versions_;
  Done done_;                                              // set while a hash is under way
  std::unique_ptr<kv::StateHasher> hasher_;                // the same
  std::vector<std::pair<kv::LeaseId, kv::Lease>> leases_;  // of the pinned state
  kv::Scan scan_;                                          // the next page
  Duration busy_;
  Duration disk_time_;
  net::EventLoop::TimerId timer_ = 0;
  std::shared_ptr<bool> alive_;  // a page of a cancelled hash is dropped
};

}  // namespace rkv::transfer
