#pragma once

#include <cstdint>
#include <ctime>
#include <optional>

#include "base/ids.h"
#include "base/metrics.h"
#include "base/status.h"
#include "server/api/backend.h"

namespace rkv::redis {

// Redis as the daemon uses it, with the parts that both kinds share. Status, logs and the manual
// call an rkvd with this backend a gateway to Redis.
class RedisBackend : public api::Backend {
 public:
  // Sends what has come since the last turn.
  virtual void turn() = 0;
  // Whether all calls have ended.
  virtual bool quiet() const = 0;
  // Adds the numbers that only this kind of backend has.
  virtual void add_metrics(Metrics& metrics) const = 0;

  bool keeps_states() const final { return false; }
  void last_page_sent(const kv::Scan& /*scan*/) final {}
  Status hash(HashDone /*done*/, CallerProbe /*caller*/) final {
    return Status::invalid(
        "needs paxos, 2pc or forward: a state hash; Redis compares its replicas itself");
  }
  // Redis's time, at which a session begins. The scripts count its duration from there. This host's
  // clock stands in only until Redis has answered once.
  std::uint64_t epoch() const final {
    return redis_clock_s().value_or(static_cast<std::uint64_t>(std::time(nullptr)));
  }

 private:
  // In seconds since 1970.
  virtual std::optional<std::uint64_t> redis_clock_s() const = 0;
};

}  // namespace rkv::redis
