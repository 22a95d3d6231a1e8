#include "librkv/librkv_coordination.h"

#include <algorithm>
#include <utility>

#include "client/core/cancellation.h"
#include "client/recipes/lease_holder.h"
#include "client/recipes/lock.h"
#include "client/recipes/lock_value.h"
#include "client/recipes/watcher.h"
#include "librkv/client_state.h"
#include "model/kv/lease.h"
#include "os/net/event_loop.h"

namespace librkv {
namespace {

// For how long a canceled acquire() waits until it has left the queue.
constexpr rkv::Duration kLeaveWait = rkv::seconds(1);

Result result_with(const rkv::Status& status) {
  Result result;
  rkv::library::take_status(status, &result);
  return result;
}

rkv::Duration wait_of(std::chrono::milliseconds wait) { return rkv::library::duration_of(wait); }

// Returns what `wait` returns. A request to cancel ends the client's calls meanwhile. A failure
// takes that request, and becomes kCanceled.
template <typename Wait>
auto cancelable(Caller& client, rkv::client::Cancellation& cancellation, const Wait& wait) {
  client.heed(&cancellation);  // after an exception, the Connection drops this client
  auto result = wait();
  client.heed(nullptr);
  if (!result.ok() && cancellation.take()) {
    result.code = Code::kCanceled;
    result.reason = "canceled";  // short enough to need no memory
  }
  return result;
}

}  // namespace

// ---- Watcher ----

class Watcher::State {
 public:
  State(rkv::client::Range range, const WatchOptions& options)
      : watcher_(std::move(range),
                 {options.from_revision, options.initial, options.wants_previous}) {
    if (options.initial && options.from_revision != 0) {
      failure_ = rkv::Status::invalid("a watch with `initial` has no from_revision");
    }
  }

  WatchResult next(Caller& client, std::chrono::milliseconds wait) {
    WatchResult result;
    if (!failure_.ok()) {
      rkv::library::take_status(failure_, &result);
      return result;
    }
    // Stays if an exception takes events with it.
    failure_ = rkv::Status::internal("out of memory");
    rkv::client::ChangesOutcome changes = watcher_.next(client, wait_of(wait));
    rkv::library::take_status(changes.status, &result);
    result.server = std::move(changes.server);
    result.revision = watcher_.revision();
    result.is_listing = changes.is_listing;
    for (rkv::client::Event& each : changes.events) {
      result.events.push_back({each.position, std::move(each.key),
                               rkv::library::entry_of(std::move(each.entry)),
                               rkv::library::entry_of(std::move(each.previous))});
    }
    failure_ = rkv::Status();
    return result;
  }

  rkv::client::Cancellation& cancellation() { return cancellation_; }

 private:
  rkv::client::Cancellation cancellation_;
  rkv::client::Watcher watcher_;
  rkv::Status failure_;  // that is final
};

Watcher::Watcher(Client& client, const Range& range, const WatchOptions& options)
    : client_(client),
      state_(std::make_unique<State>(rkv::client::Range{range.first, range.end}, options)) {}
Watcher::Watcher(Client& client, std::string_view key, const WatchOptions& options)
    : client_(client), state_(std::make_unique<State>(rkv::client::Range::of_key(key), options)) {}
Watcher::~Watcher() = default;

WatchResult Watcher::next(std::chrono::milliseconds wait) {
  return Client::State::run(client_.state_, [&](Caller& client) {
    return cancelable(client, state_->cancellation(), [&] { return state_->next(client, wait); });
  });
}

void Watcher::cancel() noexcept { state_->cancellation().request(); }

// ---- Lease ----

class Lease::State {
 public:
  explicit State(std::chrono::milliseconds ttl)
      : ttl_(rkv::milliseconds(std::clamp<std::int64_t>(ttl.count(), 0, rkv::kv::kTtlMsMax + 1))) {}
  ~State() { drop(); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // Null if this process has no lease. The thread of a parent's holder does not exist in its child.
  rkv::client::LeaseHolder* holder() const {
    return holder_ != nullptr && owner_ == rkv::library::ProcessMark::now() ? holder_.get()
                                                                            : nullptr;
  }
  rkv::Status grant(Caller& client) {
    drop();
    auto granted = rkv::client::LeaseHolder::grant(client, ttl_);
    if (!granted.ok()) return granted.status();
    holder_ = std::move(granted).value();
    owner_ = rkv::library::ProcessMark::now();
    return {};
  }
  // If it is canceled, the holder stays for give_up().
  void revoke(Caller& client) {
    if (holder() != nullptr && !holder_->is_of_gone_cluster()) {
      static_cast<void>(client.call(rkv::client::Revoke{holder_->id()}));
    }
    if (!client.is_canceled()) drop();
  }
  // Has the holder's thread revoke the lease. The holder stays if that takes long.
  void give_up() {
    is_given_up_ = true;
    if (holder() == nullptr || holder_->give_up(kLeaveWait)) drop();
  }
  bool is_given_up() const { return is_given_up_; }
  void drop() {
    if (holder_ != nullptr && holder() == nullptr) rkv::library::abandon(holder_.release());
    holder_.reset();
    is_given_up_ = false;
  }

 private:
  const rkv::Duration ttl_;
  std::unique_ptr<rkv::client::LeaseHolder> holder_;
  rkv::library::ProcessMark owner_;
  bool is_given_up_ = false;
};

Lease::Lease(Client& client, std::chrono::milliseconds ttl)
    : client_(client), state_(std::make_unique<State>(ttl)) {}

Lease::~Lease() {
  if (!state_->is_given_up()) static_cast<void>(revoke());
}

Result Lease::grant() {
  if (!has_ended()) return {};
  return Client::State::run(client_.state_,
                            [&](Caller& client) { return result_with(state_->grant(client)); });
}

Result Lease::revoke() {
  const std::uint64_t lease = id();
  const bool is_of_gone_cluster = lease != 0 && state_->holder()->is_of_gone_cluster();
  state_->drop();
  if (lease == 0 || is_of_gone_cluster) return {};
  return Client::State::run(client_.state_, [lease](Caller& client) {
    const rkv::Status status = client.call(rkv::client::Revoke{lease}).status;
    return result_with(status.code() == rkv::StatusCode::kNotFound ? rkv::Status() : status);
  });
}

std::uint64_t Lease::id() const {
  const rkv::client::LeaseHolder* const holder = state_->holder();
  return holder == nullptr ? 0 : holder->id();
}

std::chrono::milliseconds Lease::safe_for() const {
  const rkv::client::LeaseHolder* const holder = state_->holder();
  return std::chrono::milliseconds(holder == nullptr ? 0 : holder->safe_for().ms());
}

bool Lease::has_ended() const {
  const rkv::client::LeaseHolder* const holder = state_->holder();
  return holder == nullptr || holder->has_ended();
}

// ---- Lock ----

class Lock::State {
 public:
  explicit State(std::string_view name) : name_(name) {}

  Result acquire(Caller& client, Lease::State& lease, std::chrono::milliseconds wait) {
    Result result = cancelable(client, cancellation_, [&] {
      lease.revoke(client);
      if (client.is_canceled()) return Result{Code::kCanceled, {}, {}};
      Result waited = wait_in_queue(client, lease, wait);
      if (!waited.ok()) lease.revoke(client);
      return waited;
    });
    if (result.code == Code::kCanceled) lease.give_up();
    return result;
  }

  Result set_value(Caller& client, const Lease::State& lease, std::string_view value) const {
    const rkv::Result<bool> is_set =
        has_won(lease) ? rkv::client::set_lock_value(client, *lease.holder(), key_, fence_, value)
                       : false;
    if (!is_set.ok() || is_set.value()) return result_with(is_set.status());
    return {Code::kConditionFailed, "this object does not hold the lock", {}};
  }

  // Whether key() and fence() belong to the present lease.
  static bool has_won(const Lease::State& lease) {
    return lease.holder() != nullptr && !lease.is_given_up();
  }
  rkv::client::Cancellation& cancellation() { return cancellation_; }
  const std::string& name() const { return name_; }
  const std::string& key() const { return key_; }
  std::uint64_t fence() const { return fence_; }

 private:
  Result wait_in_queue(Caller& client, Lease::State& lease, std::chrono::milliseconds wait) {
    rkv::Status status = rkv::client::Lock::check_name(name_);
    if (status.ok()) status = lease.grant(client);
    if (!status.ok()) return result_with(status);
    rkv::client::Lock lock(name_, *lease.holder());
    const rkv::TimePoint end = rkv::net::EventLoop::read_clock() + wait_of(wait);
    rkv::Result<bool> is_held = lock.acquire(client, wait_of(wait));
    // Each of these failures has taken the timeout of the client.
    while (rkv::client::Lock::is_passing(is_held.status()) && !client.is_canceled() &&
           rkv::net::EventLoop::read_clock() < end) {
      is_held = lock.acquire(client, end - rkv::net::EventLoop::read_clock());
    }
    if (!is_held.ok()) return result_with(is_held.status());
    if (!is_held.value()) return {Code::kConditionFailed, "another one holds the lock", {}};
    key_ = lock.key();
    fence_ = lock.fence();
    return {};
  }

  rkv::client::Cancellation cancellation_;
  const std::string name_;
  std::string key_;  // of the last time that it was held, as the fence
  std::uint64_t fence_ = 0;
};

Lock::Lock(Client& client, std::string_view name, std::chrono::milliseconds ttl)
    : lease_(client, ttl), state_(std::make_unique<State>(name)) {}

Lock::~Lock() = default;

Result Lock::acquire(std::chrono::milliseconds wait) {
  if (safe_for().count() > 0) return {};
  Result result = Client::State::run(lease_.client_.state_, [&](Caller& client) {
    return state_->acquire(client, *lease_.state_, wait);
  });
  // After a lack of memory the lease may still be there.
  if (!result.ok() && result.code != Code::kCanceled) static_cast<void>(release());
  return result;
}

void Lock::cancel() noexcept { state_->cancellation().request(); }

Result Lock::set_value(std::string_view value) {
  return Client::State::run(lease_.client_.state_, [&](Caller& client) {
    return state_->set_value(client, *lease_.state_, value);
  });
}

Result Lock::release() { return lease_.revoke(); }
std::chrono::milliseconds Lock::safe_for() const { return lease_.safe_for(); }
std::uint64_t Lock::fence() const { return state_->fence(); }

// No key was created at the highest revision.
Compare Lock::is_mine() const {
  if (!State::has_won(*lease_.state_))
    return Compare::created_is(state_->name(), Relation::kEqual, UINT64_MAX);
  return Compare::created_is(state_->key(), Relation::kEqual, state_->fence());
}

// ---- LeaderWatcher ----

class LeaderWatcher::State {
 public:
  explicit State(std::string_view name) : watcher_(name) {}

  LeaderResult next(Caller& client, std::chrono::milliseconds wait) {
    rkv::client::LockValueOutcome outcome = watcher_.next(client, wait_of(wait));
    LeaderResult result;
    rkv::library::take_status(outcome.status, &result);
    result.server = std::move(outcome.server);
    result.revision = outcome.position;
    result.has_changed = outcome.has_changed;
    if (outcome.leader) {
      result.value = std::move(outcome.leader->value);
      result.fence = outcome.leader->fence;
    }
    return result;
  }

  rkv::client::Cancellation& cancellation() { return cancellation_; }

 private:
  rkv::client::Cancellation cancellation_;
  rkv::client::LockValueWatcher watcher_;
};

LeaderWatcher::LeaderWatcher(Client& client, std::string_view name)
    : client_(client), state_(std::make_unique<State>(name)) {}
LeaderWatcher::~LeaderWatcher() = default;

LeaderResult LeaderWatcher::next(std::chrono::milliseconds wait) {
  return Client::State::run(client_.state_, [&](Caller& client) {
    return cancelable(client, state_->cancellation(), [&] { return state_->next(client, wait); });
  });
}

void LeaderWatcher::cancel() noexcept { state_->cancellation().request(); }

}  // namespace librkv
