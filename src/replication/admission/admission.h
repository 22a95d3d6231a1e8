#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "replication/admission/disk_record.h"
#include "replication/admission/meeting.h"

namespace rkv::admission {

// Why a founded cluster refuses this replica with an empty disk, and the remedy.
std::string new_disk_refusal(ReplicaId id);

// Decides whether this replica may take part, and which disks and starts of the others it accepts.
// A replica's number alone does not identify it: a replica with an empty disk could vote without
// remembering its earlier votes, and a copied directory could run beside the original.
//
//   - A new cluster is founded once. Each replica learns the disks of all replicas and writes them
//     down. The cluster serves when all have written down the same disks. A replica that knows this
//     tells the others.
//   - After that, another disk under one of these numbers is refused.
//   - Each replica remembers the last start of each other replica and its progress. A new start
//     asks the others what they remember of it. If its directory has no such past, it is an old
//     copy and never serves again.
//   - Only one start of a replica is connected at a time.
//   - Under paxos, members may come and go later: see set_members().
//
// All this prevents two majorities that do not know of each other. The class is pure: its decisions
// depend only on its inputs and on the saved record. It cannot detect a copy that is newer than
// everything that its reachable peers were told.
class Admission {
 public:
  // A start waits until all peers have said what they remember of it. A peer may be down for good,
  // so the wait ends after the first time, or after the lease if that is longer. A peer that is
  // connected gets the second time. Later answers count too.
  static constexpr Duration kPatience = seconds(1);
  static constexpr Duration kConnectedPatience = seconds(5);

  struct Options {
    ReplicaId self;
    std::vector<ReplicaId> replicas;  // of the replicas file, including this one, in order
    Duration lease;                   // of this start
  };
  // `record` must be durable, and its last start must be the present one.
  Admission(const Options& options, Record record, TimePoint now);

  // The message for `peer`. `present`: its present start if known, else 0. `batch`: the progress of
  // this replica.
  Meeting meeting_for(ReplicaId peer, StartId present, std::uint64_t batch) const;
  // Takes a message that a peer sent unasked.
  void met(ReplicaId peer, const Meeting& meeting, TimePoint now);
  // The same for a peer's answer to a message from meeting_for().
  void answered(ReplicaId peer, const Meeting& meeting, TimePoint now);
  // For a peer without a connection, or one that refuses to meet, with the reason.
  void lost(ReplicaId peer, const std::string& reason, TimePoint now);
  // A peer says that this replica was removed from the cluster. It then serves no clients, but
  // still answers peers that have not heard of that: they may need it to learn of their new
  // members. No later list takes that back; the caller remembers it for the next start.
  void removed(const std::string& reason, TimePoint now);
  // This replica takes no part, for this reason, until a call with an empty one.
  void hold(const std::string& reason, TimePoint now);
  // Whether the start still waits for answers. Once over, the wait never begins again.
  bool is_asking() const { return is_asking_; }
  // To be called often meanwhile. The start has tried to reach its peers for `time`. It has a
  // connection to those in `connected`, and may get their answers there.
  void has_asked_for(Duration time, const std::set<ReplicaId>& connected, TimePoint now);
  void tick(TimePoint now);
  TimePoint next_tick() const;

  // The members have changed. `newest` is the newest list that is known. `accepted` are the disks
  // that this replica works with: those of that list, and of the one in force here. `on_disk` are
  // those of the newest list that is a part of the state on disk; none: the members in the record
  // stay.
  using Disks = std::map<ReplicaId, DiskId>;
  void set_members(const MembersAt& newest, const Disks& accepted,
                   const std::optional<Disks>& on_disk, TimePoint now);
  // The newest member list that this replica or a peer knows. Its members are not in force here
  // before set_members().
  const MembersAt& newest_members() const { return newest_members_; }

  // What a replica has told last; null: nothing since this start.
  const Meeting* meeting_of(ReplicaId peer) const;

  // The record to save now, if it has changed. Call saved() when it is durable.
  std::optional<Record> take_record(TimePoint now);
  void saved(TimePoint now);

  // The disks that this replica has written down: Record::disks.
  const std::map<ReplicaId, DiskId>& disks() const { return durable_.disks; }
  // Why this replica does not take part: a line for a person; empty if it does.
  const std::string& problem() const {
    if (!why_told_removed_.empty()) return why_told_removed_;
    return problem_.empty() ? why_removed_ : problem_;
  }
  bool is_founded() const { return durable_.is_founded; }
  bool is_removed() const { return !why_removed_.empty() || !why_told_removed_.empty(); }
  // Whether the cluster will never take this directory again: it is removed, an old copy, or a new
  // disk under an old number.
  bool is_shut_out() const {
    return is_removed() || !record_.refused.empty() || problem_ == new_disk_refusal(options_.self);
  }
  // Whether the last meeting with this peer has taken place.
  bool meets(ReplicaId peer) const { return peers_.contains(peer) && !peers_.at(peer).is_lost; }
  // Whether the problem is a normal part of a start: it ends when the other replicas have answered.
  bool only_waits() const { return !problem_.empty() && problem() == why_waiting(); }
  // Why this replica does not work with a peer; empty if it does.
  std::string why_down(ReplicaId peer) const;
  // True if messages from this start of a peer are accepted.
  bool takes(ReplicaId peer, StartId start) const;
  // Grows when there is something new to tell the others.
  std::uint64_t news() const { return news_; }

 private:
  struct Peer {
    bool is_met = false;
    bool is_lost = true;
    bool has_answered = false;    // it has said what it remembers of this replica
    bool has_our_record = false;  // its present start was told what this replica remembers of it
    bool has_confirmed = false;   // it has written down the same disks
    TimePoint heard_at;
    Meeting meeting;
    std::string refusal;
    std::string why_lost;
    bool is_accepted = false;  // the result of accepts(), cached because each message needs it
  };

  // The meetings for all peers, and why each peer is down. A change of it is news. Batches are left
  // out, because they change with each write.
  struct Summary {
    struct OfPeer {
      StartId known = 0;
      bool is_accepted = false;
      std::string refusal;
      std::string why_down;
      bool operator==(const OfPeer&) const = default;
    };
    Meeting for_all;
    std::vector<OfPeer> peers;
    bool operator==(const Summary&) const = default;
  };

  Meeting meeting_for_all(std::uint64_t batch) const;
  Progress remembered(ReplicaId peer) const;
  void settle(TimePoint now);
  std::string judge(ReplicaId id, const Peer& peer) const;
  void found();
  void remember();
  bool is_ready() const;
  std::string find_problem() const;
  std::string why_waiting() const;
  std::string why_not_founded() const;
  bool accepts(ReplicaId id, const Peer& peer) const;
  bool knows_others(const Meeting& meeting) const;
  bool is_complete() const { return record_.disks.size() == options_.replicas.size(); }
  std::string name(ReplicaId id) const { return "replica " + std::to_string(id.value); }

  const Options options_;
  const TimePoint began_;
  const Duration patience_;
  Record record_;   // the newest state
  Record durable_;  // the state on disk
  std::optional<Record> saving_;
  bool is_urgent_ = false;  // record_ has changes besides newer batches of peers
  TimePoint saved_at_;
  std::map<ReplicaId, Peer> peers_;
  std::string why_held_;
  std::string why_removed_;       // empty: this replica is a member
  std::string why_told_removed_;  // by a peer
  MembersAt members_;             // slot 0: they never changed
  Disks accepted_;                // only if they changed
  MembersAt newest_members_;      // that any replica has told
  bool is_ready_ = false;
  bool is_asking_ = true;
  std::string problem_;  // why it works with no peers either; empty: it does
  Summary summary_;      // as of the last settle()
  std::uint64_t news_ = 0;
};

}  // namespace rkv::admission
