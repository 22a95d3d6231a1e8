#pragma once

#include <functional>
#include <memory>

#include "base/status.h"
#include "http/probes.h"
#include "http/server.h"
#include "monitor/status_page.h"
#include "rkvd/node.h"

namespace rkv::daemon {

// The port of --http: metrics, probes and the status page. It only reads. For the loop's thread.
class HttpPort {
 public:
  // Listens, and logs where. The node must outlive the port. `is_stopping`: the daemon is.
  static Result<std::unique_ptr<HttpPort>> open(const Node::Environment& environment, Node& node,
                                                std::function<bool()> is_stopping);

 private:
  HttpPort(const Node::Environment& environment, Node& node, std::function<bool()> is_stopping);

  http::Server server_;
  http::Probes probes_;
  monitor::StatusPage page_;
};

}  // namespace rkv::daemon
