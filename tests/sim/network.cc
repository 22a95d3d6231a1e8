#include "sim/network.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/twopc/twopc_messages.h"
#include "sim/draw.h"
#include "sim/message_size.h"

namespace rkv::sim {
namespace {

std::string name_of(std::size_t index) { return "replica " + std::to_string(index + 1); }

bool is_urgent(const protocol::Message& request) {
  return request.urgency() == protocol::Urgency::kUrgent;
}

}  // namespace

// The transport of one replica.
class Network::Port final : public Transport {
 public:
  Port(Network& network, std::size_t self) : network_(network), self_(self) {}

  void send(ReplicaId to, protocol::MessagePtr message, Done done) override {
    network_.send(self_, to.value - 1, std::move(message), std::move(done));
  }

 private:
  Network& network_;
  const std::size_t self_;
};

Network::Network(Scheduler& scheduler, std::uint64_t seed, Counters& counters,
                 MessageWatcher* watcher, const Options& options)
    : scheduler_(scheduler),
      random_(seed),
      counters_(counters),
      watcher_(watcher),
      options_(options) {}

Network::~Network() = default;

Network::Transport& Network::add(Host& host, Endpoint& endpoint) {
  const std::size_t index = replicas_.size();
  Replica& replica = replicas_.emplace_back();
  replica.host = &host;
  replica.endpoint = &endpoint;
  replica.port = std::make_unique<Port>(*this, index);
  for (Replica& each : replicas_) each.links.resize(replicas_.size());
  return *replica.port;
}

// ---- Messages ----

void Network::send(std::size_t from, std::size_t to, protocol::MessagePtr message,
                   Transport::Done done) {
  RKV_CHECK(to < replicas_.size() && to != from, "a message is for another replica");
  ++counters_.messages;
  if (watcher_ != nullptr) {
    watcher_->sending(ReplicaId{static_cast<std::uint32_t>(from + 1)},
                      ReplicaId{static_cast<std::uint32_t>(to + 1)}, *message);
  }
  const CallId call = calls_.put({from, to, {}, false, std::move(done)});
  Link& way = link(from, to);
  if (!way.up) {
    end_call(call, env::SendFailure::kNotDelivered, Duration{0});
    return;
  }
  way.waiting.push_back(call);
  watch_deadlines(from, to);
  const bool urgent = is_urgent(*message);
  transmit({from, to, call, false, std::move(message), replicas_[from].start, urgent});
}

void Network::answer(std::size_t from, std::size_t to, CallId call,
                     const protocol::Message& request, protocol::MessagePtr answer) {
  if (answer == nullptr) {
    if (calls_.find(call) != nullptr) {
      end_call(call, env::SendFailure::kNotDelivered,
               options_.delay_min + terrain_.round_trips[from][to] / 2);
    }
    return;
  }
  ++counters_.messages;
  if (watcher_ != nullptr) {
    watcher_->answering(ReplicaId{static_cast<std::uint32_t>(from + 1)},
                        ReplicaId{static_cast<std::uint32_t>(to + 1)}, request, *answer);
  }
  transmit({from, to, call, true, std::move(answer), replicas_[from].start, is_urgent(request)});
}

void Network::transmit(Packet packet) {
  scheduler_.note(static_cast<std::uint64_t>(packet.message->tag()));
  packet.bytes = message_size(*packet.message);
  replicas_[packet.from].bytes_handled += packet.bytes;
  if (draw_chance(random_, weather_.loss)) return lose(packet);
  const int tag = packet.message->tag();
  const bool may_come_twice =
      tag != paxos::kSubmit && (tag != twopc::kTxnPrepare || weather_.duplicates_prepares);
  if (draw_chance(random_, weather_.duplicates) && may_come_twice) {
    ++counters_.messages_duplicated;
    schedule_arrival(packet);
  }
  schedule_arrival(std::move(packet));
}

void Network::lose(const Packet& packet) {
  ++counters_.messages_lost;
  if (Call* const call = calls_.find(packet.call)) {
    call->deadline = scheduler_.now() + draw_between(random_, Duration(), options_.notice_max);
  }
}

// Returns the time until the last byte of the packet has left.
Duration Network::queue(const Packet& packet) {
  Link& way = link(packet.from, packet.to);
  const TimePoint now = scheduler_.now();
  if (way.busy_until < now) way.busy_from = way.busy_until = now;
  const Duration wait = way.busy_until - now;
  const Duration own = terrain_.transfer_time(packet.bytes);
  way.busy_until = way.busy_until + own;
  return (packet.is_urgent ? std::min(wait, terrain_.queue_max) : wait) + own;
}

std::uint64_t Network::bytes_arrived(ReplicaId from, ReplicaId to) {
  Link& way = link(from.value - 1, to.value - 1);
  const Duration delay = terrain_.round_trips[from.value - 1][to.value - 1] / 2;
  const TimePoint now = scheduler_.now();
  if (!way.blocked && way.busy_from + delay < now && now < way.busy_until + delay) ++way.arrived;
  return way.arrived;
}

std::size_t Network::take_bytes_handled(ReplicaId replica) {
  return std::exchange(replicas_[replica.value - 1].bytes_handled, 0);
}

Duration Network::time_to_drain() const {
  TimePoint last = scheduler_.now();
  for (const Replica& replica : replicas_) {
    for (const Link& way : replica.links) {
      last = std::max(
          {last, way.last_arrival[0], way.last_arrival[1], way.clogged_until + way.clog_delay});
    }
  }
  return last - scheduler_.now() + options_.notice_max;
}

void Network::schedule_arrival(Packet packet) {
  Link& way = link(packet.from, packet.to);
  TimePoint& last_arrival = way.last_arrival[packet.is_urgent ? 1 : 0];
  Duration delay = queue(packet) + terrain_.round_trips[packet.from][packet.to] / 2 +
                   options_.delay_min + draw_exponential(random_, weather_.delay_mean);
  if (scheduler_.now() < way.clogged_until) delay = delay + way.clog_delay;
  TimePoint arrival = scheduler_.now() + delay;
  if (arrival < last_arrival) {
    // It would overtake earlier messages. That happens only if reordering is switched on.
    if (draw_chance(random_, weather_.reordering)) {
      ++counters_.messages_reordered;
    } else {
      arrival = last_arrival;
    }
  }
  last_arrival = std::max(arrival, last_arrival);
  if (Call* const call = calls_.find(packet.call)) call->deadline = arrival + options_.call_timeout;
  scheduler_.at(arrival, *this, EventKind::kDeliver, packets_.put(std::move(packet)));
}

void Network::deliver(std::uint64_t packet_id) {
  Packet* const found = packets_.find(packet_id);
  RKV_CHECK(found != nullptr, "a packet arrives once");
  const std::size_t to = found->to;
  if (replicas_[to].running && replicas_[to].host->put_off(*this, EventKind::kDeliver, packet_id)) {
    return;
  }
  Packet packet = packets_.take(packet_id);
  if (link(packet.from, to).blocked || (!packet.is_answer && !takes_calls(packet.from, to))) {
    return lose(packet);
  }
  link(packet.from, to).arrived += packet.bytes;
  if (replicas_[to].running) replicas_[to].bytes_handled += packet.bytes;
  scheduler_.trace("deliver {} -> {}: {}{}", packet.from + 1, to + 1, packet.message->tag(),
                   packet.is_answer ? " (answer)" : "");
  if (packet.is_answer) {
    Call* const call = calls_.find(packet.call);
    if (call == nullptr || call->ending) return;
    const Transport::Done done = calls_.take(packet.call).done;
    done.answered(std::move(packet.message));
    return;
  }
  if (!replicas_[to].running) {
    // The sender gets the failure of the connection as the result.
    if (calls_.find(packet.call) != nullptr) {
      end_call(packet.call, env::SendFailure::kUnknown, options_.delay_min);
    }
    return;
  }
  protocol::MessagePtr request = packet.message;
  replicas_[to].endpoint->peer_request(
      ReplicaId{static_cast<std::uint32_t>(packet.from + 1)}, packet.start,
      std::move(packet.message),
      [this, to, from = packet.from, call = packet.call, request = std::move(request)](
          protocol::MessagePtr it) { answer(to, from, call, *request, std::move(it)); });
}

// ---- Failed calls ----

void Network::end_call(CallId id, env::SendFailure failure, Duration delay) {
  Call& call = *calls_.find(id);
  if (call.ending) return;
  call.ending = true;
  call.failure = failure;
  scheduler_.after(delay, *this, EventKind::kCallEnded, id);
}

void Network::tell_end(CallId id) {
  Call* const found = calls_.find(id);
  if (found == nullptr) return;  // it ended with the process that made it
  if (replicas_[found->from].host->put_off(*this, EventKind::kCallEnded, id)) return;
  const Call call = calls_.take(id);
  call.done.failed(call.failure, call.failure == env::SendFailure::kUnknown
                                     ? "no answer from " + name_of(call.to)
                                     : name_of(call.to) + " is not connected");
}

void Network::end_all_calls(Link& way) {
  for (const CallId call : std::exchange(way.waiting, {})) {
    if (calls_.find(call) != nullptr) end_call(call, env::SendFailure::kUnknown, Duration{0});
  }
}

void Network::watch_deadlines(std::size_t from, std::size_t to) {
  constexpr Duration kLookEvery = milliseconds(250);
  if (std::exchange(link(from, to).timer_set, true)) return;
  scheduler_.after(kLookEvery, *this, EventKind::kLateCalls, pair(from, to));
}

void Network::expire_calls(std::size_t from, std::size_t to) {
  Link& way = link(from, to);
  way.timer_set = false;
  std::erase_if(way.waiting, [this](CallId call) { return calls_.find(call) == nullptr; });
  for (const CallId call : way.waiting) {
    if (calls_.find(call)->deadline <= scheduler_.now())
      end_call(call, env::SendFailure::kUnknown, Duration{0});
  }
  if (!way.waiting.empty()) watch_deadlines(from, to);
}

// ---- Reachable replicas ----

bool Network::takes_calls(std::size_t from, std::size_t to) const {
  return !replicas_[to].is_unreachable && !replicas_[from].links[to].has_wrong_address;
}

bool Network::reachable(std::size_t from, std::size_t to) const {
  return replicas_[to].running && takes_calls(from, to) && !replicas_[from].links[to].blocked &&
         !replicas_[to].links[from].blocked;
}

void Network::started(ReplicaId replica, Start start) {
  const std::size_t index = replica.value - 1;
  replicas_[index].running = true;
  replicas_[index].start = start;
  look_again_everywhere(index);
}

void Network::stopped(ReplicaId replica) {
  const std::size_t index = replica.value - 1;
  replicas_[index].running = false;
  for (Link& way : replicas_[index].links) {
    // Its messages still arrive, but it does not wait for the answers any more.
    for (const CallId call : std::exchange(way.waiting, {})) {
      if (calls_.find(call) != nullptr) calls_.take(call);
    }
    way.up = false;
  }
  look_again_everywhere(index);
}

void Network::set_blocked(const LinkMatrix& blocked) {
  for (std::size_t a = 0; a < replicas_.size(); ++a) {
    for (std::size_t b = 0; b < replicas_.size(); ++b) {
      if (a == b || link(a, b).blocked == blocked[a][b]) continue;
      link(a, b).blocked = blocked[a][b];
      look_again(a, b);
      look_again(b, a);
    }
  }
}

void Network::cut_off(ReplicaId replica) {
  const std::size_t own = replica.value - 1;
  for (std::size_t other = 0; other < replicas_.size(); ++other) {
    if (other != own) link(own, other).blocked = link(other, own).blocked = true;
  }
  look_again_everywhere(own);
}

void Network::set_unreachable(ReplicaId replica, bool is_unreachable) {
  const std::size_t index = replica.value - 1;
  if (std::exchange(replicas_[index].is_unreachable, is_unreachable) != is_unreachable)
    look_again_everywhere(index);
}

void Network::set_wrong_address(ReplicaId from, ReplicaId to, bool is_wrong) {
  Link& way = link(from.value - 1, to.value - 1);
  if (std::exchange(way.has_wrong_address, is_wrong) == is_wrong) return;
  // A replica closes its connections at once when an address changes.
  if (is_wrong) scheduler_.after({}, *this, EventKind::kHint, pair(from.value - 1, to.value - 1));

  look_again(from.value - 1, to.value - 1);
}

void Network::clog(ReplicaId from, ReplicaId to, Duration delay, TimePoint until) {
  Link& way = link(from.value - 1, to.value - 1);
  way.clog_delay = delay;
  way.clogged_until = until;
}

void Network::look_again_everywhere(std::size_t changed) {
  for (std::size_t other = 0; other < replicas_.size(); ++other) {
    if (other == changed) continue;
    look_again(changed, other);
    look_again(other, changed);
  }
}

// A replica notices a change after a while, and a closed connection as soon as the link allows.
void Network::look_again(std::size_t replica, std::size_t peer) {
  const Duration round_trip = terrain_.round_trips[replica][peer];
  Duration delay = options_.delay_min + round_trip / 2;
  if (reachable(replica, peer)) {
    delay = round_trip + draw_between(random_, options_.delay_min, options_.connect_max);
  } else if (replicas_[peer].running || link(peer, replica).blocked) {
    delay = draw_between(random_, options_.delay_min, options_.notice_max);
  }
  scheduler_.after(delay, *this, EventKind::kHint, pair(replica, peer));
}

void Network::check_hint(std::size_t replica, std::size_t peer) {
  Replica& self = replicas_[replica];
  if (!self.running) return;
  if (self.host->put_off(*this, EventKind::kHint, pair(replica, peer))) return;
  Link& way = self.links[peer];
  const bool up = reachable(replica, peer);
  const ReplicaId id{static_cast<std::uint32_t>(peer + 1)};
  const bool is_other = way.up && up && way.start != replicas_[peer].start;
  if (way.up == up && !is_other) return;
  way.start = replicas_[peer].start;
  if (is_other) {
    end_all_calls(way);
    self.endpoint->peer_down(id, name_of(peer) + " was started again");
  }
  way.up = up;
  scheduler_.trace("replica {} sees {} {}", replica + 1, peer + 1, up ? "up" : "down");
  if (up) {
    self.endpoint->peer_up(id);
    return;
  }
  end_all_calls(way);
  self.endpoint->peer_down(id, name_of(peer) + " is not connected");
}

void Network::tell_wrongly(ReplicaId replica, ReplicaId peer) {
  const std::size_t index = replica.value - 1;
  Replica& self = replicas_[index];
  Link& way = self.links[peer.value - 1];
  if (!self.running) return;
  ++counters_.wrong_hints;
  way.up = !way.up;
  way.start = replicas_[peer.value - 1].start;
  scheduler_.trace("replica {} is told wrongly that {} is {}", replica.value, peer.value,
                   way.up ? "up" : "down");
  if (way.up) {
    self.endpoint->peer_up(peer);
  } else {
    end_all_calls(way);
    self.endpoint->peer_down(peer, name_of(peer.value - 1) + " is not connected");
  }
  look_again(index, peer.value - 1);
}

void Network::handle(EventKind kind, std::uint64_t argument) {
  switch (kind) {
    case EventKind::kDeliver:
      return deliver(argument);
    case EventKind::kLateCalls:
      return expire_calls(argument >> 8, argument & 0xFF);
    case EventKind::kCallEnded:
      return tell_end(argument);
    case EventKind::kHint:
      return check_hint(argument >> 8, argument & 0xFF);
    default:
      RKV_CHECK(false, "not an event of the network");
  }
}

}  // namespace rkv::sim
