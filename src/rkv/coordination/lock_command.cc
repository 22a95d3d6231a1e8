#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/lease_holder.h"
#include "client/lock.h"
#include "net/event_loop.h"
#include "rkv/coordination/guarded_group.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

constexpr Duration kLockTtlDefault = seconds(10);
// The command gets SIGKILL this part of the TTL before the lease can end, and SIGTERM earlier.
constexpr std::int64_t kKillShare = 40;
constexpr std::int64_t kTermShare = 8;
constexpr Duration kTermTimeMax = seconds(5);
// How often signals are looked at while it waits, and the lease while the command runs.
constexpr Duration kLockWaitStep = milliseconds(500);
constexpr Duration kLockLookStep = milliseconds(50);
// As in shells.
constexpr int kCannotRun = 126;
constexpr int kNoSuchProgram = 127;

// Takes the signals that are passed on to the command, and SIGCHLD. Ignored ones stay ignored.
class LockSignals {
 public:
  LockSignals() {
    sigemptyset(&set_);
    sigaddset(&set_, SIGCHLD);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2}) {
      struct sigaction action {};
      sigaction(number, nullptr, &action);
      if (action.sa_handler != SIG_IGN) sigaddset(&set_, number);
    }
    pthread_sigmask(SIG_BLOCK, &set_, nullptr);
  }

  // The next signal within a time below a second; 0 for none, and for SIGCHLD.
  int take(Duration wait) const {
    const timespec time{0, wait.ns};
    const int number = sigtimedwait(&set_, nullptr, &time);
    return number < 0 || number == SIGCHLD ? 0 : number;
  }
  // Ends rkv by a signal that was taken, so that its caller sees why.
  void die_by(int number) const {
    pthread_sigmask(SIG_UNBLOCK, &set_, nullptr);
    std::raise(number);
  }

 private:
  sigset_t set_{};
};

// One run of a command under a lock.
class LockedRun {
 public:
  LockedRun(const Options& options, client::Client& client, client::LeaseHolder& holder,
            const LockSignals& signals)
      : options_(options),
        client_(client),
        holder_(holder),
        signals_(signals),
        lock_(options.arguments[0], holder, options.call()) {}

  // Success: the lock is held for long enough to begin, or a signal has come. kNotFound: another
  // one holds it, with --no-wait.
  Status acquire() {
    for (bool has_warned = false; (signal_ = signals_.take({})) == 0;) {
      const Result<bool> is_held =
          lock_.acquire(client_, options_.no_wait ? Duration() : kLockWaitStep);
      const Status status = is_held.status();
      if (is_held.ok() && is_held.value()) {
        if (net::EventLoop::read_clock() < term_at(holder_.state())) break;
      } else if (is_held.ok()) {
        if (options_.no_wait) return {StatusCode::kNotFound, ""};
        continue;
      } else if (options_.no_wait || !client::Lock::is_passing(status)) {
        return status.code() == StatusCode::kNotFound ? Status::unavailable(status.reason())
                                                      : status;
      } else if (!std::exchange(has_warned, true)) {
        write_error("lock: still trying: " + status.reason());
      }
      if ((signal_ = signals_.take(kLockLookStep)) != 0) break;
    }
    return {};
  }

  // The signal that ended the wait; 0: none did.
  int signal() const { return signal_; }

  ExitStatus run(std::vector<std::string> words) {
    const Result<std::unique_ptr<GuardedGroup>> group = GuardedGroup::start(
        {std::move(words),
         {{"RKV_FENCE", std::to_string(lock_.fence())}, {"RKV_LOCK_KEY", lock_.key()}}},
        kill_at(holder_.state()));
    if (group.ok()) return supervise(*group.value());
    write_error("lock: " + group.status().reason());
    return static_cast<ExitStatus>(group.status().code() == StatusCode::kNotFound ? kNoSuchProgram
                                                                                  : kCannotRun);
  }

 private:
  Duration term_time() const { return std::min(holder_.ttl() / kTermShare, kTermTimeMax); }
  TimePoint kill_at(const client::LeaseHolder::State& state) const {
    return state.safe_until + (Duration() - holder_.ttl() / kKillShare);
  }
  TimePoint term_at(const client::LeaseHolder::State& state) const {
    return kill_at(state) + (Duration() - term_time());
  }

  ExitStatus supervise(GuardedGroup& group) {
    std::string lost;  // why the command is being ended
    client::LeaseHolder::State state = holder_.state();
    while (true) {
      const std::optional<int> status = group.poll();
      const TimePoint now = net::EventLoop::read_clock();
      // The guard goes by the last state, so a later renewal cannot save the command.
      const bool was_late = now >= kill_at(state);
      state = holder_.state();
      if (lost.empty() && (was_late || (!status && (!state.ended.ok() || now >= term_at(state))))) {
        lost = !state.ended.ok() ? state.ended.reason() : "it could not be renewed in time";
        if (state.ended.ok() && !state.failure.ok()) lost += ": " + state.failure.reason();
        group.set_deadline(std::min(kill_at(state), now + term_time()));
        group.signal(SIGTERM);
        group.signal(SIGCONT);
      }
      if (status && lost.empty()) return static_cast<ExitStatus>(shell_status_of(*status));
      if (status) break;
      if (lost.empty()) group.set_deadline(kill_at(state));
      if (was_late) group.signal(SIGKILL);
      if (const int number = signals_.take(kLockLookStep); number != 0) group.signal(number);
    }
    write_error("lock: the command was ended, because the lock is lost: " + lost);
    return kExitUnknown;
  }

  const Options& options_;
  client::Client& client_;
  client::LeaseHolder& holder_;
  const LockSignals& signals_;
  client::Lock lock_;
  int signal_ = 0;
};

// Exit status 4 would say that the command has begun.
ExitStatus report_not_run(const Status& status) {
  const bool is_unknown = exit_status_of(status.code()) == kExitUnknown;
  return report("lock", is_unknown ? Status::unavailable(status.reason()) : status);
}

// If this fails, the next holder only has to wait for the end of the lease.
void release(client::Client& client, const client::LeaseHolder& holder, Duration timeout) {
  const Duration left = holder.safe_for();
  const Status status =
      client
          .call(client::Revoke{holder.id()},
                {.timeout = std::clamp(left, std::min(timeout, seconds(1)), timeout)})
          .status;
  if (status.ok() || status.code() == StatusCode::kNotFound) return;
  write_error("lock: not released, so it ends with its time to live: " + status.reason());
}

}  // namespace

ExitStatus run_lock(const Options& options, Session& session) {
  const std::string& name = options.arguments[0];
  std::vector<std::string> words(options.arguments.begin() + 1, options.arguments.end());
  if (words.size() > 1 && words.front() == "--") words.erase(words.begin());
  if (const Status status = client::Lock::check_name(name); !status.ok())
    return report_not_tried("lock", status);
  const Result<std::unique_ptr<client::Client>> client = session.lasting_client();
  if (!client.ok()) return report_not_tried("lock", client.status());
  const LockSignals signals;
  const Result<std::unique_ptr<client::LeaseHolder>> holder = client::LeaseHolder::grant(
      *client.value(), options.ttl.value_or(kLockTtlDefault), options.call());
  if (!holder.ok()) return report_not_run(holder.status());
  LockedRun run(options, *client.value(), *holder.value(), signals);
  const Status acquired = run.acquire();
  ExitStatus exit_status = kExitNotFound;
  if (acquired.code() == StatusCode::kNotFound) {
    write_error(fmt::format("lock: another one holds {}", on_one_line(name)));
  } else if (!acquired.ok()) {
    exit_status = report_not_run(acquired);
  } else if (run.signal() == 0) {
    exit_status = run.run(std::move(words));
  }
  release(*client.value(), *holder.value(), options.timeout);
  if (run.signal() != 0) signals.die_by(run.signal());
  return exit_status;
}

}  // namespace rkv::cli
