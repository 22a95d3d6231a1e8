#pragma once

#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "client/channels.h"
#include "client/members.h"
#include "client/results.h"
#include "client/server.h"

namespace rkv::client {

// Asks all these servers for their status at once. Returns when each has answered or `timeout` is
// over. The results are in the order of the servers. `state_hash`: also hash the whole state, which
// reads every key and value there. Over kUdp, a status that is too long for a datagram is
// kOverLimit.
std::vector<Result<ReplicaStatus>> ask_status(const std::vector<Server>& servers, bool state_hash,
                                              Duration timeout, const Route& route = {});

// Asks all these servers for the members of the cluster at once, and returns the newest list: a
// replica that lags, or has been removed, may answer with an old one. Fails if no server has a
// list.
Result<Members> ask_members(const std::vector<Server>& servers, Duration timeout,
                            const Route& route = {});

}  // namespace rkv::client
