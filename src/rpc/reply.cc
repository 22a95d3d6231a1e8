#include "rpc/reply.h"

#include "base/check.h"
#include "rpc/call.h"
#include "rpc/connection.h"
#include "rpc/server.h"

namespace rkv::rpc {

ReplyToken::ReplyToken(svc_req* request) {
  Call& call = Call::of(request->rq_xprt);
  handle_ = call.hand_over();
  server_ = &call.server();
  procedure_ = call.procedure();
  xid_ = call.xid();
  request_size_ = call.request_size();
}

ReplyToken::ReplyToken(ReplyToken&& other) noexcept
    : server_(std::exchange(other.server_, nullptr)),
      handle_(other.handle_),
      procedure_(other.procedure_),
      xid_(other.xid_),
      request_size_(other.request_size_),
      parked_(other.parked_) {}

ReplyToken::~ReplyToken() {
  if (server_ == nullptr) return;
  unpark();
  server_->observe(procedure_.procedure, Server::CallEnd::kFailed);
  server_->use_token(handle_, request_size_,
                     [this](Caller& caller) { caller.answer_system_error(xid_); });
}

void ReplyToken::send(xdrproc_t routine, const void* result) {
  RKV_CHECK(server_ != nullptr, "a call is answered once");
  unpark();
  Server* server = std::exchange(server_, nullptr);
  server->observe(procedure_.procedure, Server::CallEnd::kAnswered, result);
  server->use_token(handle_, request_size_, [this, routine, result](Caller& caller) {
    caller.answer(procedure_, xid_, routine, result);
  });
}

bool ReplyToken::park(std::move_only_function<void()> must_end) {
  RKV_CHECK(parked_ == 0, "a call is parked once");
  Connection* connection = server_->connection_at(handle_);
  if (connection != nullptr) parked_ = connection->park(xid_, std::move(must_end));
  if (parked_ != 0) server_->token_released(request_size_);
  return parked_ != 0;
}

std::size_t ReplyToken::end_parked(std::uint32_t xid) {
  Connection* connection = server_->connection_at(handle_);
  return connection == nullptr ? 0 : connection->end_parked(xid, xid);
}

void ReplyToken::unpark() {
  if (parked_ == 0) return;
  server_->token_taken(request_size_);
  if (Connection* connection = server_->connection_at(handle_)) connection->unpark(parked_);
}

net::Address ReplyToken::sender() const { return server_->sender_at(handle_); }

const net::TlsPeer* ReplyToken::tls_peer() const {
  const Connection* const connection = server_->connection_at(handle_);
  return connection == nullptr ? nullptr : connection->tls_peer();
}

void ReplyToken::count_bytes_in(const std::shared_ptr<std::uint64_t>& counter) {
  if (Connection* connection = server_->connection_at(handle_)) connection->count_bytes_in(counter);
}

bool ReplyToken::is_wanted() const {
  return handle_.transport == net::Transport::kUdp || server_->connection_at(handle_) != nullptr;
}

template <bool kIsEager>
CallerProbe ReplyToken::make_probe() const {
  if (handle_.transport != net::Transport::kTcp) return {};
  const auto has_left = [](const void* server, std::uint64_t caller) {
    const Connection* const connection = static_cast<const Server*>(server)->connection_at(
        {.slot = static_cast<std::uint32_t>(caller >> 32U),
         .generation = static_cast<std::uint32_t>(caller)});
    return connection == nullptr || (kIsEager && connection->has_client_closed());
  };
  return {has_left, server_, std::uint64_t{handle_.slot} << 32U | handle_.generation};
}

CallerProbe ReplyToken::probe() const { return make_probe<false>(); }

CallerProbe ReplyToken::eager_probe() const { return make_probe<true>(); }

bool ReplyToken::has_room(std::size_t size) const {
  const Connection* connection = server_->connection_at(handle_);
  return connection == nullptr || (connection->has_room() && server_->turn_has_room(size));
}

void ReplyToken::wait_for_room(std::move_only_function<void(ReplyToken)> task) && {
  Connection* connection = server_->connection_at(handle_);
  if (connection == nullptr) {
    task(std::move(*this));
    return;
  }
  connection->when_room(
      [token = std::move(*this), task = std::move(task)]() mutable { task(std::move(token)); });
}

void* context_of(svc_req* request) { return Call::of(request->rq_xprt).context(); }

}  // namespace rkv::rpc
