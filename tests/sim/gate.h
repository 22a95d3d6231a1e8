#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/env/peer_state.h"
#include "base/ids.h"
#include "base/random.h"
#include "base/time.h"
#include "replication/admission/admission.h"
#include "replication/protocol/message.h"
#include "server/peers/failure_detector.h"
#include "sim/network.h"
#include "sim/tasks.h"

namespace rkv::sim {

struct MeetingFields {
  admission::Meeting meeting;
  bool is_removed = false;  // an answer: the sender of the meeting was removed from the cluster
};
constexpr int kMeetingTag = 1000;  // higher than the tags of all protocols
using MeetingMessage = protocol::MessageOf<kMeetingTag, MeetingFields>;
struct ProbeFields {};
constexpr int kProbeTag = kMeetingTag + 10;
using ProbeMessage = protocol::MessageOf<kProbeTag, ProbeFields>;  // and its answer

// Runs the admission and the failure detector of one start of a replica. It meets the other
// replicas, saves its record, and reports which of them this replica works with, as peers::Meetings
// and peers::Peers do.
class Gate final : private peers::FailureDetector::Links {
 public:
  struct Environment {
    Tasks& tasks;
    std::function<std::uint64_t(ReplicaId peer)> bytes_from;  // see Network::bytes_arrived()
    Counters& counters;
    Network::Transport& transport;
    Random& random;
    std::function<TimePoint()> now;  // on the replica's clock
    std::function<bool()> has_room;
    std::function<std::uint64_t()> batches;                     // number of durable batches here
    std::function<void(const admission::Record& record)> save;  // the record is durable when this
                                                                // returns
    // From now on the replica works with a peer, or stops to work with it for this reason.
    std::function<void(ReplicaId peer, const std::string& why_down)> told;
    std::function<void(ReplicaId peer, bool is_suspected)> told_suspicion;
    std::function<void(ReplicaId peer, bool has_room)> told_room;
    std::function<bool(ReplicaId peer)> was_removed;
    std::function<void(const std::string& reason)> save_removal;
  };
  Gate(const admission::Admission::Options& options, const admission::Record& record,
       Environment environment);
  Gate(const Gate&) = delete;
  Gate& operator=(const Gate&) = delete;

  // Why this replica takes part in nothing; empty if it takes part.
  const std::string& problem() const { return admission_.problem(); }
  // Whether a peer has returned what it remembers of this replica.
  bool is_remembered() const { return is_remembered_; }
  bool takes(ReplicaId peer, Start start) const { return admission_.takes(peer, start); }

  const admission::Admission& admission() const { return admission_; }
  std::vector<env::PeerState> states() const;
  Duration longest_timeout() const;

  // See Admission.
  void set_members(const MembersAt& newest, const admission::Admission::Disks& accepted,
                   const std::optional<admission::Admission::Disks>& on_disk);
  void removed(const std::string& reason);

  void connected(ReplicaId peer);
  void disconnected(ReplicaId peer, const std::string& reason);
  // Takes a peer's meeting. Returns the answer; null if the peer is not in the replicas file.
  protocol::MessagePtr answer(ReplicaId peer, const admission::Meeting& meeting);

 private:
  struct Peer {
    bool is_up = false;
    bool has_room = false;
    bool is_probing = false;
    bool is_timed_out = false;   // and no meeting was answered since
    bool is_meeting = false;     // a meeting is not answered yet
    bool has_news = false;       // and another one is to follow at once
    std::uint64_t meetings = 0;  // the number of the last one
  };
  void check();
  std::uint64_t bytes_from(ReplicaId peer) override;
  void send_probe(ReplicaId peer) override;
  void suspect(ReplicaId peer, bool is_suspected) override;
  void time_out(ReplicaId peer, Duration timeout) override;
  // Makes an urgent call, whose round trip the detector sees. `ended` gets null after a failure.
  void call(ReplicaId peer, protocol::MessagePtr message,
            const std::function<void(const protocol::MessagePtr& answer)>& ended);

  admission::Meeting meeting_for(ReplicaId peer, Start present) const;
  void meet(ReplicaId peer);
  void answered(ReplicaId peer, const MeetingFields& answer);
  void ended(ReplicaId peer, std::uint64_t number);
  void settle();
  void save();
  void set_timer();
  void after(Duration delay, std::function<void()> task);

  const Environment environment_;
  admission::Admission admission_;
  peers::FailureDetector detector_{*this};
  std::map<ReplicaId, Peer> peers_;
  std::set<ReplicaId> connected_;  // also replicas that are no peers
  std::uint64_t meetings_ = 0;
  const ReplicaId self_;
  std::uint64_t news_sent_ = 0;
  bool is_remembered_ = false;
  TimePoint tick_at_ = kNever;
  // Tasks hold a weak pointer to it, so that none runs after the process has ended.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::sim
