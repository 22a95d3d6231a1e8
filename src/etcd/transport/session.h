#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/time.h"
#include "etcd/proto/call.h"
#include "os/http/guard.h"

namespace rkv::etcd {

// The protocol of one connection, as bytes in and bytes out. It knows no socket and no clock. Its
// calls end with it. For one thread.
class Session {
 public:
  struct Environment {
    Service& service;            // must outlive the session
    std::function<void()> wake;  // asks for a later produce()
    std::shared_ptr<const Origin> origin = nullptr;
    // Sessions share events. The sum of their bytes() exceeds their memory by this amount.
    std::shared_ptr<std::size_t> shared_bytes = std::make_shared<std::size_t>();
    const http::Guard* guard = nullptr;  // must outlive the session; null: nothing is checked
  };

  virtual ~Session() = default;

  // Takes any bytes of the client, and begins the calls that they complete.
  virtual void take(std::string_view bytes, TimePoint now) = 0;
  // Appends what is to be sent, until `output` has about `size_max` bytes.
  virtual void produce(std::string& output, std::size_t size_max) = 0;
  // True if nothing more will be produced: the connection is to be closed after its output.
  virtual bool is_over() const = 0;
  // The memory of requests that have not begun, and of replies that are not produced.
  virtual std::size_t bytes() const = 0;

  // Ends the calls whose deadline has passed, and those that are stalled: see StallTimer.
  virtual void end_late_calls(TimePoint now) = 0;
  // Ends the streams, and takes no new call. The session is over when the others are answered.
  virtual void stop() = 0;
};

// gRPC over HTTP/2 (RFC 9113). The first bytes of such a connection are kGrpcBeginning.
constexpr std::string_view kGrpcBeginning = "PRI ";
std::unique_ptr<Session> make_grpc_session(Session::Environment environment);
// JSON over HTTP/1.1.
std::unique_ptr<Session> make_json_session(Session::Environment environment);

}  // namespace rkv::etcd
