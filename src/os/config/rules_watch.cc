#include "os/config/rules_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

namespace rkv::config {
namespace {

// Also those on the way to another link's target.
std::map<std::string, std::string> links_on(const std::vector<std::string>& paths) {
  constexpr std::size_t kLinksMax = 100;
  std::map<std::string, std::string> links;
  std::vector<std::filesystem::path> left(paths.begin(), paths.end());
  while (!left.empty() && links.size() < kLinksMax) {
    const std::filesystem::path path = std::move(left.back());
    left.pop_back();
    std::filesystem::path walked;
    for (const std::filesystem::path& part : path) {
      walked /= part;
      std::error_code error;
      const std::filesystem::path target = std::filesystem::read_symlink(walked, error);
      if (!error && links.emplace(walked, target).second) {
        left.push_back(walked.parent_path() / target);
      }
    }
  }
  return links;
}

}  // namespace

RuleFiles::RuleFiles(std::vector<std::string> paths) : paths_(std::move(paths)) {
  std::erase(paths_, "");
  stamp_ = Stamp::of(paths_);
}

// It leaves out the time of the last chmod or chown: a kubelet may repeat those on unchanged files.
RuleFiles::Stamp RuleFiles::Stamp::of(const std::vector<std::string>& paths) {
  Stamp stamp;
  stamp.links = links_on(paths);
  for (const std::string& path : paths) {
    struct stat facts = {};
    if (stat(path.c_str(), &facts) == 0 && !S_ISREG(facts.st_mode)) {
      stamp.has_special_file = true;
      continue;
    }
    stamp.files += fmt::format("{} {} {} {}.{}\n", facts.st_dev, facts.st_ino, facts.st_size,
                               facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec);
  }
  return stamp;
}

bool RuleFiles::Stamp::has_link_swapped_since(const Stamp& earlier) const {
  return std::ranges::any_of(links, [&earlier](const auto& link) {
    const auto found = earlier.links.find(link.first);
    return found != earlier.links.end() && found->second != link.second;
  });
}

RulesWatch::RulesWatch(net::EventLoop& loop, Logger& logger, RuleFiles& files, Read read)
    : timers_(loop), logger_(logger), files_(files), read_(std::move(read)) {
  if (!files_.paths_.empty()) tick();
}

void RulesWatch::tick() {
  timer_.start(kLookInterval, [this] { tick(); });
  if (next_look_.valid()) {
    if (next_look_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    on_look(next_look_.get());
  }
  begin_look();
}

void RulesWatch::begin_look() {
  const auto done = std::make_shared<std::promise<Look>>();
  next_look_ = done->get_future();
  if (!thread_) thread_.emplace();
  thread_->run(
      [this, done, paths = files_.paths_, last_read = files_.stamp_, last_seen = last_seen_] {
        Look look = {last_read, Stamp::of(paths), nullptr};
        if (look.seen == last_seen && look.seen.has_link_swapped_since(last_read) &&
            !look.seen.has_special_file) {
          look.take = read_();
          look.seen = Stamp::of(paths);  // they may have changed during the read
        }
        done->set_value(std::move(look));
      });
}

void RulesWatch::on_look(const Look& look) {
  const bool has_rested = std::exchange(last_seen_, look.seen) == look.seen;
  const bool was_reloaded_meanwhile = look.last_read != files_.stamp_;
  if (!has_rested || was_reloaded_meanwhile) return;
  const std::string names = fmt::format("{}", fmt::join(files_.paths_, " or "));
  if (look.take) {
    files_.stamp_ = look.seen;
    files_.are_newer_ = false;
    logger_.info("a link on the path of {} was swapped: reloading", names);
    return look.take();
  }
  const bool are_newer = look.seen.files != files_.stamp_.files;
  if (are_newer && !files_.are_newer_) {
    logger_.warning("{} is newer than what is in force; reload with SIGHUP", names);
  }
  files_.are_newer_ = are_newer;
}

}  // namespace rkv::config
