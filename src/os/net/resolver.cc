#include "os/net/resolver.h"

#include <absl/functional/function_ref.h>
#include <netdb.h>

#include <cerrno>
#include <chrono>
#include <mutex>
#include <new>
#include <system_error>
#include <thread>
#include <utility>

#include "base/check.h"
#include "os/net/last_addresses.h"

namespace rkv::net {
namespace {

constexpr int kAttemptsMax = 36'000;  // an hour
constexpr std::chrono::milliseconds kAttemptPause{100};

std::string failure_text(int code) {
  if (code == EAI_SYSTEM) return std::generic_category().message(errno);
  return gai_strerror(code);
}

// Runs `work` again while memory is short. An exception would end the program, since no caller can
// catch it on the thread of a look-up.
void insist(absl::FunctionRef<void()> work) {
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    try {
      return work();
    } catch (const std::bad_alloc&) {
      std::this_thread::sleep_for(kAttemptPause);
    }
  }
}

}  // namespace

Result<std::vector<Address>> resolve_now(const std::string& host, std::uint16_t port) {
  const Result<Address> numeric = Address::parse(host, port);
  if (numeric.ok()) return std::vector<Address>{numeric.value()};
  // getaddrinfo() would read an empty host as this machine, and would stop at a NUL.
  if (host.empty() || host.contains('\0')) {
    return Status::invalid("cannot look up a host name that is empty or holds a NUL");
  }
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int code = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (code != 0) {
    const std::string reason = failure_text(code);
    std::vector<Address> last = last_addresses(host, port);
    // The name server has answered that the name is gone, so another host may get its addresses.
    const bool is_gone = code == EAI_NONAME || code == EAI_NODATA;
    if (is_gone && !last.empty()) last = remember_addresses(host, {});
    if (!last.empty()) return last;
    return Status::unavailable("cannot look up '" + host + "': " + reason);
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, freeaddrinfo);
  std::vector<Address> addresses;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    if (entry->ai_family != AF_INET && entry->ai_family != AF_INET6) continue;
    addresses.emplace_back(entry->ai_addr, entry->ai_addrlen);
  }
  if (addresses.empty()) {
    return Status::unavailable("cannot look up '" + host + "': it has no IPv4 or IPv6 address");
  }
  return remember_addresses(host, addresses);
}

// Brings results to the loop's thread, as long as there is a resolver.
class Resolver::Mailbox {
 public:
  Mailbox(EventLoop& loop, Resolver& resolver) : loop_(&loop), resolver_(&resolver) {}

  // From any thread.
  void post(std::function<void(Resolver&)> task, const std::shared_ptr<Mailbox>& self) {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (loop_ == nullptr) return;
    // The loop may run it after the resolver is gone.
    loop_->post([self, task = std::move(task)] {
      if (self->resolver_ != nullptr) task(*self->resolver_);
    });
  }
  // On the loop's thread.
  void close() {
    const std::lock_guard<std::mutex> lock(mutex_);
    loop_ = nullptr;
    resolver_ = nullptr;
  }

 private:
  std::mutex mutex_;
  EventLoop* loop_;     // guarded by mutex_; null: closed
  Resolver* resolver_;  // used on the loop's thread only
};

Resolver::Resolver(EventLoop& loop)
    : loop_(loop), mailbox_(std::make_shared<Mailbox>(loop, *this)) {}

Resolver::~Resolver() {
  mailbox_->close();
  for (const auto& [place, look_up] : look_ups_) loop_.cancel_timer(look_up.timer);
}

void Resolver::resolve(std::string host, std::uint16_t port, Done done) {
  RKV_CHECK(loop_.in_loop_thread(), "a resolver belongs to its loop's thread");
  const Result<Address> numeric = Address::parse(host, port);
  if (numeric.ok()) {
    answer_later(std::move(done), std::vector<Address>{numeric.value()});
    return;
  }
  if (callers_count_ >= kLookupsMax || look_ups_.size() >= kLookupsMax) {
    answer_later(std::move(done), Status::unavailable("cannot look up '" + host +
                                                      "': " + std::to_string(kLookupsMax) +
                                                      " callers wait for names"));
    return;
  }
  const Place place(std::move(host), port);
  const auto [found, is_new] = look_ups_.try_emplace(place);
  LookUp& look_up = found->second;
  look_up.callers.push_back(std::move(done));
  ++callers_count_;
  if (is_new) {
    look_up.timer = loop_.add_timer(EventLoop::read_clock() + kLate,
                                    [this, place] { answer_with_last(place); });
    queue_.push_back(place);
    look_up_next();
  } else if (look_up.timer == 0) {
    answer_with_last(place);
  }
}

void Resolver::look_ahead(const std::string& host) {
  if (Address::parse(host, 0).ok() || !last_addresses(host, 0).empty()) return;
  resolve(host, 0, [](const auto& /*addresses*/) {});
}

// The look-up goes on, for the next caller.
void Resolver::answer_with_last(const Place& place) {
  LookUp& look_up = look_ups_.at(place);
  look_up.timer = 0;
  const std::vector<Address> last = last_addresses(place.first, place.second);
  if (!last.empty()) answer_all(look_up, last);
}

void Resolver::look_up_next() {
  while (!queue_.empty() && threads_ < kThreadsMax) {
    const Place place = std::move(queue_.front());
    queue_.pop_front();
    ++threads_;
    const auto look_up = [mailbox = mailbox_, place] {
      insist([&] {
        mailbox->post([place, result = resolve_now(place.first, place.second)](
                          Resolver& resolver) { resolver.finish(place, result); },
                      mailbox);
      });
    };
    try {
      std::thread(look_up).detach();
    } catch (const std::system_error& failure) {
      const Status status = Status::unavailable("cannot look up '" + place.first +
                                                "': cannot start a thread: " + failure.what());
      mailbox_->post([place, status](Resolver& resolver) { resolver.finish(place, status); },
                     mailbox_);
    }
  }
}

void Resolver::finish(const Place& place, const Result<std::vector<Address>>& result) {
  --threads_;
  LookUp look_up = std::move(look_ups_.extract(place).mapped());
  loop_.cancel_timer(look_up.timer);
  look_up_next();
  answer_all(look_up, result);
}

// Not at once: a callback may destroy the resolver, and then the others must not run.
void Resolver::answer_all(LookUp& look_up, const Result<std::vector<Address>>& result) {
  callers_count_ -= look_up.callers.size();
  for (const Done& done : std::exchange(look_up.callers, {})) answer_later(done, result);
}

void Resolver::answer_later(Done done, Result<std::vector<Address>> result) {
  mailbox_->post([done = std::move(done), result = std::move(result)](
                     Resolver& /*unused*/) mutable { done(std::move(result)); },
                 mailbox_);
}

}  // namespace rkv::net
