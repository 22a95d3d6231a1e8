#include "redis/shards.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace rkv::redis {
namespace {

constexpr Duration kRefreshInterval = milliseconds(500);
constexpr Duration kFirstLookInterval = milliseconds(50);
constexpr std::uint16_t kNoPort = 1;

bool is_up(const Server& server) { return server.role() != Server::Role::kDown; }

}  // namespace

Shards::Shards(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
               std::function<void()> changed)
    : loop_(loop), resolver_(resolver), options_(options), changed_(std::move(changed)) {
  for (const net::HostPort& each : options.servers) {
    find(net::join_host_port(each.host, each.port));
  }
  look();
}

Shards::~Shards() { loop_.cancel_timer(timer_); }

Server* Shards::find(const std::string& name) {
  const auto known = servers_.find(name);
  if (known != servers_.end()) return known->second.get();
  const Result<net::HostPort> address = net::split_host_port(name, kNoPort);
  if (!address.ok() || servers_.size() >= kServersMax) return nullptr;
  auto made = std::make_unique<Server>(loop_, resolver_, options_, address.value(), [this] {
    is_problem_old_ = true;
    changed_();
  });
  return servers_.emplace(name, std::move(made)).first->second.get();
}

Server* Shards::server(const std::string& name) {
  Server* const found = find(name);
  return found != nullptr && is_up(*found) ? found : nullptr;
}

Server* Shards::owner(std::uint32_t slot) {
  Server* const found = owners_[slot];
  return found != nullptr && is_up(*found) ? found : nullptr;
}

void Shards::moved(std::uint32_t slot, const std::string& name) {
  if (slot >= kSlots) return;
  owners_[slot] = find(name);
  is_problem_old_ = true;
}

// Asks another server each time, as each may be cut off from the others.
void Shards::look() {
  const Duration pause = is_known_ ? kRefreshInterval : kFirstLookInterval;
  timer_ = loop_.add_timer(loop_.now() + pause, [this] { look(); });
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    const auto next =
        std::next(servers_.begin(), static_cast<std::ptrdiff_t>(next_++ % servers_.size()));
    Server& server = *next->second;
    if (!is_up(server)) continue;
    server.reads().send({"CLUSTER", "SLOTS"}, options_.answer_timeout,
                        [this, &server](const Reply& reply) { take(server, reply); });
    return;
  }
}

// Each part of the reply is the first slot, the last one, the primary (host, port, ...), replicas.
void Shards::take(const Server& from, const Reply& slots) {
  bool has_changed = false;
  for (std::size_t i = 0; i < slots.size(); ++i) {
    const Reply part = slots[i];
    const Reply primary = part[2];
    // A server that does not know its own address leaves the host out.
    const std::string host = primary[0].text().empty()
                                 ? net::split_host_port(from.name(), kNoPort).value().host
                                 : std::string(primary[0].text());
    const auto port = static_cast<std::uint16_t>(primary[1].number());
    Server* const owner = find(net::join_host_port(host, port));
    const auto last = std::min<std::int64_t>(part[1].number(), kSlots - 1);
    for (std::int64_t slot = std::max<std::int64_t>(part[0].number(), 0); slot <= last; ++slot) {
      Server*& known = owners_[static_cast<std::size_t>(slot)];
      has_changed |= known != owner;
      known = owner;
    }
  }
  if (!has_changed) return;
  is_known_ = true;
  is_problem_old_ = true;
  changed_();
}

const std::string& Shards::problem() const {
  if (std::exchange(is_problem_old_, false)) problem_ = find_problem();
  return problem_;
}

std::string Shards::find_problem() const {
  std::size_t lost = 0;
  const Server* down = nullptr;
  for (const Server* const owner : owners_) {
    if (owner != nullptr && is_up(*owner)) continue;
    ++lost;
    if (owner != nullptr) down = owner;
  }
  if (lost == 0) return {};
  std::string text = lost == kSlots ? "no server of the Redis Cluster can be used"
                                    : "a part of the Redis Cluster cannot be used";
  if (down == nullptr && !servers_.empty()) down = servers_.begin()->second.get();
  if (down != nullptr) text += ": " + down->name() + ": " + down->problem();
  return text;
}

void Shards::flush() {
  for (const auto& [name, server] : servers_) server->flush();
}

}  // namespace rkv::redis
