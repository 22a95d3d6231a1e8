#include "redis/sentinels.h"

#include <utility>

#include "redis/server.h"

namespace rkv::redis {
namespace {

constexpr Duration kAskInterval = milliseconds(250);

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

void Sentinels::connect() {
  const net::HostPort& address = options_.servers[next_++ % options_.servers.size()];
  name_ = net::join_host_port(address.host, address.port);
  const std::weak_ptr<bool> alive = alive_;
  resolver_.resolve(address.host, address.port,
                    [this, alive](const Result<std::vector<net::Address>>& found) {
                      if (alive.expired()) return;
                      if (!found.ok()) {
                        fail(found.status().reason());
                        return;
                      }
                      link_ = std::make_unique<Link>(loop_, found.value().front(), [this, alive] {
                        if (!alive.expired() && link_->has_ended()) fail(link_->reason());
                      });
                      if (!link_->has_ended()) ask();
                    });
}

void Sentinels::ask() {
  link_->send({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", options_.sentinel_name},
              options_.answer_timeout, [this](const Reply& reply) {
                servers_.clear();
                if (reply.size() == 2) servers_.push_back(address_in(reply[0], reply[1]));
              });
  link_->send(
      {"SENTINEL", "REPLICAS", options_.sentinel_name}, options_.answer_timeout,
      [this](const Reply& reply) {
        if (reply.is_missing()) return;
        if (servers_.empty()) {
          fail(reply.is_error() ? reason_of(reply.text())
                                : "it knows no primary " + options_.sentinel_name);
          return;
        }
        for (std::size_t i = 0; i < reply.size(); ++i) {
          servers_.push_back(address_in(value_of(reply[i], "ip"), value_of(reply[i], "port")));
        }
        problem_.clear();
        is_new_ = false;
        found_(servers_);
        set_timer([this] {
          if (!link_->has_ended()) ask();
        });
      });
}

// The servers that are known stay in use: a primary works without Sentinels.
void Sentinels::fail(const std::string& problem) {
  is_new_ = false;
  problem_ = "Sentinel " + name_ + ": " + problem;
  set_timer([this] { connect(); });
}

}  // namespace rkv::redis
