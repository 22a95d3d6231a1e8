#pragma once

#include <cstdint>

#include "client/core/server.h"

namespace rkv::client {

// An address of 127.0.0.1 that refuses connections for as long as this lives.
class DeadServer {
 public:
  DeadServer();
  ~DeadServer();
  DeadServer(const DeadServer&) = delete;
  DeadServer& operator=(const DeadServer&) = delete;
  Server address() const;

 private:
  int socket_ = -1;
  std::uint16_t port_ = 0;
};

}  // namespace rkv::client
