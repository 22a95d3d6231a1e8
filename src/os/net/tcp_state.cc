#include "os/net/tcp_state.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>

namespace rkv::net {

void keep_alive(int descriptor, Duration interval, std::int64_t probes) {
  const auto set = [descriptor](int level, int name, std::int64_t value) {
    const int number = static_cast<int>(std::clamp<std::int64_t>(value, 1, INT32_MAX));
    setsockopt(descriptor, level, name, &number, sizeof number);
  };
  set(IPPROTO_TCP, TCP_KEEPIDLE, interval.ms() / 1'000);
  set(IPPROTO_TCP, TCP_KEEPINTVL, interval.ms() / 1'000);
  set(IPPROTO_TCP, TCP_KEEPCNT, probes);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
}

bool is_silent(int descriptor, Duration limit) {
  tcp_info about{};
  socklen_t size = sizeof about;
  if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &about, &size) != 0) return false;
  constexpr int kTriesMin = 2;
  return (about.tcpi_retransmits >= kTriesMin || about.tcpi_probes >= kTriesMin) &&
         about.tcpi_last_ack_recv >= limit.ms();
}

std::uint64_t unacknowledged_bytes(const ByteStream& stream) {
  int bytes = 0;
  if (ioctl(stream.descriptor(), SIOCOUTQ, &bytes) != 0) bytes = 0;
  return static_cast<std::uint64_t>(bytes) + stream.buffered_output();
}

bool is_closed_by_other(int descriptor) {
  pollfd asked = {descriptor, POLLRDHUP, 0};
  return poll(&asked, 1, 0) > 0 && (asked.revents & POLLRDHUP) != 0;
}

}  // namespace rkv::net
