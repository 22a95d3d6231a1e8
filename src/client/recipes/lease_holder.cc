#include "client/recipes/lease_holder.h"

#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <exception>
#include <new>
#include <system_error>
#include <utility>

#include "client/recipes/renewal_times.h"
#include "client/recipes/watcher.h"
#include "model/cluster/clock_error.h"
#include "model/kv/lease.h"

namespace rkv::client {
namespace {

// For the revoke of a lease that cannot be renewed. It has no keys, so a failure does little harm.
constexpr Duration kUnusedRevokeTimeout = seconds(1);
// Bytes that are enough to destroy the client of a holder.
constexpr std::size_t kHolderReserveSize = 16 * 1024;

// A call without a free descriptor would fail too, but only after its timeout.
Status check_free_descriptor() {
  const int descriptor = eventfd(0, EFD_CLOEXEC);
  if (descriptor < 0) return Status::unavailable(std::generic_category().message(errno));
  close(descriptor);
  return {};
}

// With the other replicas, which a short-lived client has not learnt yet. A watch needs TCP.
Target target_for_holder(Client& client) {
  const Result<ReplicaList> list = client.call(AskReplicas());
  const Target target = client.target().over_tcp();
  return list.ok() ? target.with_replicas(list.value().replicas) : target;
}

}  // namespace

bool is_of_outage(const Status& status) {
  using enum StatusCode;
  const StatusCode code = status.code();
  return code == kUnavailable || code == kBusy || code == kUnknown || code == kExpired ||
         code == kRevisionGone;
}

LeaseHolder::LeaseHolder(LeaseId id, Duration ttl, TimePoint sent, const Outcome& first)
    : id_(id),
      ttl_(ttl),
      granted_by_(first.cluster),
      state_{sent + by_slow_clock(ttl), {}, {}},
      cluster_(first.cluster),
      renewed_at_(first.position) {}

Result<std::unique_ptr<LeaseHolder>> LeaseHolder::grant(Client& client, Duration ttl,
                                                        const CallOptions& options) {
  const TimePoint sent = net::EventLoop::read_clock();
  const NumberOutcome granted =
      client.call(Grant{ttl}, {.timeout = options.timeout, .wants_cluster = true});
  if (!granted.status.ok()) return granted.status;
  auto holder =
      start(client, granted.number, milliseconds(ttl.ms()), sent, granted, options.timeout);
  if (!holder.ok()) {
    static_cast<void>(client.call(Revoke{granted.number}, {.timeout = kUnusedRevokeTimeout}));
  }
  return holder;
}

Result<std::unique_ptr<LeaseHolder>> LeaseHolder::take_over(Client& client, LeaseId id,
                                                            const CallOptions& options) {
  const TimePoint sent = net::EventLoop::read_clock();
  const RenewOutcome renewed =
      client.renew(id, {.timeout = options.timeout, .wants_cluster = true});
  if (!renewed.status.ok()) return renewed.status;
  return start(client, id, renewed.ttls.front(), sent, renewed, options.timeout);
}

Result<std::unique_ptr<LeaseHolder>> LeaseHolder::start(Client& client, LeaseId id, Duration ttl,
                                                        TimePoint sent, const Outcome& first,
                                                        Duration timeout) {
  std::unique_ptr<LeaseHolder> holder(new LeaseHolder(id, ttl, sent, first));
  // Freed before the holder, whose destructor must not fail after std::bad_alloc.
  const auto reserve = std::make_unique_for_overwrite<char[]>(kHolderReserveSize);
  Status status = holder->loop_.status();
  if (status.ok()) status = holder->connect(client, sent, timeout);
  if (!status.ok()) return status.with_reason("the lease cannot be renewed: " + status.reason());
  // The thread inherits this mask, so the program's signals go to its own threads.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  try {
    holder->thread_ = std::thread(&LeaseHolder::run, holder.get());
  } catch (const std::exception&) {
    // Reported below.
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (holder->thread_.joinable()) return holder;
  return Status::unavailable("this process cannot start the thread that renews a lease");
}

// The renewals begin first, because a server that hangs can delay the connection.
Status LeaseHolder::connect(Client& client, TimePoint sent, Duration timeout) {
  if (Status status = check_free_descriptor(); !status.ok()) return status;
  AsyncClient& own = client_.emplace(loop_, target_for_holder(client));
  renew_at(next_renewal(sent, ttl_));
  CallOptions options = renewal_options(ttl_);
  options.timeout = timeout > Duration() ? timeout : client.options().timeout;
  const Status status = client.call_with(own, loop_, AskReplicas(), options).status();
  // A request to cancel may have stopped the loop although the answer has come.
  return client.is_canceled() ? Status::unavailable("canceled") : status;
}

LeaseHolder::~LeaseHolder() {
  if (thread_.joinable()) {
    loop_.stop();
    thread_.join();
  }
  close_client();
}

void LeaseHolder::run() {
  try {
    loop_.run();
  } catch (const std::bad_alloc&) {
    end(Status::internal("out of memory"));
    loop_.run_until([] { return true; }, kNever);  // gives the loop back to the destructor
  }
  close_client();
}

void LeaseHolder::close_client() {
  is_stopping_ = is_closing_ = true;
  client_.reset();
}

LeaseHolder::State LeaseHolder::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

Duration LeaseHolder::safe_for() const {
  const std::lock_guard lock(mutex_);
  return state_.ended.ok() ? std::max(state_.safe_until - net::EventLoop::read_clock(), Duration())
                           : Duration();
}

bool LeaseHolder::has_ended() const {
  const std::lock_guard lock(mutex_);
  return !state_.ended.ok();
}

bool LeaseHolder::is_of_gone_cluster() const {
  const std::lock_guard lock(mutex_);
  return state_.ended.cause() == Cause::kOtherCluster;
}

void LeaseHolder::end(Status why) {
  is_stopping_ = true;
  const std::lock_guard lock(mutex_);
  if (state_.ended.ok()) state_.ended = std::move(why);
}

void LeaseHolder::renew_at(TimePoint when) {
  loop_.add_timer(when, [this] {
    if (is_stopping_) return;
    client_->call(
        Renew{{id_}},
        [this, sent = net::EventLoop::read_clock()](const RenewOutcome& outcome) {
          if (!is_stopping_) renewed(sent, outcome);
        },
        renewal_options(ttl_));
  });
}

bool LeaseHolder::notices_other_cluster(const Outcome& outcome, bool is_current) {
  if (cluster_ == ClusterId()) cluster_ = outcome.cluster;
  if (!outcome.is_of_other_cluster(cluster_) && (!is_current || outcome.position >= renewed_at_))
    return false;
  end({StatusCode::kNotFound, "another cluster answers now", Cause::kOtherCluster});
  return true;
}

void LeaseHolder::renewed(TimePoint sent, const RenewOutcome& outcome) {
  const bool has_worked = outcome.status.ok();
  if (notices_other_cluster(outcome, has_worked)) return;
  if (has_worked) renewed_at_ = outcome.position;
  // With another TTL it is another lease, to which a client has given the same id.
  if (has_worked && outcome.ttls.front() != ttl_) return end(kv::no_such_lease(id_));
  renew_at(has_worked ? next_renewal(sent, ttl_) : loop_.now() + kHolderPause);
  const std::lock_guard lock(mutex_);
  state_.failure = outcome.status;
  if (has_worked) state_.safe_until = sent + by_slow_clock(ttl_);
}

void LeaseHolder::guard(std::string key, Position created, Position since) {
  loop_.post([this, key = std::move(key), created, since] {
    key_ = key;
    created_ = created;
    watch_key(since + 1);
  });
}

bool LeaseHolder::give_up(Duration wait) {
  loop_.post([this] {
    is_stopping_ = true;
    if (!std::exchange(is_revoking_, true)) revoke();
  });
  std::unique_lock lock(mutex_);
  if (state_.ended.ok()) state_.ended = {StatusCode::kNotFound, "it was given up"};
  return given_up_.wait_for(lock, std::chrono::nanoseconds(wait.ns),
                            [this] { return has_given_up_; });
}

void LeaseHolder::revoke() {
  const auto finish = [this] {
    const std::lock_guard lock(mutex_);
    has_given_up_ = true;
    given_up_.notify_all();
  };
  if (is_of_gone_cluster()) return finish();
  client_->call(Revoke{id_}, [this, finish](const NumberOutcome& outcome) {
    if (is_closing_) return;
    if (!is_of_outage(outcome.status)) return finish();
    loop_.add_timer(loop_.now() + kHolderPause, [this] { revoke(); });
  });
}

void LeaseHolder::watch_key(Position from) {
  if (is_stopping_) return;
  client_->call(Watch{{Range::of_key(key_), from}, Watcher::kPollMax},
                [this](const EventsOutcome& outcome) {
                  if (is_stopping_ || notices_other_cluster(outcome, false)) return;
                  if (outcome.status.ok() && outcome.events.empty()) return watch_key(outcome.next);
                  const bool is_removed = std::ranges::any_of(
                      outcome.events, [](const Event& each) { return !each.entry; });
                  if (is_removed) return end({StatusCode::kNotFound, "its key was removed"});
                  loop_.add_timer(loop_.now() + kHolderPause, [this] { read_key(); });
                },
                {.wants_cluster = true});
}

// After a put or a failure, the key itself tells.
void LeaseHolder::read_key() {
  if (is_stopping_) return;
  client_->call(Get{key_},
                [this](const ReadOutcome& read) {
                  if (is_stopping_) return;
                  if (read.status.ok() && read.entry.lease == id_ && read.entry.created == created_)
                    return watch_key(read.position + 1);
                  if (read.status.ok() || read.status.code() == StatusCode::kNotFound) {
                    return end({StatusCode::kNotFound, "its key was removed or replaced"});
                  }
                  loop_.add_timer(loop_.now() + kHolderPause, [this] { read_key(); });
                },
                {.wants_leases = true});
}

}  // namespace rkv::client
