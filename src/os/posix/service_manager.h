#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"

namespace rkv::posix {

// A socket that the service manager made for this process. Close-on-exec and non-blocking. A stream
// socket listens already.
struct InheritedSocket {
  std::string name;  // FileDescriptorName= of its unit
  int descriptor = -1;
  bool is_datagram = false;
};

// The service manager that started this process, by the protocols of systemd. It may pass sockets
// (LISTEN_PID, LISTEN_FDS, LISTEN_FDNAMES: sd_listen_fds(3)), and may expect a notification when
// the service is ready (NOTIFY_SOCKET: sd_notify(3)). It may also kill a service that does not say
// often enough that it works (WATCHDOG_USEC, WATCHDOG_PID: sd_watchdog_enabled(3)). Without a
// service manager there are no sockets, and notifications do nothing. For one thread.
class ServiceManager {
 public:
  // Reads the variables of the sockets and the watchdog, and removes them from the environment.
  // Call it once, before any thread is started. Ignores sockets meant for another process. Fails
  // unless all sockets are UDP or listening TCP sockets over IPv4 or IPv6; the reason names the
  // variable or the socket.
  static Result<ServiceManager> take_environment();

  // Returns the sockets, with descriptors that the caller owns. The sockets themselves stay open
  // until stopping(), so a replica that starts again in this process gets them again.
  std::vector<InheritedSocket> take_sockets() const;

  // Reports that the service takes calls. `status` is a line for a person. An error needs only a
  // line in the log.
  Status ready(std::string_view status) const;
  // The manager kills the service unless alive() is called at least this often. 0: it does not
  // watch.
  Duration watchdog_time() const { return watchdog_time_; }
  Status alive() const;
  // From now on the manager watches, or does not until the next call. It begins to watch by itself
  // when the service is ready.
  Status watch(bool watches) const;
  // Reports that the service is about to end, and closes the sockets of this object.
  Status stopping(std::string_view status);

 private:
  Duration watchdog_time_;
  std::vector<InheritedSocket> sockets_;
};

}  // namespace rkv::posix
