#include "closed_loop.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "bench/fail.h"

namespace rkv::bench {
namespace {

constexpr Duration kPatience = seconds(30);
constexpr Duration kPopulatePatience = seconds(600);
constexpr Duration kPauseAfterError = milliseconds(5);
// The part of a run that goes by before operations are counted.
constexpr double kWarmUp = 0.2;
// So many that values next to each other seldom share bytes, which would let them be compressed.
constexpr std::size_t kBytes = 4 * 1024 * 1024;

double own_cpu_seconds() {
  timespec used{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

Duration time_of(std::size_t operations, double rate) {
  return {static_cast<std::int64_t>(static_cast<double>(operations) / rate * 1e9)};
}

}  // namespace

DataSet::DataSet(std::size_t keys) {
  Random random(1);
  keys_.reserve(keys);
  for (std::size_t i = 0; i < keys; ++i) keys_.push_back(key_of(i));
  bytes_.resize(kBytes);
  for (char& byte : bytes_) byte = static_cast<char>(random.next());
}

std::string_view DataSet::random_value(Random& random, std::size_t size) const {
  return std::string_view(bytes_).substr(random.below(kBytes - kValueSizeMax), size);
}

ClosedLoop::ClosedLoop(Store& store, const DataSet& data, std::size_t leader, const LoadPlan& plan)
    : store_(store),
      data_(data),
      leader_(store.replica(leader)),
      plan_(plan),
      random_(static_cast<std::uint64_t>(net::EventLoop::read_clock().ns)),
      slots_(plan.in_flight) {
  const std::size_t replicas = plan.workload.at_leader ? 1 : store.replicas();
  const bool one_for_each = store.waits_for_writes() && plan.workload.read_percent < 100;
  const std::size_t count = one_for_each
                                ? plan.in_flight
                                : std::max(replicas, std::min(plan.connections, plan.in_flight));
  connections_.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t replica = (leader + i % replicas) % store.replicas();
    connections_.push_back(store.connect(flusher_, replica, *this));
  }
  for (std::size_t i = 0; i < slots_.size(); ++i) slots_[i].connection = i % count;
  // A slot keeps its connection, unless there are not enough of them for all.
  if (plan.in_flight < count) connection_step_ = plan.in_flight;
  wait_for([this] {
    return std::all_of(connections_.begin(), connections_.end(),
                       [](const auto& connection) { return connection->connected(); });
  });
}

ClosedLoop::~ClosedLoop() = default;

void ClosedLoop::wait_for(const std::function<bool()>& done) {
  if (!loop_.run_until(done, net::EventLoop::read_clock() + kPatience)) {
    fail("a cluster does not answer");
  }
}

void ClosedLoop::populate(std::size_t first_key) { visit_keys(first_key); }

// Creates each key from this one on, or reads its revision if there are revisions_.
void ClosedLoop::visit_keys(std::size_t first_key) {
  first_key_ = first_key;
  keys_left_ = data_.size() - first_key;
  work_off();
}

void ClosedLoop::repeat(std::size_t count) {
  repeats_left_ = count;
  work_off();
}

void ClosedLoop::work_off() {
  end_ = kNever;
  count_from_ = kNever;
  for (std::size_t i = 0; i < slots_.size() && keys_left_ + repeats_left_ > 0; ++i) start(i);
  if (!loop_.run_until([this] { return under_way_ == 0; },
                       net::EventLoop::read_clock() + kPopulatePatience)) {
    fail("a cluster does not take its first keys in time");
  }
}

LoadResult ClosedLoop::run() {
  const auto span = Duration{static_cast<std::int64_t>(plan_.seconds * 1e9)};
  const auto warm_up = Duration{static_cast<std::int64_t>(plan_.seconds * kWarmUp * 1e9)};
  if (plan_.workload.has_updates) {
    revisions_.resize(data_.size());
    visit_keys(0);
  }
  store_.forget_peak_memory();
  const TimePoint begin = net::EventLoop::read_clock();
  count_from_ = begin + warm_up;
  end_ = count_from_ + span;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (plan_.rate > 0) slots_[i].due = begin + time_of(i, plan_.rate);
    start_when_due(i);
  }
  loop_.run_until([] { return false; }, count_from_);
  const double server_cpu = store_.cpu_seconds();
  const double backend_cpu = store_.backend_cpu_seconds();
  const double leader_cpu = leader_.cpu_seconds();
  const double loop_cpu = leader_.main_thread_seconds();
  const double own_cpu = own_cpu_seconds();
  loop_.run_until([] { return false; }, end_);
  const double server_cpu_used = store_.cpu_seconds() - server_cpu;
  const double backend_cpu_used = store_.backend_cpu_seconds() - backend_cpu;
  const double leader_cpu_used = leader_.cpu_seconds() - leader_cpu;
  const double loop_cpu_used = leader_.main_thread_seconds() - loop_cpu;
  const double own_cpu_used = own_cpu_seconds() - own_cpu;
  // To the last answer, so that the next run begins with nothing left to do.
  wait_for([this] { return under_way_ == 0; });
  const auto operations = static_cast<double>(latencies_.total());
  if (operations == 0) fail("a cluster has done nothing in a whole run");
  return {.operations_per_second = operations / plan_.seconds,
          .p50_us = static_cast<double>(latencies_.quantile(0.50)) / 1000,
          .p99_us = static_cast<double>(latencies_.quantile(0.99)) / 1000,
          .server_cpu_us = server_cpu_used * 1e6 / operations,
          .backend_cpu_us = backend_cpu_used * 1e6 / operations,
          .leader_cpu_us = leader_cpu_used * 1e6 / operations,
          .loop_cpu_us = loop_cpu_used * 1e6 / operations,
          .generator_cpu_us = own_cpu_used * 1e6 / operations,
          .peak_memory_mib = static_cast<double>(store_.peak_memory()) / (1 << 20),
          .errors = static_cast<double>(errors_)};
}

void ClosedLoop::start_when_due(std::size_t index) {
  if (plan_.rate == 0) return start(index);
  Slot& slot = slots_[index];
  const TimePoint due = std::exchange(slot.due, slot.due + time_of(slots_.size(), plan_.rate));
  if (due <= loop_.now()) {
    start(index);
    slot.started = due;
    return;
  }
  ++under_way_;
  loop_.add_timer(due, [this, index] {
    --under_way_;
    start(index);
  });
}

void ClosedLoop::start(std::size_t index) {
  Slot& slot = slots_[index];
  StoreConnection& connection = *connections_[slot.connection];
  slot.connection = (slot.connection + connection_step_) % connections_.size();
  if (!slot.failed_before) slot.started = loop_.now();
  ++under_way_;
  const std::string_view value = data_.random_value(random_, plan_.value_size);
  if (keys_left_ > 0) {
    const std::size_t key = first_key_ + --keys_left_;
    if (revisions_.empty()) return connection.create(index, data_.key(key), value);
    return connection.get_revision(index, data_.key(key), &revisions_[key]);
  }
  if (repeats_left_ > 0) --repeats_left_;
  const std::string& key = data_.key(random_.below(data_.size()));
  if (random_.below(100) < plan_.workload.read_percent) {
    connection.get(index, key);
  } else if (plan_.workload.has_updates) {
    const std::size_t own = index + slots_.size() * random_.below(data_.size() / slots_.size());
    connection.update(index, data_.key(own), value, &revisions_[own]);
  } else {
    connection.put(index, key, value);
  }
}

void ClosedLoop::operation_ended(std::size_t index, bool is_done) {
  --under_way_;
  Slot& slot = slots_[index];
  const bool is_more_wanted = end_ == kNever ? keys_left_ + repeats_left_ > 0 : loop_.now() < end_;
  slot.failed_before = !is_done;
  if (!is_done) {
    if (end_ == kNever) fail("a cluster does not take its first keys");
    ++errors_;
    if (is_more_wanted) {
      ++under_way_;  // it counts as such in its pause
      loop_.add_timer(loop_.now() + kPauseAfterError, [this, index] {
        --under_way_;
        start(index);
      });
    }
    return;
  }
  if (!is_more_wanted) return;
  if (loop_.now() >= count_from_) {
    latencies_.add(static_cast<std::uint64_t>((loop_.now() - slot.started).ns));
  }
  start_when_due(index);
}

}  // namespace rkv::bench
