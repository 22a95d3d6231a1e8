#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "net/address.h"
#include "net/event_loop.h"

namespace rkv::net {

// A listening TCP socket. Does not spin when descriptors run out. It keeps one descriptor in
// reserve, and gives it up to accept and close the next connection, so that the client learns at
// once. Then it pauses.
class Listener final : public EventLoop::Handler {
 public:
  // Receives a connected, non-blocking socket and owns it.
  using Accepted = std::function<void(int descriptor, const Address& from)>;

  static Result<std::unique_ptr<Listener>> open(EventLoop& loop, Logger& logger, std::string name,
                                                const Address& address, Accepted accepted);
  // The same with a socket that listens already. The listener owns the socket, also on failure.
  static Result<std::unique_ptr<Listener>> adopt(EventLoop& loop, Logger& logger, std::string name,
                                                 int descriptor, Accepted accepted);
  ~Listener() override;
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  const Address& address() const { return address_; }
  void on_ready(std::uint32_t events) override;

 private:
  Listener(EventLoop& loop, Logger& logger, std::string name, int descriptor,
           const Address& address, Accepted accepted);
  void turn_one_away();
  void pause(int error);

  EventLoop& loop_;
  Logger& logger_;
  const std::string name_;
  const int descriptor_;
  const Address address_;
  const Accepted accepted_;
  int reserve_ = -1;
  TimePoint log_again_;  // pauses before then are not logged
  EventLoop::TimerId pause_timer_ = 0;
};

}  // namespace rkv::net
