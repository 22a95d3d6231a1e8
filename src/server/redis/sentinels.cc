#include "server/redis/sentinels.h"

#include <algorithm>
#include <utility>

namespace rkv::redis {
namespace {

constexpr Duration kAskInterval = milliseconds(250);
constexpr std::size_t kReplicasUsedMax = 63;

// The value behind a name in a list of names and values.
Reply value_of(const Reply& fields, std::string_view name) {
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
    if (fields[i].text() == name) return fields[i + 1];
  }
  return Reply(nullptr);
}

net::HostPort address_in(const Reply& host, const Reply& port) {
  return {std::string(host.text()), static_cast<std::uint16_t>(port.number())};
}

}  // namespace

Sentinels::Sentinels(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
                     Found found)
    : loop_(loop), resolver_(resolver), options_(options), found_(std::move(found)) {
  connect();
}

Sentinels::~Sentinels() { loop_.cancel_timer(timer_); }

void Sentinels::set_timer(std::function<void()> task) {
  loop_.cancel_timer(timer_);
  timer_ = loop_.add_timer(loop_.now() + kAskInterval, [this, task = std::move(task)] {
    timer_ = 0;
    task();
  });
}

// Each round over the Sentinels takes the next address of their names.
void Sentinels::connect() {
  const std::size_t round = next_ / options_.servers.size();
  const net::HostPort& address = options_.servers[next_++ % options_.servers.size()];
  name_ = net::join_host_port(address.host, address.port);
  link_.reset();
  is_failing_ = false;
  has_logged_in_ = false;
  const auto resolved = [this, round, alive = std::weak_ptr<bool>(alive_)](
                            const Result<std::vector<net::Address>>& found) {
    if (alive.expired()) return;
    if (!found.ok()) return fail(found.status().reason());
    link_ = std::make_unique<Link>(loop_, found.value()[round % found.value().size()],
                                   [this](const std::string& reason) { fail(reason); });
    ask_primary();
  };
  resolver_.resolve(address.host, address.port, resolved);
}

// A Sentinel without a password refuses AUTH, so rkvd logs in only when it is asked to.
void Sentinels::log_in() {
  has_logged_in_ = true;
  if (options_.sentinel_login.password.empty()) {
    return fail("it asks for a password: give --redis-sentinel-password");
  }
  link_->send(
      options_.sentinel_login.command(), options_.answer_timeout, [this](const Reply& reply) {
        if (is_failing_) return;
        if (!reply.is_error()) return ask_primary();
        fail("it refuses the password (--redis-sentinel-password): " + reason_of(reply.text()));
      });
}

void Sentinels::ask_primary() {
  link_->send({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", options_.sentinel_name},
              options_.answer_timeout, [this](const Reply& reply) {
                if (is_failing_) return;
                if (reply.text().starts_with("NOAUTH") && !has_logged_in_) return log_in();
                if (reply.is_error()) return fail(reason_of(reply.text()));
                if (reply.size() != 2) return fail("it knows no primary " + options_.sentinel_name);
                ask_replicas(address_in(reply[0], reply[1]));
              });
}

void Sentinels::ask_replicas(const net::HostPort& primary) {
  link_->send(
      {"SENTINEL", "REPLICAS", options_.sentinel_name}, options_.answer_timeout,
      [this, primary](const Reply& reply) {
        if (is_failing_) return;
        std::vector<net::HostPort> servers = {primary};
        for (std::size_t i = 0; i < std::min(reply.size(), kReplicasUsedMax); ++i) {
          servers.push_back(address_in(value_of(reply[i], "ip"), value_of(reply[i], "port")));
        }
        problem_.clear();
        is_new_ = false;
        found_(servers);
        set_timer([this] { ask_primary(); });
      });
}

// The servers that are known stay in use: a primary works without Sentinels.
void Sentinels::fail(const std::string& problem) {
  if (std::exchange(is_failing_, true)) return;  // the first reason counts
  is_new_ = false;
  problem_ = "Sentinel " + name_ + ": " + problem;
  set_timer([this] { connect(); });
}

}  // namespace rkv::redis
