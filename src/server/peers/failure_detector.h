#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.h"
#include "base/time.h"

namespace rkv::peers {

// A call between replicas ends when nothing has moved it on for this long.
constexpr Duration kCallStallMax = seconds(10);
// The pause between two meetings with a peer.
constexpr Duration kMeetingInterval = milliseconds(500);

// Judges the silence of connected peers. It is a replica's only failure detector. Any byte from a
// peer is a sign of life, and a peer that sends none gets a probe.
//
//   - A peer is down when its silence reaches its timeout. The timeout is twice the longest delay
//     that the peer has shown lately, within the two bounds. So it grows after a false alarm. It
//     halves with each whole minute without such a delay.
//   - A peer is suspected after kSuspicion, if all peers have answered quickly for a minute. A
//     wrong suspicion is a slow answer, so the next one is a minute away at least.
//
// Time in which this replica did not run does not count. The class is pure, and for one thread.
class FailureDetector {
 public:
  static constexpr Duration kCheckInterval = milliseconds(50);
  static constexpr Duration kQuickAnswer = milliseconds(100);
  static constexpr Duration kSuspicion = milliseconds(250);  // outlasts one retransmission of TCP
  static constexpr Duration kTimeoutMin = seconds(1);
  // A call must outlast the replacement of a hung leader. It has 5 s by default.
  static constexpr Duration kTimeoutMax = seconds(3);
  static constexpr Duration kMemory = seconds(60);

  // The owner of the connections. Only check() calls it, and it must not call the detector then.
  class Links {
   public:
    // A number that grows with each byte from this peer, on any connection.
    virtual std::uint64_t bytes_from(ReplicaId peer) = 0;
    // Makes a call that the peer answers at once, unless the last one is still under way.
    virtual void send_probe(ReplicaId peer) = 0;
    virtual void suspect(ReplicaId peer, bool is_suspected) = 0;
    // The peer is down. It is called once for each silence.
    virtual void time_out(ReplicaId peer, Duration timeout) = 0;

   protected:
    ~Links() = default;
  };

  // `links` must outlive the object.
  explicit FailureDetector(Links& links) : links_(links) {}

  void connected(ReplicaId peer);
  // The peer keeps its timeout for the next connection.
  void disconnected(ReplicaId peer) { peers_[peer].connection.reset(); }
  void forget(ReplicaId peer) { peers_.erase(peer); }
  // To be called every kCheckInterval.
  void check(TimePoint now);

  // The time for which this replica has run since the first check.
  Duration running_time(TimePoint now) const;
  // The peer has answered a probe or a meeting that was sent at this running time.
  void answered(ReplicaId peer, Duration sent_at, TimePoint now);

  Duration timeout(ReplicaId peer) const;
  // It falls with one quick answer, and rises only with several slow ones. Nothing if none has been
  // measured on the present connection.
  std::optional<Duration> round_trip(ReplicaId peer) const;

 private:
  // All times below are running times.
  struct Connection {
    Duration heard_at;
    // The first answer may have waited for the peer's start. So it teaches nothing.
    std::optional<Duration> first_answer_at = std::nullopt;
    std::optional<Duration> round_trip = std::nullopt;
    bool is_suspected = false;
    bool is_timed_out = false;
  };
  struct Peer {
    std::optional<Connection> connection;
    std::uint64_t bytes = 0;  // at the last check
    Duration timeout = kTimeoutMin;
    Duration needed = kTimeoutMin;  // the timeout that the delays of this minute have asked for
  };

  void end_silence(ReplicaId id, Peer& peer);
  void judge_silence(ReplicaId id, Peer& peer);
  static void raise_timeout(Peer& peer, Duration delay);
  void shorten_timeouts();

  Links& links_;
  std::map<ReplicaId, Peer> peers_;
  TimePoint checked_at_ = kNever;
  Duration running_;     // as of the last check
  Duration quick_from_;  // from then on, all answers of the last minute were quick
  Duration minute_ends_ = kMemory;
};

}  // namespace rkv::peers
