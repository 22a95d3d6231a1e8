#pragma once

#include <functional>
#include <utility>

#include "base/cluster.h"
#include "base/ids.h"
#include "base/status.h"
#include "peers/peers.h"
#include "protocol/list_change.h"

namespace rkv::members {

// Calls CHANGE_LIST of another replica, as Peers::call() does.
inline void change_list_at(peers::Peers& peers, ReplicaId to, const protocol::ListRequest& request,
                           std::function<void(Result<protocol::ListAnswer> answer)> done) {
  peers.call(wire::kChangeList, to, request, [to, done = std::move(done)](auto called) {
    if (called.status.ok()) return done(std::move(called.answer));
    if (!called.is_older_release) return done(called.status);
    done(Status::unavailable(
        name_of(to) +
        ": it runs an older version, which keeps the members that it was created with"));
  });
}

}  // namespace rkv::members
