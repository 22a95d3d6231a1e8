#include "rkvd/file_watch.h"

#include <utility>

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

FileWatch::FileWatch(datadir::ReplicaFiles& files, replica::Manager& manager,
                     const Node::Environment& node)
    : files_(files), manager_(manager), node_(node) {
  files.set_loss_handler([this](const std::string& name, Loss loss) { take(name, loss); });
  node.metrics.add_problem([this] { return problem(); }, Metric::Shown::kOverTcp);
  look_later();
}

void FileWatch::look_later() {
  timer_.start(kStoreLookInterval, [this] {
    thread_.run([this, alive = std::weak_ptr(alive_)] {
      const posix::DataPath::Target target = node_.data_path.look();
      if (target != posix::DataPath::Target::kOtherReplica) files_.look_for_losses();
      files_.loop().post([this, alive, target] {
        if (alive.expired()) return;
        look_later();
        follow_path(target);
      });
    });
  });
}

void FileWatch::follow_path(posix::DataPath::Target target) {
  using enum posix::DataPath::Target;
  if (target == kOtherReplica) {
    return node_.restart_at_once("the path of the data directory leads to another replica now");
  }
  if (target == kHere) return path_problem_.clear();
  const std::string problem =
      fmt::format("{}or hidden the data directory {}. The data is in {}{}", kFileWasRemoved,
                  files_.directory().name(), node_.data_path.whereabouts(),
                  remedy(Loss::kOpen, files_.has_common_log()));
  if (std::exchange(path_problem_, problem) == problem) return;
  files_.logger().error("{}", problem);
  files_.logger().note(Logger::Tone::kTrouble, "the data directory is not at its path any more");
}

// A removed directory is reported by its first missing file.
std::string FileWatch::problem() const {
  const bool is_current = timers_.now() < problem_until_;
  return is_current && (is_missing_ || path_problem_.empty()) ? problem_ : path_problem_;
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
