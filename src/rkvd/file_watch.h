#pragma once

#include <memory>
#include <string>

#include "base/env/timer.h"
#include "os/net/loop_timers.h"
#include "os/posix/task_thread.h"
#include "rkvd/node.h"
#include "server/datadir/replica_files.h"
#include "server/replica/manager.h"

namespace rkv::daemon {

// Notices that another program has removed files of a running replica. It then saves the state, and
// reports a problem. It also notices that the path of the data directory leads elsewhere. If that
// directory holds a replica, it restarts the daemon. Another thread looks at the path and the
// store; the log's disk looks at its own files. For the loop's thread.
class FileWatch {
 public:
  // All arguments must outlive the object.
  FileWatch(datadir::ReplicaFiles& files, replica::Manager& manager, const Node::Environment& node);
  ~FileWatch() { files_.set_loss_handler(nullptr); }
  FileWatch(const FileWatch&) = delete;
  FileWatch& operator=(const FileWatch&) = delete;

 private:
  void look_later();
  void follow_path(posix::DataPath::Target target);
  std::string problem() const;
  void take(const std::string& name, datadir::ReplicaFiles::Loss loss);

  datadir::ReplicaFiles& files_;
  replica::Manager& manager_;
  const Node::Environment& node_;
  std::string path_problem_;  // empty while the path leads here
  bool is_missing_ = false;   // the file that problem_ names
  std::string problem_;
  TimePoint problem_until_;
  net::LoopTimers timers_{files_.loop()};
  env::Timer timer_{timers_};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // posted tasks hold this weakly
  posix::TaskThread thread_;
};

}  // namespace rkv::daemon
