#pragma once

#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "client/core/procedures.h"
#include "client/core/target.h"

namespace rkv::client {

// Sends a request to all servers of the target at once, without retries. Returns when each has
// answered or `timeout` is over. The answers are in the order of the servers. For AskStatus,
// AskRecent, ShareNotes and TryHealth.
template <typename Request>
std::vector<typename Request::Answer> ask_each(const Target& target, const Request& request,
                                               Duration timeout);

// Asks all servers for the members of the cluster, and returns the newest list: a replica that
// lags, or has been removed, may answer with an old one. Fails if no server has a list.
Result<Members> ask_members(const Target& target, Duration timeout);

// Waits until one server has an address, or all look-ups have failed. Later calls then need no time
// for that name.
void await_an_address(const Target& target, Duration timeout);

}  // namespace rkv::client
