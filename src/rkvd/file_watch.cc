#include "rkvd/file_watch.h"

#include <fmt/format.h>

#include "model/cluster/reasons.h"

namespace rkv::daemon {
namespace {

constexpr Duration kStoreLookInterval = seconds(2);
constexpr Duration kMendedLossShown = seconds(3600);
// A file that is still missing is reported again at each look.
constexpr Duration kLossShown = seconds(10);

std::string remedy(bool is_back, bool is_paxos) {
  if (is_back)
    return ", and rkvd has written its data again: keep that program out of the data directory";
  return fmt::format(
      ", so this replica may not start again: run 'rkv backup FILE{}' before it stops",
      is_paxos ? "" : " --consistency eventual");
}

}  // namespace

FileWatch::FileWatch(datadir::ReplicaFiles& files, replica::Manager& manager, Metrics& metrics)
    : files_(files), manager_(manager) {
  files.set_loss_handler([this](const std::string& name, bool is_back) { take(name, is_back); });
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

void FileWatch::take(const std::string& name, bool is_back) {
  const TimePoint now = timers_.now();
  if (is_missing_ && now < problem_until_) {
    if (!is_back) problem_until_ = now + kLossShown;
    return;
  }
  is_missing_ = !is_back;
  problem_ = kFileWasRemoved + name + remedy(is_back, files_.has_common_log());
  problem_until_ = now + (is_back ? kMendedLossShown : kLossShown);
  files_.logger().error("{}", problem_);
  files_.logger().note(Logger::Tone::kTrouble, kFileWasRemoved + name);
  manager_.save_soon();
}

}  // namespace rkv::daemon
