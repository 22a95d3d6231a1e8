#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/env/timer.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "model/restore/messages.h"
#include "replication/restore/host.h"

namespace rkv::restore {

// One member's part in the restore of a running cluster, by the rules of PROTOCOL.txt. The member
// with the lowest number is also the driver, which decides. For one thread.
class Participant {
 public:
  static constexpr Duration kAskInterval = milliseconds(500);
  static constexpr Duration kTellTime = seconds(1);  // for which the driver's restart waits

  // `marked`: the plan of the mark that this start has found. The replica then pauses at once. The
  // other arguments must outlive the object.
  Participant(Host& host, env::Timers& timers, Logger& logger, const std::optional<Plan>& marked);

  // A call of rkv. Any request may come, and each but kPlan may be repeated. A step for a restore
  // that this member has dropped fails with the reason for that.
  Result<Report> serve(Request request);

  // A call of a member. `answer` runs once, now or later.
  using Answer = std::move_only_function<void(const PeerMessage& answer)>;
  void receive(ReplicaId from, const PeerMessage& message, Answer answer);

 private:
  bool has(const ClusterId& id) const { return phase_ != Phase::kIdle && plan_.id == id; }
  bool is_before_hold() const { return phase_ == Phase::kStaging || phase_ == Phase::kStaged; }
  bool awaits_outcome() const { return phase_ == Phase::kMarking || phase_ == Phase::kHeld; }
  bool is_driver() const { return plan_.driver() == self_; }
  std::set<ReplicaId> others() const;
  PeerMessage message_of(Word word, const ClusterId& id) const;
  Status why_missing(const ClusterId& id) const;

  Status take_step(Request& request);
  Status make_plan(Plan draft, Position wanted_revision);
  Status begin(const Plan& plan);
  Status add_part(Request& request);
  void follow_staging();
  void await_client();

  Status commit(const std::map<ReplicaId, Receipt>& receipts);
  void collect_votes(const std::map<ReplicaId, Receipt>& receipts);
  void count_vote(ReplicaId from, const Result<PeerMessage>& vote);
  void tell_decision();

  void vote(const PeerMessage& request, Answer answer);
  Word answer_to_ask(const ClusterId& id);
  void ask_all();
  void learn(ReplicaId from, const PeerMessage& message);

  Status hold(std::uint64_t ticket, std::function<void()> marked);
  void pause();
  void decide();
  void drop(const Status& why);

  Host& host_;
  Logger& logger_;
  const ReplicaId self_;
  Phase phase_ = Phase::kIdle;
  Plan plan_;  // of the present restore, or of the last one
  Status why_dropped_;
  std::uint64_t parts_ = 0;
  bool has_all_parts_ = false;
  Receipt receipt_;
  std::set<ReplicaId> awaited_;  // by the driver: their votes, and then their acknowledgements
  std::set<ReplicaId> asked_;    // these have not answered the last Ask yet
  env::Timer timer_;             // each phase has one deadline at most
};

}  // namespace rkv::restore
