#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "os/net/last_addresses.h"
#include "os/net/resolver.h"
#include "rpc/channel.h"

namespace rkv::rpc {

// Connects to a host, one attempt at a time. Looks the name up, then tries its addresses in order,
// each for an equal share of the remaining time. The look-up has no limit of time.
class Connector final : public net::EventLoop::Handler {
 public:
  struct Outcome {
    int descriptor = -1;  // connected; the receiver must close it; -1: none
    std::string reason;   // why there is no descriptor: a line for a person
    rpc_err error{};      // the same in libtirpc's terms
  };
  using Done = std::function<void(const Outcome& outcome)>;

  // Arguments passed by reference must outlive the connector.
  Connector(net::EventLoop& loop, net::Resolver& resolver, std::string host, std::uint16_t port,
            const ChannelOptions& options);
  // Cancels an attempt under way; its `done` does not run.
  ~Connector() override;
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  // Begins an attempt. The previous one must have ended. `done` runs once, never from within
  // start().
  void start(Duration timeout, Done done);
  // Cancels the attempt under way, if there is one; its `done` does not run.
  void cancel();

  bool is_looking_up() const { return attempt_ != nullptr && descriptor_ < 0; }
  std::size_t servers_of_name() const { return net::servers_among(addresses_); }
  const std::string& host() const { return host_; }
  // "host:port".
  const std::string& name() const { return name_; }

 private:
  void on_ready(std::uint32_t events) override;
  void resolved(Result<std::vector<net::Address>> addresses);
  void try_next_address();
  void address_failed(int error);
  void set_timer(TimePoint when);
  void address_timed_out();
  void drop_socket();
  void finish(const Outcome& outcome);
  std::string address_name() const;

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const std::string host_;
  const std::uint16_t port_;
  const std::string name_;
  const SourceChoice source_;
  const std::size_t server_number_;
  const std::vector<net::Address> given_addresses_;

  // Marks the attempt under way. Look-ups hold a weak pointer to it, so that a late result is
  // dropped.
  std::shared_ptr<bool> attempt_;
  Done done_;
  Duration timeout_;
  TimePoint deadline_;
  std::vector<net::Address> addresses_;
  std::size_t next_address_ = 0;
  int descriptor_ = -1;
  net::EventLoop::TimerId timer_ = 0;
  Outcome last_failure_;
};

}  // namespace rkv::rpc
