#include "rkvd/file_watch.h"

#include <fmt/format.h>

#include "model/cluster/reasons.h"

namespace rkv::daemon {
namespace {

constexpr Duration kStoreLookInterval = seconds(2);
constexpr Duration kPastLossShown = seconds(3600);
// A file that is still missing is reported again at each look.
constexpr Duration kLossShown = seconds(10);

using Loss = datadir::ReplicaFiles::Loss;

std::string remedy(Loss loss, bool is_paxos) {
  const std::string advice = ": keep that program out of the data directory";
  if (loss == Loss::kMended) return ", and rkvd has written its data again" + advice;
  if (loss == Loss::kHarmless) return ", which costs no key" + advice;
  return fmt::format(
      ", so this replica may not start again: run 'rkv backup FILE{}' before it stops",
      is_paxos ? "" : " --consistency eventual");
}

}  // namespace

FileWatch::FileWatch(datadir::ReplicaFiles& files, replica::Manager& manager, Metrics& metrics)
    : files_(files), manager_(manager) {
  files.set_loss_handler([this](const std::string& name, Loss loss) { take(name, loss); });
  metrics.add_problem([this] { return timers_.now() < problem_until_ ? problem_ : std::string(); },
                      Metric::Shown::kOverTcp);
  look_later();
}

void FileWatch::look_later() {
  timer_.start(kStoreLookInterval, [this] {
    thread_.run([this, alive = std::weak_ptr(alive_)] {
      files_.look_for_losses();
      files_.loop().post([this, alive] {
        if (!alive.expired()) look_later();
      });
    });
  });
}

void FileWatch::take(const std::string& name, Loss loss) {
  const TimePoint now = timers_.now();
  const bool is_open = loss == Loss::kOpen;
  if (is_missing_ && now < problem_until_) {
    if (is_open) problem_until_ = now + kLossShown;
    return;
  }
  is_missing_ = is_open;
  problem_ = kFileWasRemoved + name + remedy(loss, files_.has_common_log());
  problem_until_ = now + (is_open ? kLossShown : kPastLossShown);
  files_.logger().error("{}", problem_);
  files_.logger().note(Logger::Tone::kTrouble, kFileWasRemoved + name);
  manager_.save_soon();
}

}  // namespace rkv::daemon
