#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/caller_probe.h"
#include "server/trace/phrase.h"

namespace rkv::trace {

// What a trace shows. It always has elections and events.
struct Selection {
  std::uint64_t client = 0;  // only the writes with this client in their operation id; 0: all calls
  bool has_heartbeats = false;
};

// Chooses the phrases that one trace shows at one replica. It recognises a write by its command,
// and from then on by its slot, transaction or proposal. Pure.
class Filter {
 public:
  // It remembers this many slots, transactions and proposals each, and then forgets the lowest.
  static constexpr std::size_t kFollowedMax = 4096;

  // `chosen` and `promised`: what the replica knows already, under paxos.
  Filter(const Selection& selection, paxos::Slot chosen, const paxos::Ballot& promised)
      : selection_(selection), chosen_before_(chosen), promised_(promised) {}

  // Reads have no operation id, so they are known by their connection.
  void follow_reads_of(const CallerProbe& caller) { reader_ = caller; }
  // Under 2pc, a read of several keys goes the way of a write, but without an operation id.
  void follow_command(std::string command) { read_command_ = std::move(command); }

  bool is_followed_read(const SharedBytes& command) const {
    return command != nullptr && *command == read_command_;
  }

  bool shows_writes_of(std::uint64_t client) const {
    return shows_all() || client == selection_.client;
  }
  bool shows_reads_of(const CallerProbe& caller) const { return shows_all() || reader_ == caller; }
  bool shows_all() const { return selection_.client == 0; }
  bool shows_write(const Phrase& phrase);

  // The phrases to show of a message to or from `peer`, or of a log batch if that is empty.
  // `has_call`: a call that the trace shows waits at this replica.
  Phrases select(const Phrases& phrases, ReplicaId peer, bool has_call);

 private:
  bool shows(const Phrase& phrase, ReplicaId peer, bool has_call);
  bool is_news(paxos::Slot chosen, ReplicaId peer);

  const Selection selection_;
  const paxos::Slot chosen_before_;
  paxos::Ballot promised_;
  std::map<ReplicaId, paxos::Slot> reported_;  // as chosen, to or by each peer
  std::optional<CallerProbe> reader_;
  std::string read_command_;
  std::set<paxos::Slot> slots_;
  std::set<twopc::TxnId> transactions_;
  std::set<protocol::ProposalId> proposals_;
};

}  // namespace rkv::trace
