#include "replication/paxos/incumbent.h"

#include <memory>

namespace rkv::paxos {

void Incumbent::heard(const Ballot& ballot) {
  ballot_ = ballot;
  heard_at_ = context_.now;
  put_off_inquiry();
}

// On a fast link the answer comes before the lease ends, so the inquiry delays no election.
void Incumbent::put_off_inquiry() {
  inquire_at_ = context_.now + context_.options.election_min / 2;
}

TimePoint Incumbent::next_tick() const {
  return is_trusted() && inquired_ != ballot_ ? inquire_at_ : kNever;
}

void Incumbent::tick() {
  if (context_.now < next_tick()) return;
  inquired_ = ballot_;
  context_.send(std::make_shared<Submit>(SubmitFields{}, protocol::Urgency::kUrgent),
                {kSubmit, replica(), ballot_, context_.now});
}

bool Incumbent::end_inquiry(const Outgoing& inquiry) {
  if (inquiry.ballot == inquired_) inquired_ = Ballot{};
  if (inquiry.ballot != ballot_ || inquiry.sent_at < heard_at_) return false;
  put_off_inquiry();
  return true;
}

}  // namespace rkv::paxos
