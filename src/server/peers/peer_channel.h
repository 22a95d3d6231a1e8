#pragma once

#include <kv.h>

#include <cstddef>
#include <string>
#include <utility>

#include "base/env/peer_state.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "rpc/channel.h"
#include "server/peers/peer_checks.h"
#include "server/wire/peer_messages.h"

namespace rkv::peers {

// A connection to the peer port of one replica. For the loop's thread.
class PeerChannel final : public rpc::Channel {
 public:
  // Everything passed by reference must outlive the object, except the address and the options.
  PeerChannel(const Cluster& cluster, const ReplicaAddress& to, net::EventLoop& loop,
              net::Resolver& resolver, Logger& logger, const rpc::ChannelOptions& options)
      : Channel(loop, resolver, logger, to.host, to.peer_port, options),
        cluster_(cluster),
        to_(to.id) {}

  // Calls a procedure, and checks the envelope of its answer. `done(env::Called<Answer>)` runs
  // once, in a later turn or when the channel is destroyed.
  template <typename Wanted, typename Answer, typename Done>
  void ask(const wire::PeerProcedure<Wanted, Answer>& procedure, const Wanted& wanted,
           TimePoint deadline, Done done) {
    call<wire::PeerCall<Wanted>, wire::PeerResultOf<Answer>>(
        procedure, {make_envelope(cluster_, to_), wanted}, deadline,
        [&cluster = cluster_, to = to_, done = std::move(done)](
            const rpc::CallOutcome& outcome, wire::PeerResultOf<Answer>& result) {
          done(env::Called<Answer>{outcome.answered() ? check_result(cluster, to, result)
                                                      : Status::unavailable(outcome.reason),
                                   std::move(result.content)});
        });
  }

 private:
  const Cluster& cluster_;
  const ReplicaId to_;
};

}  // namespace rkv::peers
