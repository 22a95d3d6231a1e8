#include "os/posix/service_manager.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <utility>

#include "base/parse_number.h"

namespace rkv::posix {
namespace {

constexpr int kFirstDescriptor = 3;  // after stdin, stdout and stderr
constexpr timeval kNotifyTimeout = {1, 0};
constexpr std::size_t kWatchdogMaxUs = 1'000'000ull * 3600 * 24 * 365;

std::string take_variable(const char* name) {
  const char* const value = getenv(name);
  std::string taken = value == nullptr ? "" : value;
  unsetenv(name);
  return taken;
}

std::vector<std::string> split_names(const std::string& text) {
  std::vector<std::string> names;
  std::size_t begin = 0;
  while (!text.empty()) {
    const std::size_t colon = text.find(':', begin);
    names.push_back(text.substr(begin, colon - begin));
    if (colon == std::string::npos) break;
    begin = colon + 1;
  }
  return names;
}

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

Result<std::vector<InheritedSocket>> check_sockets(std::size_t count,
                                                   const std::vector<std::string>& names) {
  if (names.size() != count) {
    return Status::invalid("LISTEN_FDS has " + std::to_string(count) + " sockets, LISTEN_FDNAMES " +
                           std::to_string(names.size()) +
                           " names; with systemd, write FileDescriptorName= in the .socket unit");
  }
  std::vector<InheritedSocket> sockets;
  for (const std::string& name : names) {
    Result<InheritedSocket> socket =
        check_socket(name, kFirstDescriptor + static_cast<int>(sockets.size()));
    if (!socket.ok()) return socket.status();
    sockets.push_back(std::move(socket).value());
  }
  return sockets;
}

}  // namespace

Result<ServiceManager> ServiceManager::take_environment() {
  ServiceManager manager;
  manager.notify_socket_ = take_variable("NOTIFY_SOCKET");
  const Status watchdog = manager.take_watchdog();
  if (!watchdog.ok()) return watchdog;
  const std::string process = take_variable("LISTEN_PID");
  const std::string count_text = take_variable("LISTEN_FDS");
  const std::string names = take_variable("LISTEN_FDNAMES");
  // Ignore variables for another process: a parent did not remove them.
  if (process != std::to_string(getpid())) return manager;
  const std::optional<std::size_t> count = parse_number<std::size_t>(count_text);
  if (!count || *count > kSocketsMax) {
    return Status::invalid("LISTEN_FDS is '" + count_text + "', not a number up to " +
                           std::to_string(kSocketsMax));
  }
  Result<std::vector<InheritedSocket>> sockets = check_sockets(*count, split_names(names));
  if (!sockets.ok()) {
    for (std::size_t i = 0; i < *count; ++i) close(kFirstDescriptor + static_cast<int>(i));
    return sockets.status();
  }
  manager.sockets_ = std::move(sockets).value();
  return manager;
}

Status ServiceManager::take_watchdog() {
  const std::string time_text = take_variable("WATCHDOG_USEC");
  const std::string process = take_variable("WATCHDOG_PID");
  if (time_text.empty() || (!process.empty() && process != std::to_string(getpid()))) return {};
  const std::optional<std::size_t> time_us = parse_number<std::size_t>(time_text);
  if (!time_us || *time_us == 0 || *time_us > kWatchdogMaxUs) {
    return Status::invalid("WATCHDOG_USEC is '" + time_text + "', not a number of microseconds");
  }
  watchdog_time_ = microseconds(static_cast<std::int64_t>(*time_us));
  return {};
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

Status ServiceManager::notify(const std::string& message) const {
  if (notify_socket_.empty()) return {};
  const std::string what = "cannot tell the service manager at NOTIFY_SOCKET=" + notify_socket_;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (notify_socket_.size() >= sizeof address.sun_path) return Status::invalid(what + ": too long");
  std::memcpy(address.sun_path, notify_socket_.data(), notify_socket_.size());
  auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + notify_socket_.size());
  if (address.sun_path[0] == '@') {
    address.sun_path[0] = '\0';  // an abstract name, which ends with its last byte
  } else {
    ++size;
  }
  const int descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return Status::internal(what + ": " + std::strerror(errno));
  setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &kNotifyTimeout, sizeof kNotifyTimeout);
  const ssize_t sent = sendto(descriptor, message.data(), message.size(), MSG_NOSIGNAL,
                              reinterpret_cast<const sockaddr*>(&address), size);
  const int error = errno;
  close(descriptor);
  if (sent < 0) return Status::unavailable(what + ": " + std::strerror(error));
  return {};
}

}  // namespace rkv::posix
