#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "replication/forward/forward_messages.h"
#include "replication/protocol/protocol.h"

namespace rkv::forward {

// Replication by forwarding: the replica that a client asks applies the write, then sends it to all
// others at once. PROTOCOL.txt in this folder lists the guarantees.
class Forward final : public protocol::Protocol {
 public:
  struct Options {
    ReplicaId self;
    std::vector<ReplicaId> peers;          // every other replica of the cluster
    Duration answer_timeout = seconds(2);  // a peer that has not answered by then counts as missing
    // Whether a command only removes keys. A nearly full disk takes no others. Null: none does.
    std::function<bool(std::string_view command)> frees_space = {};
  };
  explicit Forward(const Options& options);

  void recover(protocol::Recovery recovery, TimePoint now, protocol::Effects& effects) override;
  protocol::Guarantees guarantees() const override { return {}; }
  void step(protocol::Event event, TimePoint now, protocol::Effects& effects) override;
  void tick(TimePoint now, protocol::Effects& effects) override;
  TimePoint next_tick() const override;
  void flush(TimePoint now, protocol::Effects& effects) override;
  protocol::Role role() const override;
  bool is_quiet(ReplicaId lost) const override;
  void skip_to(Position applied) override { applied_ = applied; }

 private:
  struct Peer {
    bool is_member = false;  // if not, it gets no writes
    bool up = false;
    std::string reason;    // why it is not up; names the peer
    bool has_room = true;  // for puts
  };
  // Writes that travel in one message: applied here, and on their way to the peers.
  struct Batch {
    std::vector<protocol::ProposalId> proposals;
    Position last = 0;  // position of the last of them at this replica
    std::set<ReplicaId> waiting;
    std::map<ReplicaId, std::string> missing;  // peers that may lack the writes, and why
    TimePoint deadline;
  };
  using BatchId = std::uint64_t;
  struct Outgoing {
    BatchId batch = 0;
    ReplicaId to;
  };

  void on(protocol::Propose&& propose, protocol::Effects& effects);
  void on(const protocol::Read& read, protocol::Effects& effects);
  void on(const protocol::Request& request, protocol::Effects& effects);
  void on(const protocol::Answer& answer, protocol::Effects& effects);
  void on(const protocol::SendFailed& failed, protocol::Effects& effects);
  void on(const protocol::Checked& /*checked*/, protocol::Effects& /*effects*/) {}  // never asked
  void on(const protocol::PeerUp& up, protocol::Effects& effects);
  void on(const protocol::PeerDown& down, protocol::Effects& effects);
  void on(const protocol::Pause& pause, protocol::Effects& /*effects*/) {
    is_paused_ = pause.is_paused;
  }
  void on(const protocol::SetMembers& members, protocol::Effects& /*effects*/) {
    set_members(members.replicas);
  }
  void on(const protocol::PeerSuspected& /*suspected*/, protocol::Effects& /*effects*/) {}
  void on(const protocol::PeerRoom& room, protocol::Effects& /*effects*/) {
    peers_[room.peer].has_room = room.has_room;
  }
  void on(const protocol::LogRoom& room, protocol::Effects& /*effects*/) { room_ = room; }
  // These have no effect: this protocol has no log, only the store.
  void on(const protocol::Persisted& /*persisted*/, protocol::Effects& /*effects*/) {}
  void on(const protocol::StateSaved& /*saved*/, protocol::Effects& /*effects*/) {}
  void on(const protocol::LogRead& /*read*/, protocol::Effects& /*effects*/) {}

  void set_members(const std::vector<ReplicaId>& replicas);
  std::string why_refused(std::string_view command) const;
  std::string why_no_room() const;
  void send_gathered(protocol::Effects& effects);
  void peer_done(protocol::CallId call, const std::string* failure, protocol::Effects& effects);
  void finish(const Batch& batch, protocol::Effects& effects) const;

  const Options options_;
  TimePoint now_;
  Position applied_ = 0;  // the position of the last Apply that was decided
  std::map<ReplicaId, Peer> peers_;
  bool is_paused_ = false;  // protocol::Pause
  protocol::LogRoom room_;  // on the disk of the store

  // This turn's proposals, not yet sent.
  std::vector<protocol::ProposalId> gathered_;
  std::vector<SharedBytes> gathered_commands_;
  std::size_t gathered_bytes_ = 0;

  BatchId next_batch_ = 1;
  protocol::CallId next_call_ = 1;
  std::map<BatchId, Batch> batches_;  // in the order of sending and of their deadlines
  std::map<protocol::CallId, Outgoing> outgoing_;
};

}  // namespace rkv::forward
