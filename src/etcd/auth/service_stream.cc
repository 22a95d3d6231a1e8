#include "etcd/auth/service_stream.h"

namespace rkv::etcd {

void StreamRegistry::announce_new_cluster() {
  for (ServiceStream* const stream : streams_) stream->check_cluster();
}

void StreamRegistry::announce_new_rules() {
  for (ServiceStream* const stream : streams_) {
    stream->check_cluster();
    const bool needs_rights = stream->method().standing != access::Needs::Standing::kNone;
    if (needs_rights && stream->principal().has_void_token()) stream->call().end(kVoidToken);
    if (stream->call().is_open()) stream->on_new_rules();
  }
}

void StreamRegistry::announce_no_leader() {
  for (ServiceStream* const stream : streams_) {
    if (stream->call().needs_leader) stream->call().end(kNoLeader);
  }
}

ServiceStream::ServiceStream(StreamParts parts)
    : parts_(std::move(parts)),
      place_(parts_.registry.streams_.insert(parts_.registry.streams_.end(), this)),
      generation_(view().generation()) {}

// The clients of a gateway that is shut out should go on to another one.
bool ServiceStream::is_passing(const Error& error) const {
  if (error == kNoLeader) return !call().needs_leader && !view().health.is_shut_out;
  return error == kTimedOut || error == kTooManyRequests;
}

bool ServiceStream::is_crowded() const {
  constexpr std::size_t kUnreadDivisor = 8;
  return call().unread_of_connection() > memory().connections.limit() / kUnreadDivisor;
}

void ServiceStream::check_cluster() {
  if (std::exchange(generation_, view().generation()) != view().generation()) on_new_cluster();
}

}  // namespace rkv::etcd
