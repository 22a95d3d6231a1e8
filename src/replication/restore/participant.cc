#include "replication/restore/participant.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/failpoint.h"
#include "model/cluster/cluster.h"
#include "model/cluster/reasons.h"
#include "model/restore/plan.h"

namespace rkv::restore {

Participant::Participant(Host& host, env::Timers& timers, Logger& logger,
                         const std::optional<Plan>& marked)
    : host_(host), logger_(logger), self_(host.state().id), timer_(timers) {
  if (!marked) return;
  plan_ = *marked;
  phase_ = Phase::kHeld;
  pause();
  timer_.start({}, [this] {
    if (!is_driver()) return ask_all();
    drop(Status::unavailable(name_of(self_) + " was restarted before its decision"));
  });
}

std::set<ReplicaId> Participant::others() const {
  std::set<ReplicaId> ids;
  for (const auto& [id, disk] : plan_.old.disks) ids.insert(id);
  ids.erase(self_);
  return ids;
}

PeerMessage Participant::message_of(Word word, const ClusterId& id) const {
  const MemberState state = host_.state();
  PeerMessage message{word, id, state.configuration.cluster, state.disk};
  if (word == Word::kNo) message.reason = why_missing(id).reason();
  return message;
}

Status Participant::why_missing(const ClusterId& id) const {
  if (id == plan_.id && !why_dropped_.ok()) return why_dropped_;
  return Status::unavailable(name_of(self_) + " does not have this restore: was it restarted?");
}

// ---- staging ------------------------------------------------------------------------------------

Result<Report> Participant::serve(Request request) {
  follow_staging();
  if (Status status = take_step(request); !status.ok()) return status;
  if (has(request.id) && is_before_hold()) await_client();
  Report report;
  report.member = host_.state();
  report.phase = phase_;
  report.receipt = receipt_;
  if (phase_ != Phase::kIdle) report.plan = plan_;
  if (phase_ == Phase::kStaging) report.queued_bytes = host_.staging().queued_bytes;
  if (request.id == plan_.id) report.why_dropped = why_dropped_.reason();
  return report;
}

Status Participant::take_step(Request& request) {
  switch (request.step) {
    case Step::kReport:
      return request.id == ClusterId() && phase_ == Phase::kIdle ? host_.check_files() : Status();
    case Step::kPlan:
    case Step::kBegin: {
      if (!request.plan || request.plan->old.disks.empty()) return Status::invalid("no plan");
      if ((request.step == Step::kPlan) != (request.plan->driver() == self_)) {
        return Status::invalid("the member with the lowest number plans, and the others begin");
      }
      if (request.step == Step::kPlan) return make_plan(*request.plan, request.wanted_revision);
      return has(request.plan->id) ? Status() : begin(*request.plan);
    }
    case Step::kPart:
    case Step::kEnd:
      return has(request.id) ? add_part(request) : why_missing(request.id);
    case Step::kCommit:
      return has(request.id) ? commit(request.receipts) : why_missing(request.id);
    case Step::kDrop:
      if (has(request.id) && is_before_hold()) drop(Status::unavailable("rkv has given it up"));
      return {};
  }
  RKV_CHECK(false, "step out of range");
}

Status Participant::make_plan(Plan draft, Position wanted_revision) {
  const Result<Position> first = host_.first_revision(draft.revision, wanted_revision);
  if (!first.ok()) return first.status();
  draft.revision = first.value();
  draft.epoch = std::max(epoch_of_revision(draft.revision), draft.epoch + kEpochLead);
  for (std::uint8_t& byte : draft.id.bytes) byte = static_cast<std::uint8_t>(host_.random_number());
  return begin(draft);
}

Status Participant::begin(const Plan& plan) {
  if (phase_ != Phase::kIdle) return another_restore(self_, plan_);
  const MemberState state = host_.state();
  Status status = check_member(plan.contents, state);
  if (status.ok()) status = check_plan(plan, state);
  if (!status.ok()) return status;
  phase_ = Phase::kStaging;
  plan_ = plan;
  why_dropped_ = {};
  parts_ = 0;
  has_all_parts_ = false;
  receipt_ = {};
  logger_.info("restore {}: staging {}, from revision {} on", plan.id.to_string(),
               printable(plan.source, kSourceSizeMax), plan.revision);
  host_.begin_staging(plan);
  await_client();
  return {};
}

// A part without records only asks how the staging goes.
Status Participant::add_part(Request& request) {
  const bool is_end = request.step == Step::kEnd;
  if (is_end ? has_all_parts_ : request.part < parts_ || request.records.empty()) return {};
  if (phase_ != Phase::kStaging || has_all_parts_ || request.part != parts_) {
    return Status::invalid("the parts of the restore are out of order");
  }
  if (is_end) {
    has_all_parts_ = true;
    host_.finish_staging();
    return {};
  }
  if (host_.staging().queued_bytes >= kQueuedBytesMax) {
    return {StatusCode::kBusy, "earlier parts of the restore still wait for the disk"};
  }
  ++parts_;
  host_.stage(std::move(request.records));
  return {};
}

void Participant::follow_staging() {
  if (phase_ != Phase::kStaging) return;
  const StagingState staging = host_.staging();
  if (!staging.failure.ok()) {
    drop(staging.failure.with_reason(name_of(self_) + ": " + staging.failure.reason()));
  } else if (staging.hash) {
    phase_ = Phase::kStaged;
    receipt_ = {host_.random_number(), *staging.hash};
    logger_.info("restore {}: the new data is ready", plan_.id.to_string());
  }
}

void Participant::await_client() {
  timer_.stop();
  timer_.start(kClientSilenceMax, [this] {
    drop(Status::unavailable(name_of(self_) + " has not heard from rkv for a minute"));
  });
}

// ---- the driver ---------------------------------------------------------------------------------

Status Participant::commit(const std::map<ReplicaId, Receipt>& receipts) {
  if (!is_driver()) return Status::invalid("only the member with the lowest number commits");
  if (!is_before_hold()) return {};
  for (const auto& [id, disk] : plan_.old.disks) {
    const auto found = receipts.find(id);
    if (found != receipts.end() && found->second.hash == receipt_.hash) continue;
    drop(Status::unavailable(name_of(id) + " has staged other data than " + name_of(self_)));
    return why_dropped_;
  }
  return hold(receipts.at(self_).ticket, [this, receipts] {
    if (phase_ == Phase::kHeld) collect_votes(receipts);
  });
}

void Participant::collect_votes(const std::map<ReplicaId, Receipt>& receipts) {
  awaited_ = others();
  if (awaited_.empty()) return decide();
  timer_.start(kHoldTime, [this] {
    drop(Status::unavailable(name_of(*awaited_.begin()) + " has not agreed in time"));
  });
  PeerMessage request = message_of(Word::kHold, plan_.id);
  for (const ReplicaId to : awaited_) {
    request.ticket = receipts.at(to).ticket;
    host_.call(to, request, [this, to, id = plan_.id](const Result<PeerMessage>& vote) {
      if (has(id) && phase_ == Phase::kHeld) count_vote(to, vote);
    });
  }
}

void Participant::count_vote(ReplicaId from, const Result<PeerMessage>& vote) {
  if (!vote.ok()) return drop(Status::unavailable(name_of(from) + ": " + vote.status().reason()));
  if (vote.value().word == Word::kNo) return drop(Status::unavailable(vote.value().reason));
  if (vote.value().word == Word::kYes) awaited_.erase(from);
  if (awaited_.empty()) decide();
}

// A member that misses the message asks later.
void Participant::tell_decision() {
  awaited_ = others();
  timer_.start(awaited_.empty() ? Duration() : kTellTime, [this] { host_.restart(); });
  for (const ReplicaId to : awaited_) {
    host_.call(to, message_of(Word::kDone, plan_.id), [this, to](const Result<PeerMessage>&) {
      awaited_.erase(to);
      if (awaited_.empty()) host_.restart();
    });
  }
}

// ---- the other members --------------------------------------------------------------------------

void Participant::receive(ReplicaId from, const PeerMessage& message, Answer answer) {
  if (message.word == Word::kAsk) return answer(message_of(answer_to_ask(message.id), message.id));
  if (!has(message.id)) return answer(message_of(Word::kNo, message.id));
  if (from == plan_.driver()) {
    if (message.word == Word::kHold) return vote(message, std::move(answer));
    learn(from, message);
  }
  answer(message_of(Word::kWait, message.id));
}

void Participant::vote(const PeerMessage& request, Answer answer) {
  if (!is_before_hold()) return answer(message_of(Word::kWait, request.id));
  const auto shared = std::make_shared<Answer>(std::move(answer));
  const auto send_vote = [this, shared] {
    if (phase_ == Phase::kHeld) timer_.start(kHoldTime, [this] { ask_all(); });
    (*shared)(message_of(phase_ == Phase::kHeld ? Word::kYes : Word::kNo, plan_.id));
  };
  if (!hold(request.ticket, send_vote).ok()) send_vote();
}

// After a no, this member must never vote yes. So it drops the restore first.
Word Participant::answer_to_ask(const ClusterId& id) {
  if (host_.state().configuration.cluster == id) return Word::kDone;
  if (plan_.id != id && !host_.is_admitted()) return Word::kWait;
  if (has(id) && is_before_hold()) {
    drop(Status::unavailable(name_of(self_) + " was not told to hold in time"));
  }
  if (!has(id) || phase_ == Phase::kReleasing) return Word::kNo;
  return phase_ == Phase::kDecided ? Word::kDone : Word::kWait;
}

void Participant::ask_all() {
  timer_.start(kAskInterval, [this] { ask_all(); });
  for (const ReplicaId to : others()) {
    if (!asked_.insert(to).second) continue;
    host_.call(to, message_of(Word::kAsk, plan_.id), [this, to](const Result<PeerMessage>& answer) {
      asked_.erase(to);
      if (answer.ok() && has(answer.value().id)) learn(to, answer.value());
    });
  }
}

// Takes a message of the driver, or an answer to Ask. An empty disk in a member's place knows
// nothing of the restore, and neither does a member of a later cluster. Their no does not count.
void Participant::learn(ReplicaId from, const PeerMessage& message) {
  if (message.word == Word::kDone && phase_ == Phase::kHeld) return decide();
  const auto planned = plan_.old.disks.find(from);
  const bool counts = planned != plan_.old.disks.end() && planned->second == message.disk &&
                      message.cluster == plan_.old.cluster;
  if (message.word == Word::kNo && counts && (is_before_hold() || awaits_outcome())) {
    drop(Status::unavailable(message.reason));
  }
}

// ---- hold and outcome ---------------------------------------------------------------------------

// Drops the restore on failure. Else `marked` runs later, also if a no has come meanwhile.
Status Participant::hold(std::uint64_t ticket, std::function<void()> marked) {
  Status status =
      phase_ == Phase::kStaged && ticket == receipt_.ticket
          ? check_plan(plan_, host_.state())
          : Status::unavailable(name_of(self_) + " has not staged the data of this ticket");
  if (!status.ok()) {
    drop(status);
    return status;
  }
  RKV_FAILPOINT(restore_before_hold);
  timer_.stop();
  phase_ = Phase::kMarking;
  pause();
  host_.write_mark(plan_, [this, marked = std::move(marked)] {
    RKV_FAILPOINT(restore_after_mark);
    if (phase_ == Phase::kMarking) phase_ = Phase::kHeld;
    marked();
  });
  return status;
}

void Participant::pause() {
  const std::string awaited =
      is_driver() ? "the votes of all members" : "the decision of " + name_of(plan_.driver());
  logger_.info("restore {}: holding for {}", plan_.id.to_string(), awaited);
  host_.pause(kHoldsForRestore + (", and waits for " + awaited));
}

void Participant::decide() {
  RKV_FAILPOINT(restore_before_decision);
  timer_.stop();
  phase_ = Phase::kDeciding;
  host_.write_decision([this] {
    RKV_FAILPOINT(restore_after_decision);
    phase_ = Phase::kDecided;
    logger_.info("restore {}: decided", plan_.id.to_string());
    is_driver() ? tell_decision() : host_.restart();
  });
}

void Participant::drop(const Status& why) {
  timer_.stop();
  why_dropped_ = why;
  logger_.note(Logger::Tone::kTrouble, "a restore was dropped, and the data is as before");
  logger_.warning("restore {}: dropped: {}", plan_.id.to_string(), why.reason());
  if (is_before_hold()) {
    phase_ = Phase::kIdle;
    return host_.drop_staging();
  }
  phase_ = Phase::kReleasing;
  if (is_driver()) {
    for (const ReplicaId to : others()) {
      host_.call(to, message_of(Word::kNo, plan_.id), [](const Result<PeerMessage>&) {});
    }
  }
  host_.write_mark(std::nullopt, [this] {
    RKV_FAILPOINT(restore_after_release);
    phase_ = Phase::kIdle;
    host_.drop_staging();
    host_.resume();
  });
}

}  // namespace rkv::restore
