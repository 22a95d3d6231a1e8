#include "etcd/services/keep_alive_stream.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "base/env/timer.h"
#include "model/kv/lease.h"

namespace rkv::etcd {
namespace {

// The requests that arrive during one renewal share the next one.
class KeepAliveStream final : public ServiceStream {
 public:
  using ServiceStream::ServiceStream;

  void on_request(Message& request) override {
    if (waiting_.size() == kWaitingMax) return call().end(kTooManyRequests);
    waiting_.push_back(
        static_cast<client::LeaseId>(static_cast<pb::LeaseKeepAliveRequest&>(request).id()));
    go_on();
  }
  void on_input_end() override {
    has_input_ended_ = true;
    go_on();
  }
  void on_room() override { go_on(); }
  std::size_t bytes() const override {
    return sizeof *this + kEmptyQueueSize + waiting_.size() * sizeof(client::LeaseId);
  }

 private:
  static constexpr std::size_t kWaitingMax = 100'000;
  // A renewal outlives a stream that is reset. So beyond this many, each has only a few leases.
  static constexpr std::size_t kLongRenewalsMax = 1024;
  static constexpr std::size_t kShortRenewalSize = 32;

  void go_on() {
    if (renewing_ != 0 || pause_.is_running() || !call().is_open() || !call().has_room()) return;
    if (has_denial_ && suspects_ == 0) return call().end(kNoPermission);
    if (waiting_.empty()) return has_input_ended_ ? call().end({}) : void();
    const bool is_busy = upstream().calls_under_way(Channel::kRenewals) >= kLongRenewalsMax;
    renewing_ =
        suspects_ > 0 ? 1 : std::min(waiting_.size(), is_busy ? kShortRenewalSize : kv::kRenewMax);
    std::vector ids(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(renewing_));
    if (principal().checks_nothing()) return renew(std::move(ids));
    principal().admit({method().name(), method().standing, {}, ids},
                      while_open([this, ids](const Error& error) {
                        error.ok() ? renew(ids) : on_failure(error);
                      }));
  }

  void renew(std::vector<client::LeaseId> ids) {
    upstream().call(Channel::kRenewals, client::Renew{std::move(ids)},
                    while_open([this](const client::RenewOutcome& it) { on_renewed(it); }));
  }

  // A TTL of 0 tells the client that its lease is gone, so a failure must not be answered.
  void on_renewed(const client::RenewOutcome& outcome) {
    const bool has_none = outcome.status.code() == StatusCode::kNotFound;
    if (!outcome.status.ok() && !has_none) return on_failure(upstream().error_for(outcome.status));
    pb::LeaseKeepAliveResponse reply;
    view().fill(*reply.mutable_header(), view().seen());
    for (std::size_t i = 0; i < renewing_; ++i, pop()) {
      reply.set_id(static_cast<std::int64_t>(waiting_.front()));
      reply.set_ttl(has_none ? 0 : outcome.ttls[i].ms() / 1000);
      call().send(reply);
    }
    renewing_ = 0;
    go_on();
  }

  void on_failure(const Error& error) {
    const std::size_t failed = std::exchange(renewing_, 0);
    if (is_passing(error) && !has_input_ended_)
      return pause_.start(kRetryPause, [this] { go_on(); });
    if (error != kNoPermission) return call().end(error);
    if (suspects_ == 0) suspects_ = std::min(waiting_.size(), kv::kRenewMax);
    if (failed == 1) {
      has_denial_ = true;
      pop();
    }
    pause_.start({}, [this] { go_on(); });
  }

  void pop() {
    waiting_.pop_front();
    if (suspects_ > 0) --suspects_;
  }

  std::deque<client::LeaseId> waiting_;
  std::size_t renewing_ = 0;  // this many of the first ones are at rkv
  std::size_t suspects_ = 0;  // after a denial, this many of the first ones are renewed one by one
  bool has_denial_ = false;   // one of those was denied
  bool has_input_ended_ = false;
  env::Timer pause_{upstream().timers()};
};

}  // namespace

std::shared_ptr<Stream> open_keep_alive(StreamParts parts) {
  return std::make_shared<KeepAliveStream>(std::move(parts));
}

}  // namespace rkv::etcd
