#pragma once

#include <kv.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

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

  // Calls of other procedures are not counted. `name` must outlive the object.
  void add_procedure(std::uint32_t number, std::string_view name);

 private:
  static constexpr std::size_t kStatuses = KV_REVISION_GONE + 1;
  struct Counts {
    std::string_view name;  // empty: there is no such procedure
    std::array<std::uint64_t, kStatuses> by_status{};
  };

  void call_ended(std::uint32_t procedure, rpc::Server::CallEnd end, const void* results) override;

  rpc::Server& server_;
  std::vector<Counts> counts_;  // by the number of the procedure
};

}  // namespace rkv::service
