#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/recipes/lease_holder.h"
#include "client/recipes/lock.h"
#include "os/net/event_loop.h"
#include "rkv/coordination/child.h"
#include "rkv/coordination/guarded_job.h"
#include "rkv/coordination/passed_signals.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

constexpr Duration kLockTtlDefault = seconds(10);
// The job gets SIGKILL this part of the TTL before the lease can end, and SIGTERM earlier.
constexpr std::int64_t kKillShare = 40;
constexpr std::int64_t kTermShare = 8;
// From SIGTERM to SIGKILL, also after --linger.
constexpr Duration kTermTimeMax = seconds(5);
// How often signals are looked at while it waits, and the lease while the command runs.
constexpr Duration kLockWaitStep = milliseconds(500);
constexpr Duration kLockLookStep = milliseconds(50);

TimePoint kill_at(const client::LeaseHolder& holder) {
  return holder.state().safe_until + (Duration() - holder.ttl() / kKillShare);
}
Duration term_time(const client::LeaseHolder& holder) {
  return std::min(holder.ttl() / kTermShare, kTermTimeMax);
}
TimePoint term_at(const client::LeaseHolder& holder) {
  return kill_at(holder) + (Duration() - term_time(holder));
}

// How rkv ends, once it has released the lock.
struct LockEnding {
  ExitStatus status = kExitOk;
  int signal = 0;             // rkv dies by it; 0: by none
  bool is_for_group = false;  // the terminal has sent it to the command in place of rkv's group
};

// Success: the lock is held for long enough to begin (0), or this signal has come. kNotFound:
// another one still holds the lock at `end`.
Result<int> await_lock(client::Lock& lock, client::Client& client,
                       const client::LeaseHolder& holder, const PassedSignals& signals,
                       std::optional<TimePoint> end) {
  bool has_warned = false;
  for (Duration pause;;) {
    if (const int number = signals.take(pause).number; number != 0) return number;
    const Duration left = end ? *end - net::EventLoop::read_clock() : kLockWaitStep;
    const Result<bool> is_held = lock.acquire(client, std::clamp(left, Duration(), kLockWaitStep));
    const TimePoint now = net::EventLoop::read_clock();
    const bool is_over = end && now >= *end;
    const Status status = is_held.status();
    pause = kLockLookStep;
    if (is_held.ok() && is_held.value()) {
      if (now < term_at(holder)) return signals.take({}).number;
      if (is_over) return Status::unavailable("the lease could not be renewed in time");
    } else if (is_held.ok()) {
      if (is_over) return Status(StatusCode::kNotFound, "");
      pause = Duration();
    } else if (is_over || !client::Lock::is_passing(status)) {
      return status.code() == StatusCode::kNotFound ? Status::unavailable(status.reason()) : status;
    } else if (!std::exchange(has_warned, true)) {
      write_error("lock: still trying: " + status.reason());
    }
  }
}

// Follows a job that has begun until all its processes have ended.
class JobSupervisor {
 public:
  JobSupervisor(GuardedJob& job, const client::LeaseHolder& holder, const PassedSignals& signals,
                Duration linger)
      : job_(job), holder_(holder), signals_(signals), linger_(linger) {}

  LockEnding run() {
    while (true) {
      state_ = job_.poll();
      const TimePoint now = net::EventLoop::read_clock();
      if (lost_.empty()) follow_lease(now);
      if (state_.has_ended) return ending();
      if (lost_.empty() && state_.status) follow_rest(now);
      const int number = signals_.take(kLockLookStep).number;
      if (number == 0) continue;
      job_.pass_on(number);
      received_.insert(number);
      is_rest_interrupted_ |= number == SIGINT && state_.status.has_value();
    }
  }

 private:
  void follow_lease(TimePoint now) {
    const client::LeaseHolder::State lease = holder_.state();
    const bool is_in_danger = !lease.ended.ok() || now >= term_at(holder_);
    if (!state_.is_late && (state_.has_ended || !is_in_danger)) {
      job_.set_deadline(kill_at(holder_));
      return;
    }
    lost_ = !lease.ended.ok() ? lease.ended.reason() : "it could not be renewed in time";
    if (lease.ended.ok() && !lease.failure.ok()) lost_ += ": " + lease.failure.reason();
    job_.set_deadline(std::min(kill_at(holder_), now + term_time(holder_)));
    terminate();
  }

  // The command has ended, and other processes of the job have not.
  void follow_rest(TimePoint now) {
    if (!linger_end_) linger_end_ = now + linger_;
    if (rest_signal_ == 0 && now >= *linger_end_) {
      rest_signal_ = SIGTERM;
      linger_end_ = now + kTermTimeMax;
      terminate();
      write_error("lock: the command has left processes behind; they get SIGTERM (see --linger)");
    } else if (rest_signal_ == SIGTERM && now >= *linger_end_) {
      rest_signal_ = SIGKILL;
      job_.signal_all(SIGKILL);
      write_error("lock: processes of the command still run; they get SIGKILL");
    }
  }

  void terminate() const {
    job_.signal_all(SIGTERM);
    job_.signal_all(SIGCONT);
  }

  LockEnding ending() {
    if (!lost_.empty()) {
      write_error("lock: the command was ended, because the lock is lost: " + lost_);
      return {kExitUnknown};
    }
    if (state_.is_unguarded || !state_.status) {
      write_error("lock: the command was ended, because its guard process has died");
      return {kExitUnknown};
    }
    const int status = *state_.status;
    LockEnding end{static_cast<ExitStatus>(shell_status_of(status))};
    const int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    // A service manager signals all processes at once, so the command may have been quicker.
    if (const int late = signals_.take({}).number; late != 0) received_.insert(late);
    if (received_.contains(number)) {
      end.signal = number;
    } else if (state_.had_terminal && (is_keyboard_signal(number) || number == SIGHUP)) {
      end.signal = number;
      end.is_for_group = number != SIGHUP;
    } else if (is_rest_interrupted_) {
      end.signal = SIGINT;
    }
    return end;
  }

  GuardedJob& job_;
  const client::LeaseHolder& holder_;
  const PassedSignals& signals_;
  const Duration linger_;
  GuardedJob::State state_;
  std::string lost_;                     // why the job is being ended
  std::set<int> received_;               // the signals that rkv has passed on
  std::optional<TimePoint> linger_end_;  // when the rest of the job gets its next signal
  int rest_signal_ = 0;                  // the last one that it got
  bool is_rest_interrupted_ = false;
};

ExitStatus not_locked_status(const Options& options, ExitStatus usual) {
  if (!options.not_locked_status || usual == kExitUsage) return usual;
  return static_cast<ExitStatus>(*options.not_locked_status);
}

// Exit status 4 would say that the command has begun.
ExitStatus report_not_run(const Options& options, const Status& status) {
  const bool is_unknown = exit_status_of(status.code()) == kExitUnknown;
  return not_locked_status(
      options, report("lock", is_unknown ? Status::unavailable(status.reason()) : status));
}

// If this fails, the next holder only has to wait for the end of the lease.
void release(client::Client& client, const client::LeaseHolder& holder, Duration timeout) {
  if (holder.is_of_gone_cluster()) return;
  const Duration left = holder.safe_for();
  const Status status =
      client
          .call(client::Revoke{holder.id()},
                {.timeout = std::clamp(left, std::min(timeout, seconds(1)), timeout)})
          .status;
  if (status.ok() || status.code() == StatusCode::kNotFound) return;
  write_error("lock: not released, so it ends with its time to live: " + status.reason());
}

LockEnding run_locked(const Options& options, client::Client& client, GuardedJob& job,
                      const PassedSignals& signals) {
  const std::string& name = options.arguments[0];
  std::optional<TimePoint> wait_end;
  if (options.no_wait || options.wait)
    wait_end = net::EventLoop::read_clock() + options.wait.value_or(Duration());
  const Result<std::unique_ptr<client::LeaseHolder>> granted =
      client::LeaseHolder::grant(client, options.ttl.value_or(kLockTtlDefault), options.call());
  if (!granted.ok()) return {report_not_run(options, granted.status())};
  client::LeaseHolder& holder = *granted.value();
  client::Lock lock(name, holder, options.call());
  const Result<int> signal = await_lock(lock, client, holder, signals, wait_end);
  LockEnding end;
  if (signal.status().code() == StatusCode::kNotFound) {
    write_error(fmt::format("lock: another one holds {}", on_one_line(name)));
    end.status = not_locked_status(options, kExitNotFound);
  } else if (!signal.ok()) {
    end.status = report_not_run(options, signal.status());
  } else if (signal.value() != 0) {
    end = {kExitNotFound, signal.value()};
  } else {
    job.start({fmt::format("RKV_FENCE={}", lock.fence()), "RKV_LOCK_KEY=" + lock.key()},
              kill_at(holder));
    end = JobSupervisor(job, holder, signals, options.linger).run();
  }
  release(client, holder, options.timeout);
  return end;
}

}  // namespace

ExitStatus run_lock(const Options& options, Session& session) {
  std::vector<std::string> words(options.arguments.begin() + 1, options.arguments.end());
  if (words.size() > 1 && words.front() == "--") words.erase(words.begin());
  if (const Status status = client::Lock::check_name(options.arguments[0]); !status.ok())
    return report_not_tried("lock", status);
  if (options.no_wait && options.wait)
    return report_not_tried("lock", Status::invalid("--wait does not go with --no-wait"));
  const Result<std::unique_ptr<GuardedJob>> job = GuardedJob::prepare(std::move(words));
  if (!job.ok()) return report_not_run(options, job.status());
  const Result<std::unique_ptr<client::Client>> client = session.lasting_client();
  if (!client.ok()) return not_locked_status(options, report_not_tried("lock", client.status()));
  const PassedSignals signals;
  const LockEnding end = run_locked(options, *client.value(), *job.value(), signals);
  // A shell stops its script only if it gets the signal too.
  if (end.is_for_group) kill(0, end.signal);
  if (end.signal != 0) die_by(end.signal);
  return end.status;
}

}  // namespace rkv::cli
