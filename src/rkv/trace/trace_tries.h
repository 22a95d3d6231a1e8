#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "client/core/try_log.h"
#include "rkv/trace/trace_order.h"

// The client's side of a traced command. A replica records only the calls that reach its manager,
// so the waits for a server that hangs, is down or refuses a call are known to the client alone.
// Everything here is pure.

namespace rkv::cli {

// A try of the client. Its times are by the clock of the steps.
struct TracedTry : client::Try {
  ReplicaId replica;  // 0: it is not known which replica its server is
  Duration opened;
  Duration ended;
  // Its steps at the replica, as indexes; nothing if the trace lacks them.
  std::optional<std::size_t> call = {};
  std::optional<std::size_t> reply = {};

  // Whether its answer has ended the operation.
  bool is_served() const;
};

// Finds the call and the reply of each try. If a try has no replica, it gets the one at which calls
// to its server have arrived. Then all steps move by one amount of time, so that each call comes
// after its try was opened. `tries`: in the order in which they were opened.
void match_tries(std::vector<TracedTry>& tries, std::vector<OrderedStep>& steps);

// The steps with those of the client, whose replica is 0: "try", "answer" and "no-answer". They are
// added where no replica has recorded the same. The indexes in the result are void.
std::vector<OrderedStep> with_client_steps(std::vector<OrderedStep> steps,
                                           const std::vector<TracedTry>& tries);

}  // namespace rkv::cli
