// Compiled alone: it needs libsystemd, which only the servers load.

#include "os/posix/service_manager.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <utility>

namespace rkv::posix {
namespace {

constexpr std::uint64_t kWatchdogMaxUs = 1'000'000ULL * 3600 * 24 * 365;

std::optional<int> socket_option(int descriptor, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  if (getsockopt(descriptor, SOL_SOCKET, name, &value, &size) != 0) return std::nullopt;
  return value;
}

Result<InheritedSocket> check_socket(std::string name, int descriptor) {
  const std::string what =
      "the inherited socket '" + name + "' (descriptor " + std::to_string(descriptor) + ")";
  const std::optional<int> type = socket_option(descriptor, SO_TYPE);
  if (!type) return Status::invalid(what + " is not a socket: " + std::strerror(errno));
  const int family = socket_option(descriptor, SO_DOMAIN).value_or(AF_UNSPEC);
  if (family != AF_INET && family != AF_INET6) {
    return Status::invalid(what + " is not an IPv4 or IPv6 socket");
  }
  if (*type != SOCK_STREAM && *type != SOCK_DGRAM) {
    return Status::invalid(what + " is not a TCP or UDP socket");
  }
  if (*type == SOCK_STREAM && socket_option(descriptor, SO_ACCEPTCONN).value_or(0) == 0) {
    return Status::invalid(what + " does not listen; with systemd, write Accept=no in its unit");
  }
  const int flags = fcntl(descriptor, F_GETFL);
  if (fcntl(descriptor, F_SETFD, FD_CLOEXEC) != 0 || flags < 0 ||
      fcntl(descriptor, F_SETFL, flags | O_NONBLOCK) != 0) {
    return Status::internal(what + " cannot be made non-blocking: " + std::strerror(errno));
  }
  return InheritedSocket{std::move(name), descriptor, *type == SOCK_DGRAM};
}

// `message` has a line for each variable.
Status notify(const std::string& message) {
  const int result = sd_notify(0, message.c_str());
  if (result >= 0) return {};
  return Status::unavailable(fmt::format("cannot tell the service manager at NOTIFY_SOCKET={}: {}",
                                         getenv("NOTIFY_SOCKET"), std::strerror(-result)));
}

}  // namespace

Result<ServiceManager> ServiceManager::take_environment() {
  ServiceManager manager;
  std::uint64_t watchdog_us = 0;
  if (sd_watchdog_enabled(1, &watchdog_us) < 0)
    return Status::invalid("WATCHDOG_USEC or WATCHDOG_PID is not a positive number");
  manager.watchdog_time_ =
      microseconds(static_cast<std::int64_t>(std::min(watchdog_us, kWatchdogMaxUs)));
  char** names = nullptr;
  const int count = sd_listen_fds_with_names(1, &names);
  Status status;
  if (count < 0) {
    status = Status::invalid(
        fmt::format("LISTEN_FDS does not fit the open descriptors, or LISTEN_FDNAMES: {}",
                    std::strerror(-count)));
  }
  for (int i = 0; i < count; ++i) {
    const Result<InheritedSocket> socket = check_socket(names[i], SD_LISTEN_FDS_START + i);
    if (socket.ok()) manager.sockets_.push_back(socket.value());
    if (status.ok()) status = socket.status();
    free(names[i]);
  }
  free(static_cast<void*>(names));
  if (!status.ok()) return status;
  return manager;
}

std::vector<InheritedSocket> ServiceManager::take_sockets() const {
  std::vector<InheritedSocket> sockets = sockets_;
  // If there is no descriptor left, the caller finds that it cannot listen.
  for (InheritedSocket& each : sockets)
    each.descriptor = fcntl(each.descriptor, F_DUPFD_CLOEXEC, 0);
  return sockets;
}

Status ServiceManager::ready(std::string_view status) const {
  return notify("READY=1\nSTATUS=" + std::string(status));
}

Status ServiceManager::alive() const { return notify("WATCHDOG=1"); }

Status ServiceManager::watch(bool watches) const {
  return notify("WATCHDOG_USEC=" + std::to_string(watches ? watchdog_time_.ns / 1000 : 0));
}

Status ServiceManager::stopping(std::string_view status) {
  for (const InheritedSocket& each : std::exchange(sockets_, {})) close(each.descriptor);
  return notify("STOPPING=1\nSTATUS=" + std::string(status));
}

}  // namespace rkv::posix
