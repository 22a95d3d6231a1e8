#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <utility>

#include "etcd/auth/principal.h"
#include "etcd/proto/api_options.h"
#include "etcd/proto/call.h"
#include "etcd/proto/memory_budget.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

class ServiceStream;

// The open streams of a gateway. It tells them of events that concern them all. Call its functions
// from the loop only, and never while a stream handles an answer.
class StreamRegistry {
 public:
  void announce_new_cluster();
  // The files of --access and --users have been read again.
  void announce_new_rules();
  // Ends the streams that have asked for a leader.
  void announce_no_leader();

 private:
  friend class ServiceStream;
  std::list<ServiceStream*> streams_;
};

// What a stream is made of. The references must outlive it.
struct StreamParts {
  Upstream& upstream;
  MemoryBudget& memory;
  StreamRegistry& registry;
  const Method& method;
  Call& call;
  Principal principal;
  const ApiOptions& api;
};

// The base of all streams of the services. A shared pointer must own it. For the loop's thread.
class ServiceStream : public Stream, public std::enable_shared_from_this<ServiceStream> {
 public:
  explicit ServiceStream(StreamParts parts);
  ~ServiceStream() override { parts_.registry.streams_.erase(place_); }
  ServiceStream(const ServiceStream&) = delete;
  ServiceStream& operator=(const ServiceStream&) = delete;

 protected:
  virtual void on_new_cluster() {}
  // A stream whose token has become void is ended instead.
  virtual void on_new_rules() {}

  Upstream& upstream() const { return parts_.upstream; }
  const ClusterView& view() const { return parts_.upstream.view(); }
  MemoryBudget& memory() const { return parts_.memory; }
  const Method& method() const { return parts_.method; }
  const ApiOptions& api() const { return parts_.api; }
  Call& call() const { return parts_.call; }
  const Principal& principal() const { return parts_.principal; }

  // False when the call has ended. Also false between the first answer of another cluster and
  // on_new_cluster(): the revisions that the stream knows mean nothing then.
  bool is_active() const { return call().is_open() && generation_ == view().generation(); }
  // Whether the stream should go on after this failure, and repeat its call to rkv.
  bool is_passing(const Error& error) const;
  // Whether its connection has so much unread that the stream should fetch nothing more.
  bool is_crowded() const;
  // Makes a callback that does nothing once the call has ended.
  auto while_open(auto function) {
    return [weak = weak_from_this(), function = std::move(function)](auto&&... arguments) {
      const std::shared_ptr<ServiceStream> self = weak.lock();
      if (self == nullptr) return;
      self->check_cluster();
      if (self->call().is_open()) function(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  friend class StreamRegistry;
  void check_cluster();

  const StreamParts parts_;
  const std::list<ServiceStream*>::iterator place_;
  std::uint64_t generation_;  // of the cluster that the stream knows
};

}  // namespace rkv::etcd
