#pragma once

#include <absl/functional/function_ref.h>

#include "base/status.h"
#include "base/time.h"
#include "client/core/client.h"

namespace rkv::client {

// These need no right on a key.

// Checks whether some replica answers a linearizable read now.
Status try_to_read(Client& client, Duration timeout);

// Checks whether some replica takes a put now, without changing a key. Replication forward can only
// be tried with a del, which a full disk takes too. A replica reports that as success until it
// hears of a peer's lack of room. So `check_room` is asked too there.
Status try_to_write(Client& client, Duration timeout, absl::FunctionRef<Status()> check_room);

}  // namespace rkv::client
