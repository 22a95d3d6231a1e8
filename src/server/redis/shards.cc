#include "server/redis/shards.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace rkv::redis {
namespace {

constexpr Duration kRefreshInterval = milliseconds(500);
constexpr Duration kFirstLookInterval = milliseconds(50);
// An older map is not used. rkvd has been stopped or cut off, and owners may have left.
constexpr Duration kMapAgeMax = seconds(3);

bool is_up(const Server& server) { return server.role() != Server::Role::kDown; }

}  // namespace

Shards::Shards(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
               std::function<void()> changed)
    : loop_(loop), resolver_(resolver), options_(options), changed_(std::move(changed)) {
  for (const net::HostPort& each : options.servers) find(each)->is_seed = true;
  look();
}

Shards::~Shards() { loop_.cancel_timer(timer_); }

Shards::Node* Shards::find(const net::HostPort& address) {
  const std::string name = net::join_host_port(address.host, address.port);
  if (nodes_.size() >= kServersMax && !nodes_.contains(name)) return nullptr;
  Node& node = nodes_[name];
  node.named = loop_.now();
  if (node.server != nullptr) return &node;
  node.server = std::make_unique<Server>(loop_, resolver_, options_, address, [this] {
    is_problem_old_ = true;
    changed_();
  });
  return &node;
}

// A server is named by its host, port and id. One that does not know the host leaves it out.
Shards::Node* Shards::find_named(const Reply& named, const Server& by) {
  const std::string_view host = named[0].text();
  const auto port = static_cast<std::uint16_t>(named[1].number());
  if (port == 0) return nullptr;
  Node* const node = find({host.empty() ? by.address().host : std::string(host), port});
  if (node != nullptr) node->id = named[2].text();
  return node;
}

Server* Shards::server(const net::HostPort& address) {
  const Node* const node = find(address);
  return node != nullptr && is_usable(*node) ? node->server.get() : nullptr;
}

Server* Shards::owner(std::uint32_t slot) {
  const Node* const node = owners_[slot];
  const bool is_fresh = loop_.now() < believed_ + kMapAgeMax;
  return node != nullptr && is_fresh && is_usable(*node) ? node->server.get() : nullptr;
}

// A server tells no id if the ACL denies CLUSTER MYID.
bool Shards::is_usable(const Node& node) {
  const std::string& told = node.server->node_id();
  return is_up(*node.server) && !node.is_foreign &&
         (told.empty() || node.id.empty() || told == node.id);
}

std::string Shards::why_unusable(const Node& node) {
  if (!is_up(*node.server)) return node.server->name() + ": " + node.server->problem();
  return node.server->name() +
         ": it is not a server of the same Redis Cluster any more; if the cluster was replaced, "
         "start rkvd again";
}

// Asks another server each time, as each may be cut off from the others.
void Shards::look() {
  const Duration pause = is_known_ ? kRefreshInterval : kFirstLookInterval;
  timer_ = loop_.add_timer(loop_.now() + pause, [this] { look(); });
  remove_former_servers();
  const auto can_be_asked = [](const Node& node) { return is_up(*node.server) && !node.is_asked; };
  // A new server looks foreign until it has met the others.
  for (auto& [name, node] : nodes_) {
    if (node.is_foreign && can_be_asked(node)) ask(node);
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    Node& node =
        std::next(nodes_.begin(), static_cast<std::ptrdiff_t>(next_++ % nodes_.size()))->second;
    if (can_be_asked(node)) return ask(node);
  }
}

// Calls that were sent to such a server have had their time.
void Shards::remove_former_servers() {
  const Duration call_time = options_.answer_timeout + options_.copies_timeout;
  std::erase_if(nodes_, [this, call_time](const auto& each) {
    const Node& node = each.second;
    if (node.is_seed || node.slots > 0 || believed_ < node.named + call_time) return false;
    node.server->close();
    return true;
  });
}

void Shards::refresh_from(const Server& server) {
  Node& node = nodes_.at(server.name());
  if (is_up(server) && !node.is_asked) ask(node);
}

// The map is believed unchecked if the ACL denies CLUSTER NODES.
void Shards::ask(Node& node) {
  node.is_asked = true;
  Link& link = node.server->reads();
  link.send({"CLUSTER", "NODES"}, options_.answer_timeout, [this, &node](const Reply& reply) {
    if (reply.is_missing() || reply.is_error()) return;
    node.is_foreign = !knows_the_owners(reply.text());
    is_problem_old_ = true;
  });
  link.send({"CLUSTER", "SLOTS"}, options_.answer_timeout,
            [this, &node, asked = loop_.now()](const Reply& reply) {
              node.is_asked = false;
              node.has_answered = true;
              if (node.is_foreign || reply.size() == 0 || asked < believed_) return;
              believed_ = asked;
              take(*node.server, reply);
            });
}

// Whether a reply to CLUSTER NODES has the owners of at least half of the slots. Each line begins
// with an id. A server that leaves forgets all others, but may keep its own id.
bool Shards::knows_the_owners(std::string_view nodes) const {
  std::set<std::string_view> ids;
  while (!nodes.empty()) {
    const std::string_view line = nodes.substr(0, nodes.find('\n'));
    ids.insert(line.substr(0, line.find(' ')));
    nodes.remove_prefix(std::min(nodes.size(), line.size() + 1));
  }
  std::size_t owned = 0;
  std::size_t known = 0;
  for (const auto& [name, node] : nodes_) {
    owned += node.slots;
    if (ids.contains(node.id)) known += node.slots;
  }
  return 2 * known >= owned;
}

// Each part of the reply is the first slot, the last one, the primary, and its replicas. These are
// connected to as well: they tell of a failover.
void Shards::take(const Server& from, const Reply& slots) {
  constexpr std::size_t kPrimary = 2;
  owners_.fill(nullptr);
  for (auto& [name, node] : nodes_) {
    node.id.clear();
    node.slots = 0;
  }
  for (std::size_t i = 0; i < std::min<std::size_t>(slots.size(), kSlots); ++i) {
    const Reply part = slots[i];
    for (std::size_t at = kPrimary + 1; at < part.size(); ++at) find_named(part[at], from);
    Node* const owner = find_named(part[kPrimary], from);
    if (owner == nullptr) continue;
    const auto last = std::min<std::int64_t>(part[1].number(), kSlots - 1);
    for (std::int64_t slot = std::max<std::int64_t>(part[0].number(), 0); slot <= last; ++slot) {
      owners_[static_cast<std::size_t>(slot)] = owner;
      ++owner->slots;
    }
  }
  is_known_ = true;
  is_problem_old_ = true;
  changed_();
}

std::optional<std::uint64_t> Shards::clock_s() const {
  std::vector<std::uint64_t> times_s;
  for (const auto& [name, node] : nodes_) {
    const std::optional<std::uint64_t> time_s = node.server->clock_s();
    if (time_s && node.slots > 0) times_s.push_back(*time_s);
  }
  if (times_s.empty()) return std::nullopt;
  std::ranges::sort(times_s);
  return times_s[times_s.size() / 2];
}

bool Shards::is_starting() const {
  return std::ranges::any_of(nodes_, [this](const auto& each) {
    const Server& server = *each.second.server;
    return is_known_ ? each.second.slots > 0 && server.is_new()
                     : server.is_new() || (is_up(server) && !each.second.has_answered);
  });
}

std::string Shards::why_no_owner() const {
  const std::string& known = problem();
  return has_all_owners_ ? "the Redis Cluster has not told which server has the key" : known;
}

const std::string& Shards::problem() const {
  if (std::exchange(is_problem_old_, false)) problem_ = find_problem();
  return problem_;
}

std::string Shards::find_problem() const {
  std::size_t served = 0;
  std::string why;
  std::string warning;
  for (const auto& [name, node] : nodes_) {
    if (is_known_ && node.slots == 0) continue;
    if (!is_usable(node)) {
      why = ": " + why_unusable(node);
      continue;
    }
    served += node.slots;
    if (warning.empty() || !node.server->check_writes().ok()) warning = node.server->warning();
  }
  has_all_owners_ = served >= kSlots;
  if (has_all_owners_) return warning;
  if (why.empty()) why = ": slots are assigned to no server";
  return (served == 0 ? "no server of the Redis Cluster can be used"
                      : "a part of the Redis Cluster cannot be used") +
         why;
}

void Shards::flush() {
  for (const auto& [name, node] : nodes_) node.server->flush();
}

}  // namespace rkv::redis
