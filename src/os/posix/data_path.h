#pragma once

#include <string>

#include "base/status.h"

namespace rkv::posix {

// The path of --data-dir. A path can come to lead to another directory while rkvd runs, as when a
// volume is mounted late. So rkvd makes the directory its working directory, and names all its
// files relative to that. They then stay in the directory that it has locked. A process has one
// such object.
class DataPath {
 public:
  // A relative `name` counts from the present working directory.
  explicit DataPath(std::string name);

  // Changes to the directory to which the path leads, and creates it first if it is missing and
  // `may_create` is true. But it leaves a replica only for another one, so a later start of this
  // process goes on with a directory that was moved or hidden. No file of a replica may be open.
  Status enter(bool may_create);

  // Where the path leads now, after enter(). It blocks on the disk. For any thread.
  enum class Target { kHere, kOtherReplica, kNoReplica };
  Target look() const;

  // For messages: where the working directory is, if the path does not lead there.
  std::string whereabouts() const;
  // The same for the last replica that enter() has left for another one. Empty: none.
  const std::string& left_replica() const { return left_replica_; }

 private:
  const std::string name_;
  const std::string absolute_;
  bool has_entered_ = false;
  std::string left_replica_;
};

}  // namespace rkv::posix
