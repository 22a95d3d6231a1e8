#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/env/transport.h"
#include "base/ids.h"
#include "base/random.h"
#include "base/time.h"
#include "replication/protocol/message.h"
#include "server/peers/failure_detector.h"
#include "sim/counters.h"
#include "sim/host.h"
#include "sim/partition.h"
#include "sim/scheduler.h"
#include "sim/slab.h"
#include "sim/terrain.h"

namespace rkv::sim {

// Sees every message when it is given to the network.
class MessageWatcher {
 public:
  virtual void sending(ReplicaId from, ReplicaId to, const protocol::Message& message) = 0;
  virtual void answering(ReplicaId from, ReplicaId to, const protocol::Message& request,
                         const protocol::Message& answer) = 0;

 protected:
  ~MessageWatcher() = default;
};

// The network between the replicas. As in peers::Peers, urgent messages and their answers have a
// connection of their own. Both connections share the delay and the rate of their link. A lost
// message is not sent again, and its sender learns of the loss late. When a link is found to be
// broken, all calls on it end. A message and its answer still arrive if their sender has ended.
class Network final : public EventHandler {
 public:
  using Transport = env::Transport<protocol::Message>;

  struct Options {
    Duration delay_min = microseconds(100);        // one way
    Duration call_timeout = peers::kCallStallMax;  // from the arrival until the answer leaves
    Duration notice_max = milliseconds(1500);      // until a loss or a cut link is noticed
    Duration connect_max = milliseconds(500);      // until a healed connection is noticed
  };
  // Faults of every link; the probabilities are for each message and each answer.
  struct Weather {
    double loss = 0;
    double duplicates = 0;  // stricter than env::Transport; not for Submit, which relies on it
    double reordering = 0;
    Duration delay_mean = microseconds(100);  // in addition to delay_min
    // Where a coordinator of 2pc can be lost, a vote of no relies on single Prepares too.
    bool duplicates_prepares = true;
  };

  // The arguments passed by reference must outlive the object. `watcher` may be null.
  Network(Scheduler& scheduler, std::uint64_t seed, Counters& counters, MessageWatcher* watcher,
          const Options& options);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // Adds a replica; ids start from 1. Returns its transport, which lives as long as the network.
  Transport& add(Host& host, Endpoint& endpoint);
  // The process of the replica has started, or has ended, which closes its connections. A pause
  // keeps them open.
  void started(ReplicaId replica, Start start);
  void stopped(ReplicaId replica);

  // A number that grows while bytes of one replica arrive at the other.
  std::uint64_t bytes_arrived(ReplicaId from, ReplicaId to);
  // The bytes that a replica has sent and received since the last call.
  std::size_t take_bytes_handled(ReplicaId replica);
  // The time until all that is on its way has arrived, or is known to be lost.
  Duration time_to_drain() const;

  const Terrain& terrain() const { return terrain_; }
  void set_terrain(const Terrain& terrain) { terrain_ = terrain; }
  void set_call_timeout(Duration timeout) { options_.call_timeout = timeout; }
  void set_weather(const Weather& weather) { weather_ = weather; }
  // Cuts and heals links until they match `blocked`.
  void set_blocked(const LinkMatrix& blocked);
  // Cuts all links of this replica, until the next set_blocked().
  void cut_off(ReplicaId replica);
  // While either holds, a replica cannot call another one, but it answers that one's calls: no
  // replica can call this one, as behind a firewall; or `from` has a wrong address of `to`.
  void set_unreachable(ReplicaId replica, bool is_unreachable);
  void set_wrong_address(ReplicaId from, ReplicaId to, bool is_wrong);
  // Delays everything from one replica to the other by `delay`, until a moment of true time.
  void clog(ReplicaId from, ReplicaId to, Duration delay, TimePoint until);
  // Reports a wrong change of a peer to a replica, and the truth later.
  void tell_wrongly(ReplicaId replica, ReplicaId peer);

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  class Port;
  struct Call {
    std::size_t from = 0;
    std::size_t to = 0;
    env::SendFailure failure = env::SendFailure::kUnknown;  // if a failure has ended it
    bool ending = false;
    Transport::Done done;
    TimePoint deadline = kNever;
  };
  using CallId = Slab<Call>::Id;
  struct Packet {
    std::size_t from = 0;
    std::size_t to = 0;
    CallId call = 0;
    bool is_answer = false;
    protocol::MessagePtr message;
    Start start = 0;  // of the sender
    bool is_urgent = false;
    std::size_t bytes = 0;
  };
  // The link from one replica to another.
  struct Link {
    bool blocked = false;
    bool has_wrong_address = false;
    bool up = false;                        // as reported to the replica at this end
    Start start = 0;                        // of the replica at the other end, if it is up
    std::array<TimePoint, 2> last_arrival;  // by Packet::is_urgent
    // In this span the link sends without a pause.
    TimePoint busy_from;
    TimePoint busy_until;
    std::uint64_t arrived = 0;  // see bytes_arrived()
    TimePoint clogged_until;
    Duration clog_delay;
    std::vector<CallId> waiting;  // calls, in the order of sending, including ended ones
    bool timer_set = false;
  };
  struct Replica {
    Host* host = nullptr;
    Endpoint* endpoint = nullptr;
    bool running = false;
    bool is_unreachable = false;
    Start start = 0;
    std::size_t bytes_handled = 0;
    std::unique_ptr<Port> port;
    std::vector<Link> links;  // to each other replica
  };

  void send(std::size_t from, std::size_t to, protocol::MessagePtr message, Transport::Done done);
  void answer(std::size_t from, std::size_t to, CallId call, const protocol::Message& request,
              protocol::MessagePtr answer);
  void transmit(Packet packet);
  void lose(const Packet& packet);
  Duration queue(const Packet& packet);
  void schedule_arrival(Packet packet);
  void deliver(std::uint64_t packet);
  void end_call(CallId call, env::SendFailure failure, Duration delay);
  void tell_end(CallId call);
  void end_all_calls(Link& link);
  void expire_calls(std::size_t from, std::size_t to);
  void watch_deadlines(std::size_t from, std::size_t to);
  void check_hint(std::size_t replica, std::size_t peer);
  void look_again(std::size_t replica, std::size_t peer);
  void look_again_everywhere(std::size_t changed);
  bool takes_calls(std::size_t from, std::size_t to) const;
  bool reachable(std::size_t from, std::size_t to) const;
  Link& link(std::size_t from, std::size_t to) { return replicas_[from].links[to]; }
  static std::uint64_t pair(std::size_t a, std::size_t b) { return a << 8 | b; }

  Scheduler& scheduler_;
  Random random_;
  Counters& counters_;
  MessageWatcher* const watcher_;
  Options options_;
  Terrain terrain_;
  Weather weather_;
  std::vector<Replica> replicas_;
  Slab<Call> calls_;
  Slab<Packet> packets_;
};

}  // namespace rkv::sim
