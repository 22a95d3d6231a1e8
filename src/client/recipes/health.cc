#include "client/recipes/health.h"

namespace rkv::client {

Status try_to_read(Client& client, Duration timeout) {
  return client.call(TryHealth{false}, {.timeout = timeout}).status();
}

Status try_to_write(Client& client, Duration timeout, absl::FunctionRef<Status()> check_room) {
  const Result<HealthTrial> trial = client.call(TryHealth{true}, {.timeout = timeout});
  if (!trial.ok()) return trial.status();
  return trial.value().only_removes ? check_room() : Status();
}

}  // namespace rkv::client
