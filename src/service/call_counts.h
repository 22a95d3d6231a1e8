#pragma once

#include <kv.h>

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/metrics.h"
#include "rpc/server.h"

namespace rkv::service {

// Counts the calls of KV_PROG by their procedure and status. For the loop's thread.
class CallCounts final : private rpc::Server::Observer {
 public:
  // The server must outlive the object. It adds its family to the registry.
  CallCounts(rpc::Server& server, Metrics& metrics);
  ~CallCounts() override { server_.set_observer(nullptr); }
  CallCounts(const CallCounts&) = delete;
  CallCounts& operator=(const CallCounts&) = delete;

 private:
  static constexpr std::size_t kProcedures = HEALTH + 1;
  static constexpr std::size_t kStatuses = KV_REVISION_GONE + 1;

  void call_ended(std::uint32_t procedure, rpc::Server::CallEnd end, const void* results) override;

  rpc::Server& server_;
  std::array<std::array<std::uint64_t, kStatuses>, kProcedures> counts_{};
};

}  // namespace rkv::service
