#include "dead_server.h"

#include <arpa/inet.h>
#include <cppunit/extensions/HelperMacros.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace rkv::client {

// Bound and not listening: nobody else gets the port, and who connects is refused.
DeadServer::DeadServer() : socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  CPPUNIT_ASSERT(bind(socket_, reinterpret_cast<sockaddr*>(&address), size) == 0);
  CPPUNIT_ASSERT(getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  port_ = ntohs(address.sin_port);
}
DeadServer::~DeadServer() { close(socket_); }
Server DeadServer::address() const { return {"127.0.0.1", port_}; }

}  // namespace rkv::client
