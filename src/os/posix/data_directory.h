#pragma once

#include <string>

#include "base/status.h"

namespace rkv::posix {

// A replica's data directory. While the object lives, this process holds an exclusive lock on the
// file `lock` in it. That file contains the process id of its owner.
class DataDirectory {
 public:
  enum class Content {
    kEmpty,
    kUnfinished,  // a first start was interrupted: no other replica has relied on the content
    kUnfinishedRestore,  // the same, and that start had --restore
    kReplica,            // it may have lost its store, or its log
  };

  // Makes a directory the working directory. Creates it first if it is missing and `may_create` is
  // true. `name` stands for it in the reason of a failure, here and below.
  static Status make_current(const std::string& path, const std::string& name, bool may_create);
  // Opens the working directory, and closes the replica's files to other users. Fails if it is in
  // use by another process, or holds other files than those of a replica. The reason names the
  // directory and the remedy.
  static Result<DataDirectory> open_current(const std::string& name) { return open(".", name); }
  // The same for a directory within that one, which it creates if it is missing.
  static Result<DataDirectory> create(const std::string& path);

  // The content of an existing directory, without a lock. Fails as open_current() does for other
  // files.
  static Result<Content> look_at(const std::string& path, const std::string& name);
  static bool holds_replica(const std::string& path);

  DataDirectory(DataDirectory&& other) noexcept;
  DataDirectory& operator=(DataDirectory&&) = delete;
  ~DataDirectory();

  // The content of the directory when it was opened.
  Content content() const { return content_; }
  // For messages. All paths are relative to the working directory: see DataPath.
  const std::string& name() const { return name_; }
  const std::string& path() const { return path_; }
  // The folder of the store, and whether a store was made there.
  std::string store_path() const { return path_ + "/store"; }
  bool has_store() const;
  // A store that is about to take the place of the present one, the files of a state that arrives,
  // and those of a state that is sent.
  std::string next_store_path() const { return path_ + "/store.next"; }
  std::string received_state_path() const { return path_ + "/received"; }
  std::string sent_state_path() const { return path_ + "/sent"; }
  // The replica that `rkv restore` builds, before and after the decision. It takes the second name
  // if a person has put files under the first one.
  std::string staged_path() const { return path_ + "/restore"; }
  std::string other_staged_path() const { return path_ + "/restore.staged"; }
  std::string decided_path() const { return path_ + "/restore.decided"; }
  // Makes the next open of the store read its list of tables and the end of its log from the disk,
  // not from memory that a failed write has left: see forget_cached(). The tables themselves need
  // no such care: the store lists them only once they are durable.
  Status forget_cached_store() const;
  // The folder of the log, for a replica that has one. make_log_folder() creates it durably.
  std::string log_path() const { return path_ + "/log"; }
  bool has_log_folder() const;
  Status make_log_folder() const;
  // Call these before and after creating a replica.
  Status begin_replica(bool is_restore) const;
  Status finish_replica() const;
  // Whether a replica has started here. note_start() records that durably. Releases before 0.5.0
  // do not record it.
  bool has_started() const;
  Status note_start() const;

 private:
  DataDirectory(std::string path, std::string name, int lock, Content content)
      : path_(std::move(path)), name_(std::move(name)), lock_(lock), content_(content) {}
  static Result<DataDirectory> open(const std::string& path, const std::string& name);

  std::string path_;
  std::string name_;
  int lock_ = -1;
  Content content_ = Content::kEmpty;
};

}  // namespace rkv::posix
