#include "loopback.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

#include "fail.h"

namespace rkv::bench {
namespace {

sockaddr_in loopback_address(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  return address;
}

int new_socket() {
  const int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_TCP);
  if (descriptor < 0) fail_errno("socket");
  return descriptor;
}

}  // namespace

void enter_own_network() {
  if (unshare(CLONE_NEWNET) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) return;
  const int descriptor = new_socket();
  ifreq interface{};
  std::strcpy(interface.ifr_name, "lo");
  interface.ifr_flags = IFF_UP;
  if (ioctl(descriptor, SIOCSIFFLAGS, &interface) != 0) fail_errno("no loopback interface");
  close(descriptor);
}

int try_connect_to(std::uint16_t port) {
  const int descriptor = new_socket();
  const sockaddr_in address = loopback_address(port);
  if (connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    close(descriptor);
    return -1;
  }
  const int on = 1;
  setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return descriptor;
}

int connect_to(std::uint16_t port) {
  const int descriptor = try_connect_to(port);
  if (descriptor < 0) fail("cannot connect to a server");
  return descriptor;
}

int listen_at(std::uint16_t port) {
  const int descriptor = new_socket();
  const sockaddr_in address = loopback_address(port);
  if (bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(descriptor, SOMAXCONN) != 0) {
    fail_errno("cannot listen");
  }
  return descriptor;
}

}  // namespace rkv::bench
