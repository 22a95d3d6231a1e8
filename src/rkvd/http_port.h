#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/status.h"
#include "os/http/guard.h"
#include "os/http/probes.h"
#include "os/http/server.h"
#include "rkvd/node.h"
#include "server/monitor/status_page.h"

namespace rkv::daemon {

// The port of --http: metrics, probes and the status page. It only reads. For the loop's thread.
class HttpPort {
 public:
  // Listens, and logs where. The node must outlive the port. `is_stopping`: the daemon is.
  static Result<std::unique_ptr<HttpPort>> open(const Node::Environment& environment, Node& node,
                                                std::function<bool()> is_stopping);

 private:
  HttpPort(const Node::Environment& environment, Node& node, std::function<bool()> is_stopping);

  const http::Guard guard_;
  http::Server server_;
  http::Probes probes_;
  std::optional<monitor::StatusPage> page_;  // unless the node has no service
};

}  // namespace rkv::daemon
