#include "server/replica/write_queue.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/limits.h"

namespace rkv::replica {
namespace {

// Renewals may wait beyond the limit of writes: a lease must not end because others write much.
constexpr std::size_t kRenewalsExtra = 1024;
// A renewal of many leases takes a millisecond at every replica. Such renewals have a limit of
// their own, in leases under way. Renewals of few leases always pass.
constexpr std::size_t kFewLeases = 16;
constexpr std::size_t kRenewedLeasesMax = 65536;
// The keys of a range are not counted beforehand.
constexpr std::size_t kCostOfRange = std::size_t{256} << 10;

// Nothing for a command that passes all waiting writes: a renewal, or one of an operator.
std::optional<std::size_t> paced_size_of(const kv::Command& command) {
  if (command.transaction != nullptr) return kv::size_of_data(*command.transaction);
  const bool is_paced = !command.key.empty() || command.kind == kv::Command::Kind::kGrant ||
                        command.kind == kv::Command::Kind::kRevoke;
  return is_paced ? std::optional(command.key.size() + command.value.size()) : std::nullopt;
}

Status too_many_for_the_time() {
  return {StatusCode::kBusy, "more writes are waiting at this replica than can end in time"};
}

}  // namespace

WriteQueue::WriteQueue(const Self& self, const protocol::Guarantees& guarantees,
                       const Limits& limits, const kv::Store& store,
                       const kv::SessionTable& sessions, TurnQueue& queue)
    : self_(self),
      guarantees_(guarantees),
      limits_(limits),
      store_(store),
      sessions_(sessions),
      queue_(queue),
      epoch_keeper_(limits.epoch_age_max),
      pacer_(limits.pacer) {}

void WriteQueue::begin(const kv::Command& command, Done done) {
  const bool is_renewal = command.kind == kv::Command::Kind::kRenew;
  if (writes_.size() >= limits_.writes_waiting_max + (is_renewal ? kRenewalsExtra : 0)) {
    const Status busy(StatusCode::kBusy, "too many writes are waiting at this replica");
    done(WriteResult{busy, {}, {}});
    return;
  }
  const std::size_t cost = command.transaction == nullptr ? 0 : cost_of(*command.transaction);
  if (cost > 0 && costly_bytes_ >= limits_.costly_writes_bytes_max) {
    const Status busy(
        StatusCode::kBusy,
        "too many writes that read long values or ranges are under way at this replica");
    done(WriteResult{busy, {}, {}});
    return;
  }
  const std::size_t leases =
      is_renewal && command.lease->ids.size() > kFewLeases ? command.lease->ids.size() : 0;
  if (renewed_leases_ + leases > kRenewedLeasesMax) {
    const Status busy(StatusCode::kBusy,
                      "too many renewals of many leases are under way at this replica");
    done(WriteResult{busy, {}, {}});
    return;
  }
  const std::optional<std::size_t> size = paced_size_of(command);
  if (size > limits_.pacer.short_bytes_max) {
    const std::optional<kv::Applied> known = result_of_other_copy(command);
    if (known && known->outcome != kv::Applied::Outcome::kExpired) return done({{}, *known, {}});
  }
  const protocol::ProposalId id = queue_.next_number();
  using enum WritePacer::Verdict;
  const WritePacer::Verdict verdict = size ? pacer_.add(id, *size) : kSend;
  if (verdict == kRefuse) return done(WriteResult{too_many_for_the_time(), {}, {}});
  Write& write = writes_[id];
  write.done = std::move(done);
  write.first_id = id;
  write.leases = leases;
  renewed_leases_ += leases;
  write.cost = cost;
  costly_bytes_ += cost;
  write.growth = growth_of(command);
  for (const auto& [key, bytes] : write.growth) growing_[key] += bytes;
  ++begun_;
  if (verdict == kSend) return send(id, write, command);
  write.waiting = std::make_unique<kv::Command>(command);
  queue_.want_turn();
}

void WriteQueue::end_turn(TimePoint now) {
  pacer_.note_time(now);
  while (const std::optional<WritePacer::Decision> decision = pacer_.take()) {
    const auto found = writes_.find(decision->id);
    const std::unique_ptr<kv::Command> command = std::move(found->second.waiting);
    const std::optional<kv::Applied> known = result_of_other_copy(*command);
    if (decision->verdict == WritePacer::Verdict::kRefuse || known) {
      if (decision->verdict == WritePacer::Verdict::kSend)
        pacer_.not_sent(decision->id, paced_size_of(*command).value_or(0));
      const bool has_result = known && known->outcome != kv::Applied::Outcome::kExpired;
      if (has_result) found->second.applied = known;
      end(found, has_result ? Status() : too_many_for_the_time(), {});
      continue;
    }
    // Protocols take the order of the numbers for that of the deadlines.
    auto write = writes_.extract(found);
    const protocol::ProposalId id = write.key() = queue_.next_number();
    send(id, writes_.insert(std::move(write)).position->second, *command);
  }
}

// With a total order, a protocol may replicate a write twice if it cannot know the outcome of the
// first attempt. The state recognises the second one by its operation id, so every write gets one.
// A renewal needs none, and so a full table of sessions cannot refuse it.
void WriteQueue::send(protocol::ProposalId id, Write& write, const kv::Command& command) {
  write.paced_size = paced_size_of(command);
  const bool is_renewal = command.kind == kv::Command::Kind::kRenew;
  if (guarantees_.total_order && command.operation.client == 0 && !is_renewal) {
    kv::Command named = command;
    named.operation = next_own_operation();
    write.own_sequence = named.operation.sequence;
    propose(id, named);
  } else {
    propose(id, command);
  }
}

// Spares a full link the copy of a write that is applied already. kExpired: its client does not
// wait for it any more, or needs a new id.
std::optional<kv::Applied> WriteQueue::result_of_other_copy(const kv::Command& command) const {
  if (!guarantees_.atomic || command.operation.client == 0) return std::nullopt;
  return sessions_.known(command.operation, store_.applied());
}

std::size_t WriteQueue::cost_of(const kv::Transaction& transaction) const {
  std::size_t cost = 0;
  for (const kv::Compare& each : transaction.compares) {
    if (each.target == kv::Compare::Target::kValue) cost += expected_size(each.key);
  }
  for (const std::vector<kv::Step>* steps : {&transaction.then, &transaction.otherwise}) {
    for (const kv::Step& each : *steps) {
      using enum kv::Step::Kind;
      if (each.kind == kDelRange) cost += kCostOfRange;
      if (each.wants_entry || each.kind == kAppend || each.kind == kIncr)
        cost += expected_size(each.key);
    }
  }
  return cost > limits_.cheap_write_bytes ? cost : 0;
}

std::size_t WriteQueue::expected_size(const std::string& key) const {
  const auto found = growing_.find(key);
  const std::size_t added = found == growing_.end() ? 0 : found->second;
  return std::min<std::size_t>(store_.value_size(key) + added, kLargeBounds.value_size);
}

WriteQueue::Growth WriteQueue::growth_of(const kv::Command& command) const {
  Growth growth;
  const std::size_t cheap = limits_.cheap_write_bytes;
  if (command.value.size() > cheap) growth.emplace_back(command.key, command.value.size());
  if (command.transaction == nullptr) return growth;
  for (const auto* steps : {&command.transaction->then, &command.transaction->otherwise}) {
    for (const kv::Step& each : *steps) {
      const bool is_append = each.kind == kv::Step::Kind::kAppend && !each.value.empty();
      if (is_append || each.value.size() > cheap) growth.emplace_back(each.key, each.value.size());
    }
  }
  return growth;
}

void WriteQueue::propose(protocol::ProposalId id, const kv::Command& command) {
  protocol::Propose propose;
  propose.proposal = id;
  propose.command = std::make_shared<const std::string>(kv::encode_command(command));
  if (guarantees_.checks_operations()) {
    propose.keys = kv::keys_of(command);
    propose.operation = command.operation;
  }
  queue_.add(std::move(propose));
}

OperationId WriteQueue::next_own_operation() {
  own_sequence_ = std::max(own_sequence_ + 1, kv::first_sequence_of(sessions_.epoch()));
  own_outstanding_.insert(own_sequence_);
  return {self_.client, own_sequence_, *own_outstanding_.begin()};
}

// Several replicas may propose the same epoch: it begins once.
void WriteQueue::keep_epoch(ReplicaId leader, TimePoint now) {
  if (now < epoch_keeper_.next_look(sessions_) && !epoch_keeper_.is_pressed(sessions_)) return;
  if (!guarantees_.atomic) return;
  const bool any_may = guarantees_.checks_operations() && leader == ReplicaId{};
  if (!epoch_keeper_.is_due(now, any_may || leader == self_.replica, sessions_)) return;
  kv::Command command;
  command.kind = kv::Command::Kind::kEpoch;
  command.epoch = sessions_.epoch() + 1;
  begin_own(command, [this](const WriteResult&) { epoch_keeper_.proposal_ended(); });
}

void WriteQueue::begin_own(const kv::Command& command, Done done) {
  const protocol::ProposalId id = queue_.next_number();
  Write& write = writes_[id];
  write.done = std::move(done);
  write.is_of_client = false;
  propose(id, command);
}

void WriteQueue::finished(protocol::ProposalId proposal, const Status& status,
                          std::vector<ReplicaId> missing) {
  const auto found = writes_.find(proposal);
  RKV_CHECK(found != writes_.end(), "a proposal ends once");
  if (status.ok() && !found->second.applied) {
    found->second.is_finished = true;  // the store has not answered yet
  } else {
    end(found, status, std::move(missing));
  }
}

void WriteQueue::applied(protocol::ProposalId proposal, const kv::Applied& applied) {
  const auto found = writes_.find(proposal);
  if (found == writes_.end()) return;
  found->second.applied = applied;
  if (found->second.is_finished) end(found, Status(), {});
}

void WriteQueue::known(protocol::ProposalId proposal, std::optional<kv::Applied> applied) {
  const auto found = writes_.find(proposal);
  if (found != writes_.end()) found->second.applied = std::move(applied);
}

void WriteQueue::end(Writes::iterator found, Status status, std::vector<ReplicaId> missing) {
  Write write = std::move(found->second);
  writes_.erase(found);
  if (write.paced_size) pacer_.ended(write.first_id, *write.paced_size, status.ok());
  if (pacer_.has_news()) queue_.want_turn();
  costly_bytes_ -= write.cost;
  renewed_leases_ -= write.leases;
  for (const auto& [key, bytes] : write.growth) {
    const auto growing = growing_.find(key);
    growing->second -= bytes;
    if (growing->second == 0) growing_.erase(growing);
  }
  if (write.own_sequence != 0) {
    own_outstanding_.erase(write.own_sequence);
    // The client sent no id that could be too old, and another copy of the write may have been
    // applied unseen.
    if (status.ok() && write.applied && write.applied->outcome == kv::Applied::Outcome::kExpired) {
      status = Status::unknown(
          "this replica was so far behind the others that it does not know the result");
    }
  }
  if (!status.ok() && write.is_of_client) ++failed_;
  RKV_FAILPOINT(replica_before_finish);
  write.done(
      WriteResult{std::move(status), write.applied.value_or(kv::Applied{}), std::move(missing)});
  RKV_FAILPOINT(replica_after_finish);
}

}  // namespace rkv::replica
