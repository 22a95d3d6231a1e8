#include "server/redis/store_id.h"

#include <string>
#include <utility>

#include "server/redis/scripts.h"

namespace rkv::redis {
namespace {

constexpr Duration kPauseAfterFailure = seconds(1);

}  // namespace

StoreId::StoreId(net::EventLoop& loop, const ClusterId& own_id, Ask ask, Identified identified)
    : loop_(loop), own_id_(own_id), ask_(std::move(ask)), identified_(std::move(identified)) {}

StoreId::~StoreId() { loop_.cancel_timer(timer_); }

void StoreId::find() {
  if (!identified_ || std::exchange(is_asking_, true)) return;
  loop_.cancel_timer(std::exchange(timer_, 0));
  ask_(
      {"SET", std::string(kStoreKey), own_id_.to_string(), "NX", "GET"},
      [this](const Reply& reply) { reply.is_missing() || reply.is_error() ? read() : end(reply); });
}

// A Redis whose memory is full refuses SET, even if the key exists.
void StoreId::read() {
  ask_({"GET", std::string(kStoreKey)}, [this](const Reply& reply) {
    if (!reply.is_nil() && !reply.is_error()) return end(reply);
    is_asking_ = false;
    timer_ = loop_.add_timer(loop_.now() + kPauseAfterFailure, [this] { find(); });
  });
}

void StoreId::end(const Reply& reply) {
  std::exchange(identified_, nullptr)(ClusterId::parse(reply.text()).value_or(own_id_));
}

}  // namespace rkv::redis
