#include "sim/gateways/exchange.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace rkv::sim::gateways {

// All clients have one address, as behind a proxy.
Exchange::Exchange(World& world, GatewayProcess& to, const std::string& path)
    : process(to),
      world_(world),
      method_(path.starts_with('/') ? *etcd::find_grpc_method(path)
                                    : *etcd::find_http_method("/v3/" + path)) {
  static const auto kOrigin =
      std::make_shared<etcd::Origin>(etcd::Origin{net::Address::parse("192.0.2.1", 1).value(), {}});
  origin = kOrigin;
}

void Exchange::write(const etcd::Message& request) {
  trace("asks", &request);
  const std::shared_ptr<etcd::Message> copy(method_.request.New());
  copy->CopyFrom(request);
  process.after(latency_, [self = shared_from_this(), copy] { self->arrive(*copy); });
}

void Exchange::arrive(etcd::Message& request) {
  if (!is_open()) return;
  etcd::Gateway& gateway = process.gateway();
  if (stream_ != nullptr) return stream_->on_request(request);
  came_too_early_ = !gateway.upstream().view().health.is_ready;
  if (!method_.is_stream()) return gateway.run(method_, request, shared_from_this());
  stream_ = gateway.open(method_, *this);
  if (stream_ != nullptr) stream_->on_request(request);
}

void Exchange::give_up() {
  close_for_client(kGivenUp);
  const Duration delay = latency_ + (world_.fault(0.3) ? world_.up_to(seconds(5)) : Duration());
  process.after(delay, [self = shared_from_this()] { self->detach(kGivenUp); });
}

void Exchange::tick() {
  if (deadline <= world_.now()) end(etcd::kTooLate);
  if (stall_timer_.has_stalled(end_ || output_.unsent() > 0, world_.now())) {
    world_.count("stalled calls");
    detach(kConnectionLost);
  }
}

void Exchange::detach(const Error& error) {
  if (!std::exchange(is_attached_, false)) return;
  const ExchangePointer self = shared_from_this();
  std::erase(process.exchanges, self);
  stream_.reset();
  output_.clear();
  unread_.reset();
  close_for_client(error);
}

void Exchange::close_for_client(const Error& error) {
  if (std::exchange(is_closed_for_client_, true)) return;
  trace(error.ok() ? "ends" : error.text);
  world_.after({}, [self = shared_from_this(), error] { self->on_closed(error); });
}

void Exchange::send_parts(const etcd::Message& head, const etcd::ReplyParts& parts) {
  if (!is_open()) return;
  trace(parts.empty() ? "is sent" : "is sent parts and", &head);
  has_sent_reply_ = true;
  output_.add(head, parts);
  unread_.emplace(process.memory.connections, output_.unsent());
  read_later();
}

void Exchange::end(const Error& error) {
  if (!is_open()) return;
  end_ = error;
  if (on_end) on_end(error.code);
  read_later();
}

void Exchange::read_later() {
  if (std::exchange(is_read_due_, true)) return;
  process.after(std::max(latency_, reads_from_ - world_.now()), [weak = weak_from_this()] {
    if (const ExchangePointer self = weak.lock()) self->read();
  });
}

void Exchange::read() {
  is_read_due_ = false;
  if (is_closed_for_client_) return;
  if (!is_reading()) return read_later();
  stall_timer_.on_read();
  const bool had_room = has_room();
  std::string bytes(output_.unsent(), '\0');
  output_.take(bytes.data(), bytes.size());
  unread_.reset();
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::size_t size = XdrReader(rest.substr(1)).read_uint32();
    world_.scheduler.note(size);
    on_reply(std::string(rest.substr(etcd::ReplyQueue::kFrameHeadSize, size)));
    rest.remove_prefix(etcd::ReplyQueue::kFrameHeadSize + size);
  }
  if (end_) return detach(*end_);
  if (!had_room && stream_ != nullptr) stream_->on_room();
}

void Exchange::trace(std::string_view what, const etcd::Message* message) const {
  if (!world_.scheduler.has_transcript()) return;
  world_.scheduler.trace("call {} of {} at gateway {}: {} {}", number_, method_.name(),
                         process.number, what,
                         message == nullptr ? "" : message->ShortDebugString());
}

}  // namespace rkv::sim::gateways
