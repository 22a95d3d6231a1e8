#include "server/redis/servers.h"

#include <algorithm>
#include <utility>

namespace rkv::redis {

using Role = Server::Role;

Servers::Servers(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
                 std::function<void()> primary_changed)
    : loop_(loop),
      resolver_(resolver),
      options_(options),
      primary_changed_(std::move(primary_changed)) {
  if (options.sentinel_name.empty()) {
    use(options.servers);
    return;
  }
  sentinels_ = std::make_unique<Sentinels>(
      loop, resolver, options,
      [this](const std::vector<net::HostPort>& addresses) { use(addresses); });
}

// Keeps the connections to servers that are known already.
void Servers::use(const std::vector<net::HostPort>& addresses) {
  std::vector<std::unique_ptr<Server>> before = std::exchange(servers_, {});
  for (const net::HostPort& address : addresses) {
    const std::string name = net::join_host_port(address.host, address.port);
    const auto known =
        std::ranges::find_if(before, [&](const auto& each) { return each->name() == name; });
    if (known == before.end()) {
      servers_.push_back(
          std::make_unique<Server>(loop_, resolver_, options_, address, [this] { look(); }));
    } else {
      servers_.push_back(std::move(*known));
      before.erase(known);
    }
  }
  if (std::ranges::any_of(before, [this](const auto& each) { return each.get() == primary_; })) {
    primary_ = nullptr;
    primary_changed_();
  }
  for (const auto& left : before) left->close();
  look();
}

void Servers::look() {
  Server* const chosen = choose();
  if (chosen != nullptr) latest_epoch_ = std::max(latest_epoch_, chosen->epoch());
  if (chosen == nullptr) std::ranges::for_each(servers_, &Server::follow_name);
  if (chosen == primary_) return;
  primary_ = chosen;
  primary_changed_();
}

Server* Servers::choose() {
  conflict_.clear();
  if (sentinels_ == nullptr) return latest_primary();
  const bool is_there = !servers_.empty() && servers_.front()->role() == Role::kPrimary;
  return is_there ? servers_.front().get() : nullptr;
}

// Without Sentinels, returns the primary with the latest epoch. Any other one is a former primary
// that was restarted and does not know its successor. It must not be used while the successor
// cannot be asked.
Server* Servers::latest_primary() {
  Server* latest = nullptr;
  const Server* other = nullptr;
  bool are_all_known = true;
  for (const auto& server : servers_) {
    are_all_known &= server->role() != Role::kDown;
    if (server->is_new()) return primary_;
    if (server->role() != Role::kPrimary) continue;
    const bool is_later = latest == nullptr || server->epoch() > latest->epoch() ||
                          (server->epoch() == latest->epoch() && server.get() == primary_);
    if (latest != nullptr) other = is_later ? latest : server.get();
    if (is_later) latest = server.get();
  }
  if (latest == nullptr) return nullptr;
  if (other != nullptr && other->epoch() == latest->epoch() && latest != primary_) {
    conflict_ = latest->name() + " and " + other->name() +
                " are both primaries: make one of them a replica of the other (REPLICAOF)";
    return nullptr;
  }
  if (other != nullptr) {
    const bool is_older = other->epoch() < latest->epoch();
    conflict_ = other->name() + " is a primary too" + (is_older ? ", with older data" : "") +
                ": make it a replica of " + latest->name() + " (REPLICAOF)";
  }
  if (latest->epoch() < latest_epoch_ && !are_all_known && latest != primary_) {
    conflict_ = latest->name() +
                " is a primary, but with older data than another one had, which is down; if that "
                "one is lost, start rkvd again";
    return nullptr;
  }
  return latest;
}

Server* Servers::next_replica() {
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    Server* const server = servers_[next_replica_++ % servers_.size()].get();
    if (server->role() == Role::kReplica) return server;
  }
  return nullptr;
}

std::optional<std::uint64_t> Servers::clock_s() const {
  if (primary_ != nullptr) return primary_->clock_s();
  for (const auto& server : servers_) {
    if (const auto time_s = server->clock_s()) return time_s;
  }
  return std::nullopt;
}

bool Servers::is_starting() const {
  if (sentinels_ != nullptr && sentinels_->is_new()) return true;
  return primary_ == nullptr &&
         std::ranges::any_of(servers_, [](const auto& each) { return each->is_new(); });
}

std::string Servers::problem() const {
  if (!conflict_.empty()) return conflict_;
  if (primary_ != nullptr) return primary_->warning();
  if (servers_.empty() && sentinels_ != nullptr) return sentinels_->problem();
  std::string text = "no Redis server is the primary";
  const char* separator = ": ";
  for (const auto& server : servers_) {
    text.append(separator).append(server->name()).append(": ");
    text += server->role() == Role::kReplica   ? "it is a replica"
            : server->role() == Role::kPrimary ? "the other servers are not known yet"
                                               : server->problem();
    separator = "; ";
  }
  return text;
}

void Servers::flush() {
  for (const auto& server : servers_) server->flush();
}

}  // namespace rkv::redis
