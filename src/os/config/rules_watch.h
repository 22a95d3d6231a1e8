#pragma once

#include <functional>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/env/timer.h"
#include "base/log.h"
#include "base/time.h"
#include "os/net/loop_timers.h"
#include "os/posix/task_thread.h"

namespace rkv::config {

// Files of access rules or users, and how they stood when they were last read. For the loop's
// thread.
class RuleFiles {
 public:
  // Make it just before the files are read, and anew for each reload. Empty paths are left out.
  explicit RuleFiles(std::vector<std::string> paths = {});

  // Whether a RulesWatch has seen a change that waits for a reload.
  bool are_newer() const { return are_newer_; }

 private:
  friend class RulesWatch;

  struct Stamp {
    std::map<std::string, std::string> links;  // the target of each link on the paths
    std::string files;                         // changes when one is written, replaced or removed
    bool has_special_file = false;             // such as a pipe, which cannot be read twice

    static Stamp of(const std::vector<std::string>& paths);
    bool has_link_swapped_since(const Stamp& earlier) const;
    bool operator==(const Stamp&) const = default;
  };

  std::vector<std::string> paths_;
  Stamp stamp_;
  bool are_newer_ = false;
};

// Reloads rules when a link on the path of one of their files gets another target, as Kubernetes
// does it. Any other change may be half of an edit, so it only logs that and marks the files as
// newer. A change counts once the files have rested between two looks. Another thread looks and
// reads, so that a file system that hangs holds up no call. For the loop's thread.
class RulesWatch {
 public:
  static constexpr Duration kLookInterval = seconds(1);

  // Puts what was read in force, or reports why it is wrong. It runs on the loop's thread.
  using Take = std::function<void()>;
  // Reads the files. It runs on the other thread.
  using Read = std::function<Take()>;

  // The references must outlive the object. It does nothing if there are no files.
  RulesWatch(net::EventLoop& loop, Logger& logger, RuleFiles& files, Read read);

 private:
  using Stamp = RuleFiles::Stamp;
  struct Look {
    Stamp last_read;  // RuleFiles::stamp_ when the look began
    Stamp seen;
    Take take;  // null unless it has read the files
  };

  void tick();
  void begin_look();
  void on_look(const Look& look);

  net::LoopTimers timers_;
  Logger& logger_;
  RuleFiles& files_;
  const Read read_;
  std::future<Look> next_look_;
  Stamp last_seen_;
  env::Timer timer_{timers_};
  std::optional<posix::TaskThread> thread_;  // last: its task uses read_
};

}  // namespace rkv::config
