#pragma once

#include "base/ids.h"
#include "base/time.h"
#include "replication/paxos/paxos_context.h"

namespace rkv::paxos {

// The other replica whose ballot this one supports: its leader, or a candidate that it has
// promised. An incumbent that is up may take as long as it needs. When it sends nothing, it gets an
// inquiry: a Submit without values, whose answer names the ballot that it holds.
class Incumbent {
 public:
  explicit Incumbent(Context& context) : context_(context) {}

  // A Prepare or an Accept of this ballot was taken.
  void heard(const Ballot& ballot);
  void forget() { ballot_ = Ballot{}; }

  // No ballot if there is no incumbent.
  const Ballot& ballot() const { return ballot_; }
  ReplicaId replica() const { return ballot_.replica; }
  TimePoint heard_at() const { return heard_at_; }
  // Whether it is up and not suspected. Then this replica neither campaigns nor helps a rival.
  bool is_trusted() const { return context_.health_of(replica()) == Health::kUp; }

  void tick();
  TimePoint next_tick() const;

  static bool is_inquiry(const Outgoing& outgoing) {
    return outgoing.tag == kSubmit && outgoing.proposals.empty();
  }
  // An inquiry has ended. Returns false if it is outdated by a later message.
  [[nodiscard]] bool end_inquiry(const Outgoing& inquiry);

 private:
  void put_off_inquiry();

  Context& context_;
  Ballot ballot_;
  TimePoint heard_at_ = kLongAgo;
  TimePoint inquire_at_ = kNever;
  Ballot inquired_;  // an inquiry about this ballot is under way
};

}  // namespace rkv::paxos
