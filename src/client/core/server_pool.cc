#include "client/core/server_pool.h"

#include <algorithm>
#include <utility>

#include "client/core/procedures.h"
#include "rpc/channel.h"

namespace rkv::client {
namespace {

// Time for the answer of a server that is asked for its replicas in the background.
constexpr Duration kAskTimeout = seconds(2);
// Delay between the first answer of a server and that query.
constexpr Duration kLearnAfter = milliseconds(5);
constexpr std::size_t kServersOfNameMax = 16;

}  // namespace

ServerPool::ServerPool(Environment& environment, Target target, const ServerPoolOptions& options)
    : environment_(environment),
      timers_(environment.timers()),
      options_(options),
      target_(std::move(target)),
      given_(target_.servers().size()),
      random_(environment.draw_id()),
      known_(options.known != nullptr ? *options.known : own_known_),
      guard_(timers_, *this, known_,
             target_.transport() == net::Transport::kTcp && (given_ > 1 || options.discover)) {
  for (const Server& server : target_.servers()) add(server).is_given = true;
}

ServerPool::~ServerPool() {
  is_closing_ = true;
  guard_.close();
  for (const auto& entry : entries_) {
    timers_.cancel(entry->probe_timer);
    timers_.cancel(entry->learn_timer);
    entry->channel.reset();
  }
}

ServerPool::Entry& ServerPool::add(Server server) {
  auto entry = std::make_unique<Entry>();
  entry->name = server.name();
  entry->server = std::move(server);
  return *entries_.emplace_back(std::move(entry));
}

void ServerPool::add_addresses(Index index) {
  Entry& first = *entries_[index];
  if (index >= given_ || first.channel == nullptr) return;
  const std::size_t count = std::min(first.channel->servers_of_name(), kServersOfNameMax);
  while (first.known_of_name < count) {
    Entry& further = add(first.server);
    further.is_given = true;
    further.number = first.known_of_name++;
    further.name += " (address " + std::to_string(first.known_of_name) + ")";
  }
}

std::vector<Server> ServerPool::servers() const {
  std::vector<Server> servers;
  for (const auto& entry : entries_) {
    if (entry->number == 0) servers.push_back(entry->server);
  }
  return servers;
}

std::optional<ServerPool::Index> ServerPool::choose(const std::vector<Index>& tried) const {
  const auto comes_before = [this](Index a, Index b) {
    const Entry& one = *entries_[a];
    const Entry& other = *entries_[b];
    if (one.is_listed != other.is_listed) return one.is_listed;
    if (one.has_failed != other.has_failed) return other.has_failed;
    return one.has_failed && one.failed_at < other.failed_at;
  };
  std::optional<Index> best;
  for (Index i = 0; i < entries_.size(); ++i) {
    if (std::ranges::contains(tried, i)) continue;
    if (works(i)) return i;
    if (!best || comes_before(i, *best)) best = i;
  }
  return best;
}

std::optional<ServerPool::Index> ServerPool::find(const std::string& name) const {
  for (Index i = 0; i < entries_.size(); ++i) {
    if (entries_[i]->name == name) return i;
  }
  return std::nullopt;
}

std::optional<ServerPool::Index> ServerPool::find(const ReplicaAddress& replica,
                                                  bool may_be_learnt) const {
  const Server server{replica.host, replica.client_port};
  for (Index i = 0; i < entries_.size(); ++i) {
    if (!may_be_learnt && !entries_[i]->is_given) continue;
    if (works(i) && (entries_[i]->replica == replica.id || entries_[i]->server == server)) return i;
  }
  return std::nullopt;
}

// The callbacks of the calls may open a new channel.
void ServerPool::hang_up(Index index) {
  guard_.forget(index);
  std::exchange(entries_[index]->channel, nullptr).reset();
}

rpc::CallChannel& ServerPool::channel(Index index) {
  Entry& entry = *entries_[index];
  // The next connection may lead to another cluster, so the guard must see it before any call.
  if (!entry.channel) entry.channel = open_channel(entry, !guard_.is_on());
  return *entry.channel;
}

std::unique_ptr<rpc::CallChannel> ServerPool::open_channel(const Entry& entry,
                                                           bool keeps_unsent_calls) {
  return environment_.open_channel(target_, entry.server,
                                   {options_.connect_timeout, entry.number, keeps_unsent_calls});
}

void ServerPool::learn_known(Index in_use) {
  for (const Server& server : known_.learnt) {
    if (!find(server.name())) learn(server, {}, in_use);
  }
}

void ServerPool::answered(Index index) {
  Entry& entry = *entries_[index];
  if (!options_.discover || entry.is_asking || timers_.now() < entry.ask_after) return;
  entry.is_asking = true;
  entry.learn_timer = timers_.after(kLearnAfter, [this, index] {
    entries_[index]->learn_timer = 0;
    ask(index);
  });
}

void ServerPool::served(Index index) {
  Entry& entry = *entries_[index];
  entry.has_failed = false;
  entry.pause = Duration{};
  timers_.cancel(std::exchange(entry.probe_timer, 0));
}

void ServerPool::failed(Index index) {
  add_addresses(index);
  Entry& entry = *entries_[index];
  // Perhaps another replica has taken its place. It may know that itself, as long as it runs, and
  // the others may know.
  const bool is_first = !entry.has_failed;
  if (is_first) {
    for (const auto& each : entries_) each->ask_after = {};
  }
  entry.has_failed = true;
  entry.failed_at = timers_.now();
  timers_.cancel(std::exchange(entry.learn_timer, 0));
  entry.is_asking = false;
  if (is_first && options_.discover) ask(index, false);
  if (entry.probe_timer != 0 || !entry.is_listed) return;
  entry.pause =
      entry.pause.ns == 0 ? options_.probe_first : std::min(entry.pause * 2, options_.probe_max);
  entry.probe_timer = timers_.at(entry.failed_at + jittered(entry.pause), [this, index] {
    entries_[index]->probe_timer = 0;
    ask(index);
  });
}

Duration ServerPool::jittered(Duration duration) {
  const Duration half = duration / 2;
  return half + Duration{static_cast<std::int64_t>(
                    random_.below(static_cast<std::uint64_t>(std::max<std::int64_t>(half.ns, 1))))};
}

// The answer also shows that the server works again, unless the guard knows better.
void ServerPool::ask(Index index, bool is_probe) {
  entries_[index]->is_asking = true;
  const TimePoint until = timers_.now() + kAskTimeout;
  if (guard_.is_on()) guard_.identify(index, until);
  Call<AskReplicas>::send(
      channel(index), {}, {}, until,
      [this, index, is_probe](const rpc::CallOutcome& outcome, const Result<ReplicaList>& list) {
        if (is_closing_) return;
        if (rpc::has_missed_connection(outcome)) return ask(index, is_probe);
        Entry& entry = *entries_[index];
        entry.is_asking = false;
        if (!outcome.answered()) {
          // Of a server in use this says little: perhaps nobody ran the loop.
          if (entry.has_failed && is_probe) failed(index);
          return;
        }
        if (is_probe && entry.has_failed) {
          entry.has_failed = guard_.is_odd(index);
          if (entry.has_failed) failed(index);
        }
        if (!guard_.trusts_members(index)) return;
        entry.ask_after = timers_.now() + options_.ask_again;
        if (list.ok()) take_replicas(index, list.value());
      });
}

void ServerPool::take_replicas(Index index, const ReplicaList& list) {
  entries_[index]->replica = list.self;
  if (!options_.discover) return;
  if (!guard_.is_odd(index)) known_.members = servers_of(list.replicas);
  mark_listed(list);
  for (const ReplicaAddress& replica : list.replicas) {
    // The replica that answers is in the pool already, perhaps under another name.
    const bool is_answering = replica.id == list.self && entries_[index]->is_listed;
    if (is_answering || is_known(replica)) continue;
    learn({replica.host, replica.client_port}, replica.id, index);
  }
  known_.learnt.clear();
  for (const auto& entry : entries_) {
    if (!entry->is_listed) continue;
    if (!entry->is_given) known_.learnt.push_back(entry->server);
    environment_.look_ahead(entry->server.host);
  }
}

void ServerPool::mark_listed(const ReplicaList& list) {
  for (Index i = given_; i < entries_.size(); ++i) {
    Entry& entry = *entries_[i];
    if (entry.is_given) continue;
    const auto found = std::ranges::find_if(list.replicas, [&](const ReplicaAddress& each) {
      return Server{each.host, each.client_port} == entry.server;
    });
    const bool was_listed = std::exchange(entry.is_listed, found != list.replicas.end());
    if (!entry.is_listed) continue;
    entry.replica = found->id;
    if (!was_listed) entry.has_failed = false;  // it was not probed meanwhile
  }
}

// Whether the pool has this replica at this address, or, if it works, at one that was given.
bool ServerPool::is_known(const ReplicaAddress& replica) const {
  const Server server{replica.host, replica.client_port};
  for (Index i = 0; i < entries_.size(); ++i) {
    const Entry& entry = *entries_[i];
    if (entry.server == server) return true;
    if (entry.is_given && entry.replica == replica.id && !entry.has_failed) return true;
  }
  return false;
}

// `answering`: the server that named this one; its channel is in use.
void ServerPool::learn(Server server, ReplicaId replica, Index answering) {
  if (entries_.size() < given_ + kLearntMax) {
    add(std::move(server)).replica = replica;
    return;
  }
  for (Index i = given_; i < entries_.size(); ++i) {
    Entry& entry = *entries_[i];
    const bool is_idle = !entry.channel || entry.channel->calls_outstanding() == 0;
    if (entry.is_listed || i == answering || !is_idle) continue;
    timers_.cancel(entry.probe_timer);
    timers_.cancel(entry.learn_timer);
    guard_.forget(i);
    entry = Entry();
    entry.name = server.name();
    entry.server = std::move(server);
    entry.replica = replica;
    return;
  }
}

}  // namespace rkv::client
