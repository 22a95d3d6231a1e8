#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"

namespace rkv::net {

// Looks host names up without blocking a loop. Each getaddrinfo() runs on a thread of its own,
// because it may take long: a name whose name server does not answer holds up no other name. All
// callers that wait for a name get the same answer. While the name server fails or is late, the
// answer is the name's last one (last_addresses.h). For the loop's thread.
class Resolver {
 public:
  static constexpr std::size_t kLookupsMax = 1024;  // most callers that wait; more are refused
  // Most threads. Two ports of each replica of the largest cluster may be looked up at once.
  static constexpr std::size_t kThreadsMax = 32;
  static constexpr Duration kLate = milliseconds(250);

  // The addresses are in the order of getaddrinfo(), and never an empty list.
  using Done = std::function<void(Result<std::vector<Address>>)>;

  explicit Resolver(EventLoop& loop);
  // Does not wait for look-ups in progress. Callbacks that were not run are dropped.
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // `done` runs on the loop's thread, always in a later turn, even for a numeric address.
  void resolve(std::string host, std::uint16_t port, Done done);
  // Looks a name up unless it is known. The name server may be down when the name is needed.
  void look_ahead(const std::string& host);

 private:
  using Place = std::pair<std::string, std::uint16_t>;  // host and port
  class Mailbox;
  struct LookUp {
    std::vector<Done> callers;
    EventLoop::TimerId timer = 0;  // 0: it is late
  };

  void look_up_next();
  void finish(const Place& place, const Result<std::vector<Address>>& result);
  void answer_with_last(const Place& place);
  void answer_all(LookUp& look_up, const Result<std::vector<Address>>& result);
  void answer_later(Done done, Result<std::vector<Address>> result);

  EventLoop& loop_;
  std::shared_ptr<Mailbox> mailbox_;  // of the threads, which may outlive the resolver
  std::map<Place, LookUp> look_ups_;
  std::size_t callers_count_ = 0;
  std::deque<Place> queue_;  // places that no thread looks up yet
  std::size_t threads_ = 0;
};

// Looks up the addresses of a host on the calling thread, and blocks it. If the name server
// fails, it returns the last ones, if there are any. It forgets a name that does not exist any
// more.
Result<std::vector<Address>> resolve_now(const std::string& host, std::uint16_t port);

}  // namespace rkv::net
