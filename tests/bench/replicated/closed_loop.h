#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "bench/workload.h"
#include "os/net/event_loop.h"
#include "rkv/bench/histogram.h"
#include "store.h"

namespace rkv::bench {

// What a cluster is asked.
struct Workload {
  const char* name;
  std::uint64_t read_percent;
  bool at_leader;  // or spread over all replicas
  // A write is StoreConnection::update(). Each key then belongs to one slot, so none conflicts.
  bool has_updates = false;
};

struct LoadPlan {
  Workload workload{};
  std::size_t in_flight = 1;
  std::size_t connections = 1;  // at most, but one to each replica that is asked
  double seconds = 1;
  std::size_t value_size = kValueSize;  // of puts
  // Operations a second; 0: as many as possible. One that begins late counts from when it was due.
  double rate = 0;
};

// Times are of the clock, but those that say cpu.
struct LoadResult {
  double operations_per_second = 0;
  double p50_us = 0;
  double p99_us = 0;
  double server_cpu_us = 0;     // for one operation, of all replicas together
  double backend_cpu_us = 0;    // the same, of the servers behind gateways
  double leader_cpu_us = 0;     // the same, of the leader
  double loop_cpu_us = 0;       // the same, of the leader's main thread
  double generator_cpu_us = 0;  // the same, of this process
  double peak_memory_mib = 0;   // of the replica that has the most
  double errors = 0;            // operations that failed; each is tried again
};

// The keys and values of the bench.
class DataSet {
 public:
  static constexpr std::size_t kValueSizeMax = 16 * 1024;

  explicit DataSet(std::size_t keys);
  std::size_t size() const { return keys_.size(); }
  const std::string& key(std::size_t index) const { return keys_[index]; }
  // Random bytes, at most kValueSizeMax.
  std::string_view random_value(Random& random, std::size_t size) const;

 private:
  std::vector<std::string> keys_;
  std::string bytes_;  // a value is any part of them
};

// The generator: so many operations under way at any time, each that ends brings the next one. What
// arrived together leaves together, on each connection. One thread.
class ClosedLoop final : private OperationSink {
 public:
  ClosedLoop(Store& store, const DataSet& data, std::size_t leader, const LoadPlan& plan);
  ~ClosedLoop();

  // Creates every key from this one on.
  void populate(std::size_t first_key = 0);
  // Does this many operations, and measures nothing.
  void repeat(std::size_t count);
  LoadResult run();
  // For other connections that are to be served during a run.
  Flusher& flusher() { return flusher_; }

 private:
  void visit_keys(std::size_t first_key);
  void work_off();
  void start(std::size_t slot);
  void start_when_due(std::size_t slot);
  void operation_ended(std::size_t slot, bool is_done) override;
  void wait_for(const std::function<bool()>& done);

  Store& store_;
  const DataSet& data_;
  const launch::Process& leader_;
  const LoadPlan plan_;
  Random random_;
  net::EventLoop loop_;
  Flusher flusher_{loop_};
  std::vector<std::unique_ptr<StoreConnection>> connections_;

  struct Slot {
    std::size_t connection = 0;
    TimePoint started;
    TimePoint due;  // of its next operation, with a rate
    bool failed_before = false;
  };
  std::vector<Slot> slots_;
  std::size_t connection_step_ = 0;
  std::size_t under_way_ = 0;
  std::size_t first_key_ = 0;  // to visit
  std::size_t keys_left_ = 0;
  std::size_t repeats_left_ = 0;
  std::vector<std::uint64_t> revisions_;  // by key; empty unless a run has updates
  TimePoint count_from_;
  TimePoint end_;
  std::uint64_t errors_ = 0;
  Histogram latencies_;
};

}  // namespace rkv::bench
