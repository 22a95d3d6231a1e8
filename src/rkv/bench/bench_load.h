#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/async_client.h"
#include "client/core/client_options.h"
#include "client/core/server.h"
#include "os/net/event_loop.h"

namespace rkv::cli {

struct BenchOperation {
  enum class Kind : std::uint8_t { kPut, kGet, kDel };
  Kind kind = Kind::kPut;
  std::uint64_t key = 0;  // its number
};

// A series of operations, and how fast they are to be sent.
struct BenchPhase {
  std::uint64_t operations = UINT64_MAX;  // at most
  Duration duration;                      // every operation is due within it; 0: no limit
  std::uint64_t rate = 0;                 // so many are due per second; 0: as soon as there is room
  std::size_t in_flight = 1;              // under way at once, at most
  bool ends_at_signal = true;             // at the first one that StopSignals counts

  // The next operation.
  std::function<BenchOperation()> next;
  // An operation has ended. `time`: since the start of the phase. `latency`: since the operation
  // was due, even if there was no room for it then. False: no further one is to begin.
  std::function<bool(const BenchOperation&, Duration time, Duration latency, const Status&)> ended;
  // About ten times a second.
  std::function<void(Duration time)> tick = [](Duration) {};
};

struct BenchPhaseEnd {
  Duration elapsed;             // until the last operation ended, or the next one would be due
  std::uint64_t not_begun = 0;  // operations that were due, but found no room or no processor
  bool is_abandoned = false;    // a second signal came: operations may still be under way
};

// Sends the operations of a benchmark over several connections, each a client of its own. Retries
// are those of AsyncClient. One thread.
class BenchLoad {
 public:
  struct Settings {
    client::Target target;  // each connection begins with the next of its servers
    std::size_t connections = 1;
    std::string key_prefix;
    std::size_t value_size = 0;  // bytes; values are random
    client::ClientOptions client;
    client::CallOptions call;
  };

  explicit BenchLoad(const Settings& settings);
  // Ends what is still under way.
  ~BenchLoad();
  BenchLoad(const BenchLoad&) = delete;
  BenchLoad& operator=(const BenchLoad&) = delete;

  // Returns when every operation that was begun has ended, or at the second signal.
  BenchPhaseEnd run(const BenchPhase& phase);

  // The name of a key.
  std::string key(std::uint64_t number) const;

 private:
  class Alarm;

  void begin_due();
  // When the operation with this number is due.
  TimePoint due_time(std::uint64_t number, std::uint64_t rate) const;
  void begin(TimePoint due);
  void ended(const BenchOperation& operation, TimePoint due, const Status& status);
  void tick();
  void stop_beginning();
  bool is_finished();
  BenchPhaseEnd end_of_phase(const BenchPhase& phase) const;

  const Settings settings_;
  std::string random_bytes_;  // a value is a part of them
  Random random_;

  const BenchPhase* phase_ = nullptr;  // the one that runs
  TimePoint started_;
  TimePoint end_;         // no operation is due from then on
  TimePoint stopped_;     // when is_over_ became true; end_ at the latest
  bool is_over_ = false;  // no operation is to begin any more
  TimePoint last_end_;    // of an operation
  std::uint64_t begun_ = 0;
  std::size_t under_way_ = 0;
  std::size_t next_connection_ = 0;

  net::EventLoop loop_;
  std::unique_ptr<Alarm> alarm_;
  net::EventLoop::TimerId tick_timer_ = 0;
  std::vector<std::unique_ptr<client::AsyncClient>> connections_;
};

}  // namespace rkv::cli
