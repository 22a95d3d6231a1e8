#pragma once

#include <memory>
#include <utility>

#include "etcd/backend.h"
#include "etcd/call.h"
#include "etcd/call_counts.h"
#include "etcd/cluster_calls.h"
#include "etcd/work.h"

namespace rkv::etcd {

// Hands each call of etcd's API to the function that serves it. For the loop's thread.
class Gateway final : public Service {
 public:
  // `backend` must outlive the streams, and `memory` and `counts` must outlive `backend`.
  Gateway(Backend& backend, ReplyMemory& memory, CallCounts& counts, Advertised advertised)
      : backend_(backend), memory_(memory), counts_(counts), advertised_(std::move(advertised)) {}

  void run(const Method& method, Message& request, CallPointer call) override;
  std::shared_ptr<Stream> open(const Method& method, Call& call) override;
  void note_too_large() override;

 private:
  void count_end(const Method& method, Call& call);
  Error refusal_of(const Call& call) const;

  Backend& backend_;
  ReplyMemory& memory_;
  CallCounts& counts_;
  const Advertised advertised_;
};

}  // namespace rkv::etcd
