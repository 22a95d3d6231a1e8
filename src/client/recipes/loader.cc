#include "client/recipes/loader.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "client/core/async_client.h"
#include "model/kv/command.h"
#include "os/net/event_loop.h"

namespace rkv::client {
namespace {

// Puts are handed to the network in groups, so that one write to the socket carries many.
constexpr std::size_t kBunchCalls = 32;
constexpr std::size_t kBunchBytes = 256 * 1024;
// The window grows while puts take less than kQuick, and is halved after a put that took longer
// than kSlow. With a fixed window, puts would use up their time in the queue of a slow network.
constexpr std::size_t kWindowBytesMin = 512 * 1024;
constexpr Duration kQuick = milliseconds(250);
constexpr Duration kSlow = milliseconds(1000);
// The last put of a drain() is sent when fewer than this many others are under way.
constexpr std::size_t kFewCalls = 8;

ClientOptions client_options(const Client& first, const LoaderOptions& options) {
  return {.timeout = options.timeout,
          .prefers_leader = true,
          .operations_max = options.calls_max + 1,  // one more for the query in start()
          .recorder = first.options().recorder,
          .process = first.options().process};
}

// The next value of a key. It also stands for earlier values that were replaced before they were
// sent.
struct Value {
  std::string bytes;
  LeaseId lease = 0;
  std::vector<Compare> conditions;
  std::uint64_t puts = 1;                 // number of these puts
  std::uint64_t size_all = bytes.size();  // bytes of their values
};

bool was_skipped(const WriteOutcome& /*of_plain_put*/) { return false; }
bool was_skipped(const TransactOutcome& outcome) {
  return outcome.status.ok() && !outcome.succeeded;
}

}  // namespace

class Loader::State {
 public:
  State(const Client& first, const LoaderOptions& options, OnFailure on_failure)
      : options_(options),
        on_failure_(std::move(on_failure)),
        client_(loop_, first.target(), client_options(first, options)) {}
  ~State() { stopping_ = true; }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  Status start();
  void put(const std::string& key, Value value);
  void drain();
  bool gave_up() const { return given_up_.has_value(); }
  Position seen() const { return client_.seen(); }
  const LoaderTotals& totals() const { return totals_; }

 private:
  void admit(const std::string& key, Value value);
  void admit_latest();
  bool has_room(std::size_t size) const;
  void adapt_window(std::size_t size, TimePoint begun);
  void run_one_turn();
  void begin(const std::string& key, Value value);
  void hold_back(const std::string& key, Value value, std::optional<Value>* next);
  void ended(const std::string& key, const Value& value, std::size_t size, TimePoint begun,
             const Status& status, bool is_skipped);
  void go_on(const std::string& key);
  void fail(const std::string& key, std::uint64_t puts, const Status& status);

  const LoaderOptions options_;
  const OnFailure on_failure_;
  LoaderTotals totals_;
  std::optional<Status> given_up_;
  bool stopping_ = false;
  TimePoint stored_at_ = kLongAgo;  // when a put was acknowledged last
  // The keys of the puts under way, each with the value that it gets next.
  std::unordered_map<std::string, std::optional<Value>> keys_;
  std::size_t bytes_ = 0;  // of these keys and values
  // The latest put, while it is unknown whether another one follows.
  std::optional<std::pair<std::string, Value>> latest_;
  std::size_t window_bytes_ = std::min(2 * kWindowBytesMin, options_.bytes_max);
  TimePoint narrowed_at_ = kLongAgo;
  std::size_t bunch_calls_ = 0;  // begun since the last turn
  std::size_t bunch_bytes_ = 0;

  net::EventLoop loop_;
  AsyncClient client_;
};

// Asks for the replicas, but any read would do: only the answer counts.
Status Loader::State::start() {
  std::optional<Status> status;
  client_.call(AskReplicas(),
               [&status](const Result<ReplicaList>& list) { status = list.status(); });
  loop_.run_until([&status] { return status.has_value(); }, kNever);
  return *status;
}

bool Loader::State::has_room(std::size_t size) const {
  return keys_.empty() || (keys_.size() < options_.calls_max && bytes_ + size <= window_bytes_);
}

void Loader::State::adapt_window(std::size_t size, TimePoint begun) {
  const Duration took = net::EventLoop::read_clock() - begun;
  if (took < kQuick) {
    window_bytes_ = std::min(window_bytes_ + size, options_.bytes_max);
  } else if (took > kSlow && begun >= narrowed_at_) {
    window_bytes_ = std::max(window_bytes_ / 2, std::min(kWindowBytesMin, options_.bytes_max));
    narrowed_at_ = net::EventLoop::read_clock();
  }
}

void Loader::State::put(const std::string& key, Value value) {
  Status status = kv::validate_key(key, kLargeBounds);
  if (status.ok()) status = kv::validate_value(value.bytes, kLargeBounds);
  if (!status.ok()) return fail(key, 1, status);
  admit_latest();
  if (keys_.size() < kFewCalls) return admit(key, std::move(value));
  latest_.emplace(key, std::move(value));
}

void Loader::State::drain() {
  loop_.run_until([this] { return keys_.size() < kFewCalls; }, kNever);
  admit_latest();
  loop_.run_until([this] { return keys_.empty(); }, kNever);
}

void Loader::State::admit_latest() {
  if (auto latest = std::exchange(latest_, std::nullopt)) {
    admit(latest->first, std::move(latest->second));
  }
}

// Waits for room in the window, and gives it to the put.
void Loader::State::admit(const std::string& key, Value value) {
  const std::size_t size = key.size() + value.bytes.size();
  if (!given_up_) loop_.run_until([&] { return given_up_ || has_room(size); }, kNever);
  if (given_up_) return fail(key, 1, *given_up_);
  bytes_ += size;
  const auto [place, is_new] = keys_.try_emplace(key);
  if (is_new) {
    begin(key, std::move(value));
  } else {
    hold_back(key, std::move(value), &place->second);
  }
  ++bunch_calls_;
  bunch_bytes_ += size;
  if (bunch_calls_ >= kBunchCalls || bunch_bytes_ >= kBunchBytes) run_one_turn();
}

void Loader::State::begin(const std::string& key, Value value) {
  const std::size_t size = key.size() + value.bytes.size();
  std::string bytes = std::exchange(value.bytes, {});
  std::vector<Compare> conditions = std::exchange(value.conditions, {});
  auto done = [this, key, value, size, begun = net::EventLoop::read_clock()](const auto& outcome) {
    if (stopping_) return;
    const bool has_expired = outcome.status.code() == StatusCode::kNotFound;
    ended(key, value, size, begun, has_expired ? Status() : outcome.status, was_skipped(outcome));
  };
  if (value.lease == 0 && conditions.empty()) {
    return client_.call(Put{key, std::move(bytes)}, std::move(done));
  }
  Transaction transaction{std::move(conditions), {Step::put(key, std::move(bytes))}, {}};
  transaction.then.front().lease = value.lease;
  client_.call(Transact{std::move(transaction)}, std::move(done));
}

// Keeps the value until the present put of this key has ended. One value is enough: a
// later one replaces it.
void Loader::State::hold_back(const std::string& key, Value value, std::optional<Value>* next) {
  if (*next) {
    value.puts += (*next)->puts;
    value.size_all += (*next)->size_all;
    bytes_ -= key.size() + (*next)->bytes.size();
  }
  *next = std::move(value);
}

void Loader::State::run_one_turn() {
  bunch_calls_ = 0;
  bunch_bytes_ = 0;
  loop_.request_turn();
  bool turned = false;
  loop_.run_until([&turned] { return std::exchange(turned, true); }, kNever);
}

// If a put has failed after its whole time, and no put was acknowledged in that time, the loader
// gives up. A put that is known to have had no effect ends before its deadline, see
// would_end_in_doubt(); hence three quarters.
void Loader::State::ended(const std::string& key, const Value& value, std::size_t size,
                          TimePoint begun, const Status& status, bool is_skipped) {
  bytes_ -= size;
  adapt_window(size, begun);
  if (status.ok()) {
    stored_at_ = net::EventLoop::read_clock();
    (is_skipped ? totals_.skipped : totals_.stored) += value.puts;
    if (!is_skipped) totals_.value_bytes += value.size_all;
  } else {
    if (!given_up_ && stored_at_ < begun &&
        net::EventLoop::read_clock() >= begun + options_.timeout * 3 / 4) {
      given_up_ =
          Status::unavailable(fmt::format("not tried, the load was given up: {}", status.reason()));
    }
    fail(key, value.puts, status);
  }
  go_on(key);
}

// Sends the value that was held back, if there is one.
void Loader::State::go_on(const std::string& key) {
  const auto place = keys_.find(key);
  std::optional<Value> next = std::exchange(place->second, std::nullopt);
  if (next && !given_up_) return begin(key, *std::move(next));
  keys_.erase(place);
  if (!next) return;
  bytes_ -= key.size() + next->bytes.size();
  fail(key, next->puts, *given_up_);
}

void Loader::State::fail(const std::string& key, std::uint64_t puts, const Status& status) {
  totals_.failed += puts;
  for (std::uint64_t i = 0; i < puts; ++i) on_failure_(key, status);
}

Loader::Loader(const Client& first, const LoaderOptions& options, OnFailure on_failure)
    : state_(std::make_unique<State>(first, options, std::move(on_failure))) {}

Loader::~Loader() = default;

Status Loader::start() { return state_->start(); }
void Loader::put(const std::string& key, std::string value, LeaseId lease,
                 std::optional<Compare> condition) {
  Value next{std::move(value), lease, {}};
  if (condition) next.conditions.push_back(*std::move(condition));
  state_->put(key, std::move(next));
}
void Loader::drain() { state_->drain(); }
bool Loader::gave_up() const { return state_->gave_up(); }
Position Loader::seen() const { return state_->seen(); }
const LoaderTotals& Loader::totals() const { return state_->totals(); }

}  // namespace rkv::client
