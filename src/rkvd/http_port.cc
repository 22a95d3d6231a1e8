#include "rkvd/http_port.h"

#include <string>
#include <utility>
#include <vector>

namespace rkv::daemon {
namespace {

http::Probes::Trial trial_of(Node& node, std::function<bool()> is_stopping) {
  return [&node, is_stopping = std::move(is_stopping)](http::Probes::TrialDone done) {
    if (node.service() == nullptr) return done(node.check_ready());
    api::Requests& requests = node.service()->requests();
    const Status open = is_stopping() ? Status::unavailable("it is stopping") : requests.admit();
    if (!open.ok()) return done(open);
    requests.try_health({}, false, std::move(done));
  };
}

}  // namespace

HttpPort::HttpPort(const Node::Environment& environment, Node& node,
                   std::function<bool()> is_stopping)
    : guard_(environment.options.security.http_guard, environment.security.for_https() != nullptr,
             environment.zones),
      server_(environment.loop, environment.logger, environment.options.http_limits,
              environment.security.for_https()),
      probes_(server_, environment.loop, "rkv_", environment.metrics,
              trial_of(node, std::move(is_stopping))) {
  server_.set_guard(guard_);
  probes_.set_gate([&node] { return node.check_ready(); });
  if (node.service() == nullptr) {
    server_.add("/", [&node](const http::Server::Respond& respond) {
      respond({.body = node.check_ready().reason() + '\n'});
    });
    return;
  }
  service::RecentService& recent = node.service()->recent();
  page_.emplace(server_, monitor::StatusPage::Environment{
                             environment.cluster, node.peers(), [&node] { return node.report(); },
                             [&recent] { return recent.report(); },
                             [&recent] { return recent.own_notes(); }, probes_, environment.loop});
}

Result<std::unique_ptr<HttpPort>> HttpPort::open(const Node::Environment& environment, Node& node,
                                                 std::function<bool()> is_stopping) {
  const Result<std::vector<net::ListenAddress>> addresses =
      http::addresses_of_http_option(environment.options.http);
  if (!addresses.ok()) return addresses.status();
  std::unique_ptr<HttpPort> port(new HttpPort(environment, node, std::move(is_stopping)));
  const Result<std::string> url = port->server_.listen(addresses.value());
  if (!url.ok()) return Status(url.status().code(), "--http " + url.status().reason());
  if (node.service() == nullptr) return port;
  node.service()->recent().show_http_port(addresses.value().front().address.port(),
                                          environment.security.for_https() != nullptr);
  environment.logger.info("the status page is at {0}, and the metrics at {0}metrics", url.value());
  return port;
}

}  // namespace rkv::daemon
