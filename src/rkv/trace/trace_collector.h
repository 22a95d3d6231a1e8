#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "client/core/procedures.h"
#include "client/core/target.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rkv/trace/trace_order.h"
#include "rpc/call_channel.h"

namespace rkv::cli {

// A time in which a replica has not answered the collector, by the collector's clock.
struct Absence {
  std::optional<Duration> from;  // its last answer; nothing: there was none
  std::optional<Duration> to;    // its next answer; the same
};

// What a trace has, and lacks, of one replica.
struct TracedReplica {
  ReplicaId id;
  bool is_traced = false;  // for some of the time at least
  std::uint64_t dropped = 0;
  std::vector<std::string> notes = {};  // lines for the user
  std::vector<Absence> absences = {};
};

// Runs a trace at each replica, and collects their steps. It begins again at a replica that comes
// back. Its calls make progress only within its functions. The traces end with the object.
class TraceCollector {
 public:
  static constexpr std::size_t kStepsMax = 20'000;  // of each replica and category
  static constexpr std::size_t kPartsMax = 64;      // of each replica

  TraceCollector(client::Target target, client::Trace request);
  ~TraceCollector();
  TraceCollector(const TraceCollector&) = delete;
  TraceCollector& operator=(const TraceCollector&) = delete;

  // `reached`: why the replica has not answered just now. It is called all the same, but nothing
  // waits for it.
  void add_replica(ReplicaId id, const client::Server& server, Status reached);

  // Begins the traces. Fails if one is denied, or if none has begun within the timeout.
  Status begin(Duration timeout);
  // Collects for this long, or until `is_stopped` returns true.
  void collect(Duration period, const std::function<bool()>& is_stopped);
  // Collects until all replicas have done their part for the traced writes, for a limited time.
  void collect_rest();

  // The time since the object was made. It is the clock of the parts.
  Duration now() const { return net::EventLoop::read_clock() - made_at_; }
  TimePoint made_at() const { return made_at_; }
  std::vector<TracedReplica> replicas() const;
  std::vector<TracePart> take_parts();

 private:
  struct Source;

  void ask_sources(Duration patience);
  void ask(Source& source);
  void on_outcome(Source& source, const rpc::CallOutcome& outcome);
  void on_page(Source& source, TracePage page, Duration asked_at);
  void pause(Duration time);
  bool lags(const Source& source) const;

  const client::Target target_;
  const client::Trace request_;
  const TimePoint made_at_ = net::EventLoop::read_clock();
  NullLogger logger_;
  net::EventLoop loop_;
  net::Resolver resolver_{loop_};
  std::vector<std::unique_ptr<Source>> sources_;
};

}  // namespace rkv::cli
