#pragma once

#include <etcd.pb.h>

#include <functional>

#include "etcd/keys/list_queue.h"
#include "etcd/keys/rest_counts.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// The reply has its header. It is valid only without an error.
using RangeDone = std::move_only_function<void(const Error& error, pb::RangeResponse& reply)>;

// Reads ranges for all calls of a gateway. It must be destroyed in the same turn as the Upstream.
// For the loop's thread.
class RangeReader {
 public:
  RangeReader(const MemoryBudget& memory, env::Timers& timers) : lists_(memory, timers) {}

  // Reads a range of any size at one revision. The request must have passed check_range(). `done`
  // runs once, after this has returned.
  void read(UnaryCallPointer call, pb::RangeRequest request, RangeDone done);
  // The same, and answers the call. Pairs in the order of their keys are encoded page by page for
  // gRPC. So a long list holds up no other client, and is in memory only once.
  void answer(const UnaryCallPointer& call, pb::RangeRequest request);
  // As read(), for a request in the order of the keys. But it may stop after a page that has keys,
  // if that is before the limit. The reply then has `more`, and its count is that of its keys.
  void read_beginning(UnaryCallPointer call, pb::RangeRequest request, RangeDone done);

 private:
  RestCounts rest_counts_;
  ListQueue lists_;
};

}  // namespace rkv::etcd
