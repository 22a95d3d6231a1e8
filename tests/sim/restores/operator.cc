#include "sim/restores/operator.h"

#include <memory>
#include <vector>

#include "model/restore/plan.h"
#include "sim/restores/member.h"

namespace rkv::sim::restores {
namespace {

using restore::Step;
constexpr std::uint64_t kParts = 2;
constexpr int kPollsMax = 40;

}  // namespace

void Operator::run_until(TimePoint end) {
  end_ = end;
  begin_later();
}

void Operator::begin_later() {
  world_.tasks.after(draw_exponential(world_.random, seconds(2)), [this] {
    if (world_.scheduler.now() >= end_) return;
    step(Callees::kAll, {}, [this](const Reports& reports) { plan(reports); });
  });
}

void Operator::plan(const Reports& reports) {
  std::vector<restore::MemberState> states;
  for (const auto& [id, report] : reports) states.push_back(report.member);
  const Result<restore::Plan> draft = restore::make_draft({}, "a file", states);
  if (!draft.ok()) return begin_later();
  const Position wanted = world_.chance(0.5) ? 0 : draft.value().revision + 1;
  step(Callees::kDriver, {Step::kPlan, {}, draft.value(), wanted},
       [this](const Reports& planned) { stage(planned); });
}

void Operator::stage(const Reports& reports) {
  plan_ = reports.begin()->second.plan.value_or(plan_);
  step(Callees::kOthers, {Step::kBegin, plan_.id, plan_}, [this](const Reports&) { send_part(0); });
}

void Operator::send_part(std::uint64_t part) {
  const bool is_end = part == kParts;
  step(Callees::kAll, {is_end ? Step::kEnd : Step::kPart, plan_.id, {}, 0, part, "records"},
       [=, this](const Reports& reports) { is_end ? commit(reports) : send_part(part + 1); });
}

void Operator::commit(const Reports& reports) {
  restore::Request request{Step::kCommit, plan_.id};
  for (const auto& [id, report] : reports) {
    if (report.phase == restore::Phase::kStaging) return send_part(kParts);
    request.receipts[id] = report.receipt;
  }
  if (world_.chance(world_.loss)) replay_staging();
  call(Callees::kDriver, request, [this](const Reports&) { await_outcome(kPollsMax); });
}

// Another caller drops the restore at one member, and stages it once more without its parts.
void Operator::replay_staging() {
  Member* const member = world_.members.rbegin()->second;
  const auto replay = [this, member](Duration delay, const restore::Request& request) {
    world_.tasks.after(delay, [this, member, request] {
      restore::Participant* const callee = member->participant();
      if (callee != nullptr && callee->serve(request).ok()) world_.count("calls replayed");
    });
  };
  const Duration later = draw_exponential(world_.random, milliseconds(200));
  replay({}, {Step::kDrop, plan_.id});
  replay(later, {Step::kBegin, plan_.id, plan_});
  replay(later, {Step::kEnd, plan_.id});
  replay(later * 2, {});
}

void Operator::await_outcome(int polls) {
  if (polls == 0 || world_.chance(world_.crashes)) return give_up();
  call(Callees::kAll, {Step::kReport, plan_.id}, [this, polls](const Reports& reports) {
    for (const auto& [id, report] : reports) {
      const restore::Outcome outcome = restore::outcome_of(plan_, report);
      if (outcome == restore::Outcome::kOpen) continue;
      const bool is_done = outcome == restore::Outcome::kDone;
      world_.count(is_done ? "reported as done" : "reported as dropped");
      world_.expect(is_done == world_.decided.contains(plan_.id), "rkv reports the true outcome");
      if (!is_done) world_.reported_dropped.insert(plan_.id);
      return give_up();
    }
    await_outcome(polls - 1);
  });
}

void Operator::give_up() {
  if (world_.chance(world_.crashes)) return begin_later();
  call(Callees::kAll, {Step::kDrop, plan_.id}, [this](const Reports&) { begin_later(); });
}

void Operator::step(Callees callees, const restore::Request& request, const Next& next) {
  call(callees, request, [this, next](const Reports& reports) {
    reports.size() == called_ && !world_.chance(world_.crashes / 8) ? next(reports) : give_up();
  });
}

// Most calls arrive at once, because a restore must get to its hold.
void Operator::call(Callees callees, const restore::Request& request, const Next& next) {
  const auto reports = std::make_shared<Reports>();
  const Duration round = draw_exponential(world_.random, milliseconds(50));
  called_ = 0;
  for (const auto& each : world_.members) {
    const bool is_driver = each.first == world_.members.begin()->first;
    if (callees == (is_driver ? Callees::kOthers : Callees::kDriver)) continue;
    ++called_;
    const auto arrive = [each, request, reports] {
      restore::Participant* const callee = each.second->participant();
      if (callee == nullptr) return;
      const Result<restore::Report> report = callee->serve(request);
      if (report.ok()) (*reports)[each.first] = report.value();
    };
    world_.tasks.after(draw_between(world_.random, {}, round), arrive);
    if (request.step != Step::kPlan && world_.chance(world_.loss)) world_.send(arrive);
  }
  world_.tasks.after(round, [reports, next] { next(*reports); });
}

}  // namespace rkv::sim::restores
