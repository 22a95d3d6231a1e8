#pragma once

#include <cstdint>

namespace rkv::bench {

// Gives this process a network of its own, in which only 127.0.0.1 exists, so that neither ports
// nor traffic of others matter. Where that is not allowed, it stays in the machine's network. To be
// called before there are threads.
void enter_own_network();

// A connected, blocking socket to this port of 127.0.0.1; -1 if nobody takes connections there.
int try_connect_to(std::uint16_t port);

// The same; where nobody takes connections the bench ends.
int connect_to(std::uint16_t port);

// A blocking socket that listens at this port of 127.0.0.1.
int listen_at(std::uint16_t port);

}  // namespace rkv::bench
