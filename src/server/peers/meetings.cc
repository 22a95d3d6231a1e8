#include "server/peers/meetings.h"

#include <optional>
#include <utility>

namespace rkv::peers {
namespace {

constexpr Duration kProblemLogDelay = seconds(1);

}  // namespace

Meetings::Meetings(const admission::Admission::Options& options, admission::Record record,
                   Environment environment, net::EventLoop& loop, Logger& logger)
    : environment_(std::move(environment)),
      loop_(loop),
      logger_(logger),
      admission_(options, std::move(record), net::EventLoop::read_clock()) {
  settle();
}

Meetings::~Meetings() {
  loop_.cancel_timer(timer_);
  loop_.cancel_timer(log_timer_);
}

admission::Meeting Meetings::meeting_for(ReplicaId peer, admission::StartId present) const {
  admission::Meeting meeting = admission_.meeting_for(peer, present, environment_.batches());
  meeting.has_room = environment_.has_room();
  return meeting;
}

void Meetings::met(ReplicaId peer, const admission::Meeting& meeting) {
  admission_.met(peer, meeting, net::EventLoop::read_clock());
  settle();
}

void Meetings::answered(ReplicaId peer, const admission::Meeting& meeting) {
  admission_.answered(peer, meeting, net::EventLoop::read_clock());
  settle();
}

void Meetings::lost(ReplicaId peer, const std::string& reason) {
  admission_.lost(peer, reason, net::EventLoop::read_clock());
  settle();
}

void Meetings::has_asked_for(Duration time, const std::set<ReplicaId>& connected) {
  admission_.has_asked_for(time, connected, net::EventLoop::read_clock());
  settle();
}

void Meetings::removed(const std::string& reason) {
  if (environment_.save_removal) environment_.save_removal(reason);
  admission_.removed(reason, net::EventLoop::read_clock());
  settle();
}

void Meetings::hold(const std::string& reason) {
  admission_.hold(reason, net::EventLoop::read_clock());
  settle();
}

void Meetings::set_members(const MembersAt& newest, const admission::Admission::Disks& accepted,
                           const std::optional<admission::Admission::Disks>& on_disk) {
  admission_.set_members(newest, accepted, on_disk, net::EventLoop::read_clock());
  settle();
}

// After each start a replica does not serve for a moment, so only a problem that lasts is logged.
void Meetings::log_problem() {
  if (admission_.problem() == problem_seen_) return;
  problem_seen_ = admission_.problem();
  loop_.cancel_timer(log_timer_);
  log_timer_ = 0;
  if (problem_seen_.empty()) {
    if (std::exchange(is_problem_logged_, false)) logger_.info("this replica serves");
    return;
  }
  log_timer_ = loop_.add_timer(net::EventLoop::read_clock() + kProblemLogDelay, [this] {
    log_timer_ = 0;
    is_problem_logged_ = true;
    if (admission_.only_waits()) {
      logger_.warning("this replica does not serve yet: {}", problem_seen_);
    } else {
      logger_.error("this replica does not serve: {}", problem_seen_);
    }
  });
}

void Meetings::settle() {
  const std::weak_ptr<bool> alive = alive_;
  if (std::optional<admission::Record> record =
          admission_.take_record(net::EventLoop::read_clock())) {
    environment_.save(*record, [this, alive] {
      if (alive.expired()) return;
      admission_.saved(net::EventLoop::read_clock());
      settle();
    });
  }
  log_problem();
  loop_.cancel_timer(timer_);
  const TimePoint next = admission_.next_tick();
  timer_ = next == kNever ? 0 : loop_.add_timer(next, [this] {
    timer_ = 0;
    admission_.tick(net::EventLoop::read_clock());
    settle();
  });
  if (admission_.news() == news_sent_) return;
  news_sent_ = admission_.news();
  loop_.post([this, alive] {
    if (!alive.expired() && changed_) changed_();
  });
}

}  // namespace rkv::peers
