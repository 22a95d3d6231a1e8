#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "etcd/proto/call.h"
#include "etcd/transport/reply_queue.h"
#include "etcd/transport/stall_timer.h"
#include "sim/gateways/gateway_process.h"

namespace rkv::sim::gateways {

// How a call ends for its client without an answer of the service.
constexpr Error kConnectionLost{etcd::Code::kUnavailable, "the connection is lost"};
constexpr Error kGivenUp{etcd::Code::kDeadlineExceeded, "the client has given up"};

// One call between a client and a gateway. It stands in for a stream of HTTP/2.
class Exchange final : public etcd::Call, public std::enable_shared_from_this<Exchange> {
 public:
  // `path` is that of the method in JSON, such as "kv/range", or its whole path in gRPC.
  Exchange(World& world, GatewayProcess& to, const std::string& path);

  // ---- For the client ----

  void write(const etcd::Message& request);
  // The gateway may learn of it much later.
  void give_up();
  void stop_reading(Duration duration) { reads_from_ = world_.now() + duration; }
  bool is_reading() const { return world_.now() >= reads_from_; }
  bool has_sent_reply() const { return has_sent_reply_; }
  // The gateway had not reached the cluster when the call came.
  bool came_too_early() const { return came_too_early_; }

  GatewayProcess& process;
  std::function<void(const std::string& message)> on_reply;
  std::function<void(const Error& error)> on_closed;  // runs once, in a later event

  // ---- For the process ----

  void tick();
  void detach(const Error& error);

 private:
  bool is_open() const override { return is_attached_ && !end_; }
  bool has_room() const override { return output_.unsent() < room_bytes_; }
  std::size_t unread_of_connection() const override { return output_.unsent(); }
  void send_parts(const etcd::Message& head, const etcd::ReplyParts& parts) override;
  void end(const Error& error) override;

  void arrive(etcd::Message& request);
  void read_later();
  void read();
  void close_for_client(const Error& error);
  void trace(std::string_view what, const etcd::Message* message = nullptr) const;

  World& world_;
  const etcd::Method& method_;
  const std::uint64_t number_ = ++world_.findings.counts["calls"];
  const Duration latency_ = world_.up_to(world_.latency);
  const std::size_t room_bytes_ = world_.one_of({100, 1000, 10'000});
  std::shared_ptr<etcd::Stream> stream_;
  std::size_t shared_bytes_ = 0;
  etcd::ReplyQueue output_{shared_bytes_};
  std::optional<etcd::Reservation> unread_;  // while it is attached
  etcd::StallTimer stall_timer_;
  std::optional<Error> end_;
  TimePoint reads_from_;
  bool is_attached_ = true;
  bool is_closed_for_client_ = false;
  bool is_read_due_ = false;
  bool has_sent_reply_ = false;
  bool came_too_early_ = false;
};
using ExchangePointer = std::shared_ptr<Exchange>;

}  // namespace rkv::sim::gateways
