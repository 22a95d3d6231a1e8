#pragma once

#include <functional>

#include "base/status.h"
#include "base/time.h"
#include "model/restore/messages.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// Sends one call of RESTORE to one member, without retries. Each step is for a certain member, so
// this is no request of Client. `ended` runs as CallChannel::call() describes. `may_pass`: the
// failure is not the member's verdict, so another attempt may succeed.
using RestoreEnded = std::function<void(Result<restore::Report> report, bool may_pass)>;
void send_restore(rpc::CallChannel& channel, const restore::Request& request, TimePoint until,
                  RestoreEnded ended);

}  // namespace rkv::client
