#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/env/transport.h"
#include "base/ids.h"
#include "base/latency_counts.h"
#include "base/log.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "model/cluster/release.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "replication/protocol/message.h"
#include "rpc/channel.h"
#include "server/peers/address_probe.h"
#include "server/peers/failure_detector.h"
#include "server/peers/meetings.h"
#include "server/peers/peer_channel.h"
#include "server/wire/peer_messages.h"

namespace rkv::peers {

// The most bytes of a message between replicas, and of its answer. The longest one is a promise
// with every vote that an acceptor may hold.
constexpr std::size_t kPeerRecordSizeMax = std::size_t{16} << 20;

// The connections to the other replicas: two to each, over which KV_PEER_PROG is called. One
// carries meetings and urgent messages, the other one all other messages. So large values on a slow
// network delay no heartbeat. A call lasts while its bytes move, and kCallStallMax beyond that.
//
// Watches the peers. A peer is up when the two replicas have met and accept each other
// (admission.h), and it has named a release that is new enough. It is down when the first
// connection is lost, when the failure detector says so, when a meeting fails, or when the two do
// not belong together. If the wrong party answers, the next meeting has new connections, for which
// the name is looked up again. For the loop's thread.
class Peers final : public env::Transport<protocol::Message>, private FailureDetector::Links {
 public:
  struct Options {
    rpc::SourceChoice source;         // of the connections to peers
    rpc::ChannelTls tls;              // of the same
    rpc::ChannelTls client_port_tls;  // of those to their client ports
  };
  // Gets each change. `reason` is a line that names the replica.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void peer_up(ReplicaId peer) = 0;
    virtual void peer_down(ReplicaId peer, const std::string& reason) = 0;
    virtual void peer_suspected(ReplicaId peer, bool is_suspected) = 0;
    virtual void peer_room(ReplicaId peer, bool has_room) = 0;
  };

  // Everything passed by reference must outlive the object.
  Peers(const Cluster& cluster, Meetings& meetings, net::EventLoop& loop, net::Resolver& resolver,
        Logger& logger, const Options& options);
  // Messages in flight fail before this returns.
  ~Peers() override;
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  // Starts to connect. `listener` must outlive the object, or stop_listening() must be called.
  void start(Listener* listener);
  void stop_listening() { listener_ = nullptr; }

  // The replicas of the cluster have changed. keep_members() ends the connections to those that are
  // no members any more, or have another address. connect_new() connects to new ones; the meetings
  // must know them by then.
  void keep_members();
  void connect_new();

  void send(ReplicaId to, std::shared_ptr<const protocol::Message> message, Done done) override;
  // See rpc::Channel::flush().
  void flush();
  env::MessageId last_id() const override { return last_id_; }

  // Calls a procedure of a peer, on the connection for large messages. It fails at once if the peer
  // is down. A reason names the peer. `done(env::Called<Answer>)` runs in a later turn, and not
  // after this object is destroyed.
  template <typename Wanted, typename Answer, typename Finished>
  void call(const wire::PeerProcedure<Wanted, Answer>& procedure, ReplicaId to,
            const Wanted& wanted, Finished done) {
    const std::weak_ptr<bool> alive = alive_;
    if (!is_up(to)) {
      loop_.post([alive, done = std::move(done), status = why_down(to)] {
        if (!alive.expired()) done(env::Called<Answer>{status});
      });
      return;
    }
    peers_.at(to).large_channel->ask(
        procedure, wanted, loop_.now() + kCallStallMax,
        [alive, to, done = std::move(done)](env::Called<Answer> called) {
          const Status status = called.status;
          if (!status.ok()) called.status = {status.code(), name_of(to) + ": " + status.reason()};
          if (!alive.expired()) done(std::move(called));
        });
  }
  // A further connection to a peer, for calls that take long. Null if it is no member.
  std::unique_ptr<PeerChannel> open_channel(ReplicaId to) const;

  // A connection to the client port of a replica.
  std::unique_ptr<rpc::Channel> open_client_port(const ReplicaAddress& to, Logger& logger) const;
  // See AddressProbe. With too many at once, the answer is no.
  void probe(const ReplicaAddress& address, std::function<void(bool answers)> done);

  // A peer has called this replica, so it is running: connects to it at once if there is no
  // connection.
  void heard_from(ReplicaId peer);
  // The counter for the bytes on connections that this peer has opened; null if it is no member.
  std::shared_ptr<std::uint64_t> byte_counter(ReplicaId peer) const;

  std::vector<env::PeerState> states() const;
  bool is_up(ReplicaId peer) const;
  // Whether the peer has called since this replica has started.
  bool has_called(ReplicaId peer) const {
    return peers_.contains(peer) && peers_.at(peer).has_called;
  }
  // Of the connections that this replica has opened.
  const rpc::Traffic& traffic() const { return *traffic_; }
  const FailureDetector& detector() const { return detector_; }
  const LatencyCounts& round_trips() const { return round_trips_; }
  // The release of a peer that is up.
  std::optional<Release> release_of(ReplicaId peer) const;
  // Of this replica and its peers; 0 while a peer is down.
  Release lowest_release() const;
  // From its next meeting on, a peer whose release is below this level counts as down.
  void require_release(Level level) { release_min_ = std::max(release_min_, level); }
  // Why this start of a peer is too old, as a line that names it; empty if that is not known.
  std::string why_too_old(ReplicaId peer, admission::StartId start) const;
  // From now on this replica takes part, but serves no clients.
  void refuse_clients(std::string reason) { why_refused_ = std::move(reason); }
  // Why this replica does not serve, as a line for an operator; empty: it serves.
  const std::string& problem() const {
    return why_refused_.empty() ? meetings_.admission().problem() : why_refused_;
  }

 private:
  struct Peer {
    env::PeerState state;
    ReplicaAddress address;
    std::unique_ptr<PeerChannel> channel;        // for meetings and urgent messages
    std::unique_ptr<PeerChannel> large_channel;  // for all others
    std::shared_ptr<std::uint64_t> called_bytes = std::make_shared<std::uint64_t>();
    net::EventLoop::TimerId meeting_timer = 0;
    bool is_probing = false;      // a probe has no answer yet
    bool is_meeting = false;      // a meeting has no answer yet
    bool is_noted_down = false;   // the last event about it says so
    bool is_wrong_party = false;  // another replica or cluster has answered on `channel`
    bool is_large_wrong = false;  // the same may hold for `large_channel`
    bool is_hanging_up = false;
    bool has_called = false;
    bool has_news = false;              // another meeting must follow at once
    bool is_asked_for_release = false;  // FEATURES has no answer yet
    admission::StartId start = 0;       // that has answered the last meeting
    std::optional<Release> release;     // of that start
    std::optional<bool> has_room;       // for writes, as it has reported since it was last down
    TimePoint log_at = kNever;          // when to log why it is down, if it still is
  };

  void check();
  std::uint64_t bytes_from(ReplicaId id) override;
  void send_probe(ReplicaId id) override;
  void suspect(ReplicaId id, bool is_suspected) override;
  void time_out(ReplicaId id, Duration timeout) override;

  Status why_down(ReplicaId peer) const;
  void note(const Peer& peer, Logger::Tone tone, std::string_view what);
  void add(const ReplicaAddress& address);
  void connect(Peer& peer);
  void end_connections(Peer& peer);
  void connection_changed(Peer& peer, bool connected, const std::string& reason);
  void meet_all();
  void meet(Peer& peer);
  void meet_again(Peer& peer);
  void met(Peer& peer, const rpc::CallOutcome& outcome, const wire::MeetResult& result);
  void meeting_ended(Peer& peer, const Status& status);
  void answered(ReplicaId from, std::uint32_t phase, const rpc::CallOutcome& outcome,
                wire::RputResult& result, const Done& done);
  void judge(Peer& peer);
  void ask_for_release(Peer& peer);
  void set_up(Peer& peer);
  void set_down(Peer& peer, const std::string& reason, bool is_passing = false);

  const Cluster& cluster_;
  Meetings& meetings_;
  net::EventLoop& loop_;
  net::Resolver& resolver_;
  Logger& logger_;
  const std::shared_ptr<rpc::Traffic> traffic_ = std::make_shared<rpc::Traffic>();
  LatencyCounts round_trips_;  // of meetings
  const Options options_;
  Listener* listener_ = nullptr;
  FailureDetector detector_{*this};
  net::EventLoop::TimerId check_timer_ = 0;
  std::map<ReplicaId, Peer> peers_;
  env::MessageId last_id_ = 0;
  std::vector<std::unique_ptr<AddressProbe>> probes_;
  std::string why_refused_;
  Release release_min_ = kRelease050;
  // Callbacks of call() hold this weakly.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::peers
