#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/env/state_files.h"
#include "base/env/timers.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "base/time.h"
#include "server/transfer/peer_calls.h"

namespace rkv::transfer {

// Fetches the whole state of another replica when this one has missed writes that no log keeps any
// more. It asks one replica after another until a state is complete; files that have arrived stay.
// For one thread.
class StateFetcher {
 public:
  struct Environment {
    PeerCalls& peers;
    env::StateSink& sink;
    env::Timers& timers;
    Logger& logger;
    // Only these are asked, if any of them is still a member; none: all may be.
    std::vector<ReplicaId> wanted;
    // A state is complete. The next start takes it.
    std::function<void()> complete;
  };
  // Everything passed by reference must outlive the object.
  explicit StateFetcher(Environment environment);
  ~StateFetcher();
  StateFetcher(const StateFetcher&) = delete;
  StateFetcher& operator=(const StateFetcher&) = delete;

  // This replica needs a state above this position. Call it as long as that is so. The leader is
  // asked last, because it has most to do.
  void need(Position above, ReplicaId leader);

  // The replica whose state is fetched, or was, and the position of that state.
  ReplicaId source() const { return source_; }
  Position position() const { return files_.position; }
  std::uint64_t received_bytes() const { return received_bytes_; }  // of the present state
  std::uint64_t expected_bytes() const { return expected_bytes_; }  // 0: none is being fetched
  // Attempts that have failed, and whether the last one brought a state that is damaged.
  std::size_t failures() const { return failures_; }
  const std::string& failure() const { return failure_; }  // a line about the last one
  bool is_source_damaged() const { return is_source_damaged_; }
  // The last copy that was offered does not fit on the disk. It is asked for again after a while.
  bool lacks_room() const { return lacks_room_; }
  // All files are here, and the sink checks them or has taken them: it cannot be stopped any more.
  bool is_finishing() const { return is_finishing_; }
  // A line for STATUS; empty if no state is being fetched.
  std::string progress() const;

 private:
  void ask_next();
  void ask_files();
  ReplicaId next_source() const;
  std::vector<env::PeerState> peers() const;
  void begin(const env::StateFiles& files);
  void read_on();
  void ask_part(std::uint32_t size);
  void take(std::string part);
  void finish();
  void remind_source();
  void fail(const std::string& reason);

  const Environment environment_;
  Position above_ = 0;
  ReplicaId leader_;
  bool is_fetching_ = false;
  ReplicaId source_;           // that is asked, or was asked last
  std::uint64_t attempt_ = 0;  // callbacks of earlier attempts do nothing
  env::Timers::Id retry_timer_ = 0;
  env::Timers::Id remind_timer_ = 0;
  std::size_t failures_ = 0;
  bool is_source_damaged_ = false;
  bool is_finishing_ = false;
  bool lacks_room_ = false;
  std::string failure_;  // of the last attempt
  // Until then no other source is asked: this one has sent files that only it can complete.
  TimePoint same_source_until_ = kLongAgo;

  env::StateFiles files_;
  std::vector<std::uint64_t> present_;  // bytes of each file that have arrived
  std::size_t file_ = 0;                // the one that arrives now
  std::size_t unwritten_ = 0;           // parts that are on their way to the disk
  bool is_waiting_ = false;             // a part was asked for
  std::uint64_t received_bytes_ = 0;
  std::uint64_t expected_bytes_ = 0;
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Adds the numbers of a replica that may fetch a state. `fetcher` returns null while it has none.
void add_fetch_metrics(Metrics& metrics, const std::function<const StateFetcher*()>& fetcher);

}  // namespace rkv::transfer
