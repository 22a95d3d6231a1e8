#include "replication/paxos/paxos_messages.h"

#include <algorithm>

#include "replication/paxos/paxos_options.h"

namespace rkv::paxos {

static_assert(kVotesMax == 2 * kWindowSlotsMax, "a promise has room for all votes of an acceptor");

namespace {

Status check_slots(Slot first, Slot chosen, Slot truncated = 0) {
  if (std::max({first, chosen, truncated}) <= kSlotMax) return {};
  return Status::invalid("a slot beyond every bound");
}

Status check_first(Slot first) {
  return first == 0 ? Status::invalid("there is no slot 0") : Status();
}

// The ballot of a request is its sender's own.
Status check_own(const Ballot& ballot, ReplicaId sender) {
  if (ballot.round != 0 && ballot.replica == sender) return {};
  return Status::invalid("a ballot that is not of the sender");
}

Status check_accept(const Accept& accept, ReplicaId sender) {
  Status status = check_own(accept.ballot, sender);
  if (status.ok()) status = check_slots(accept.first, accept.chosen);
  return status.ok() ? check_first(accept.first) : status;
}

Status check_submit(const Submit& submit) {
  const bool has_no_op =
      std::ranges::any_of(submit.values, [](const Value& value) { return value.is_no_op(); });
  return has_no_op ? Status::invalid("a write without a command") : Status();
}

Status check_promise(const Promise& promise) {
  const Status status = check_slots(0, promise.chosen, promise.truncated);
  if (!status.ok()) return status;
  for (const AcceptedValue& vote : promise.accepted) {
    if (vote.slot <= promise.chosen || vote.slot > promise.chosen + kVotesMax) {
      return Status::invalid("a vote for a slot beyond the window");
    }
  }
  return {};
}

}  // namespace

Status check(const protocol::Message& message, ReplicaId sender) {
  switch (message.tag()) {
    case kPreVote:
      return check_own(as<PreVote>(message).ballot, sender);
    case kPrepare:
      return check_own(as<Prepare>(message).ballot, sender);
    case kAccept:
      return check_accept(as<Accept>(message), sender);
    case kFetch: {
      const Status status = check_first(as<Fetch>(message).first);
      return status.ok() ? check_slots(as<Fetch>(message).first, 0) : status;
    }
    case kSubmit:
      return check_submit(as<Submit>(message));
    case kPreVoteAnswer:
      return check_slots(0, as<PreVoteAnswer>(message).chosen,
                         as<PreVoteAnswer>(message).truncated);
    case kPromise:
      return check_promise(as<Promise>(message));
    case kAccepted:
      return check_slots(0, as<Accepted>(message).chosen);
    case kFetched: {
      const auto& fetched = as<Fetched>(message);
      return check_slots(fetched.first, fetched.chosen, fetched.truncated);
    }
    case kReadIndexAnswer:
      return check_slots(as<ReadIndexAnswer>(message).slot, 0);
    default:
      return {};
  }
}

}  // namespace rkv::paxos
