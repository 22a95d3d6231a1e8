#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "client/core/async_client.h"
#include "sim/patience/world.h"

namespace rkv::sim::patience {

// The link between the host of a client and all replicas.
struct ClientLink {
  Duration round_trip = microseconds(200);
  std::uint64_t bytes_per_second = 0;  // in each direction; 0: no limit
  std::uint64_t bytes = 0;             // so far, in both
  TimePoint up_busy_until;
  TimePoint down_busy_until;
};

// The product's client, on simulated channels. A small service stands in for rkvd's: it has NULL,
// SESSION, PUT, GET and LEASE_RENEW. `first`: the index of the client's first server. The world and
// the link must outlive the client, and the world must not run after its end.
std::unique_ptr<client::AsyncClient> make_client(World& world, ClientLink& link, std::size_t first,
                                                 const client::ClientOptions& options = {});

}  // namespace rkv::sim::patience
