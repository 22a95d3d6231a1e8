#include "client/health.h"

#include <fmt/format.h>

#include <string>

#include "client/client_id.h"

namespace rkv::client {
namespace {

Status unless_not_found(const Status& status) {
  return status.code() == StatusCode::kNotFound ? Status() : status;
}

}  // namespace

Status try_to_read(Client& client, Duration timeout) {
  return unless_not_found(client.get("health", {.timeout = timeout}).status);
}

// The conditions of the transaction contradict each other, but it is checked, logged and replicated
// as a put is. The key is random, so that it waits for no lock.
Status try_to_write(Client& client, Duration timeout, FunctionRef<Status()> check_room) {
  const CallOptions options{.timeout = timeout};
  const std::string key = fmt::format("rkv-health-{:016x}", draw_client_id());
  const Transaction never{{Compare::exists(key), Compare::absent(key)}, {Step::put(key, "")}, {}};
  const Status written = client.transact(never, options).status;
  const bool has_transactions = written.code() != StatusCode::kInvalid;
  if (has_transactions) return written;
  const Status room = check_room();
  return room.ok() ? unless_not_found(client.del(key, options).status) : room;
}

}  // namespace rkv::client
