#pragma once

#include <array>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/env/disk.h"
#include "base/time.h"
#include "os/posix/held_files.h"

namespace rkv::posix {

// The files of a directory. The disk's own thread executes the requests in order. Successive writes
// to one file share a sync. A new file is written in pieces between other writes, so that they do
// not wait for it. After the first failure the disk is not touched again, and all requests fail
// with the same reason.
//
// Small writes bypass the page cache (O_DIRECT), which makes their sync faster. They are synced all
// the same, since the disk has a cache too. If the file system or the sector size refuses that, all
// writes go through the page cache.
class PosixDisk final : public env::Disk {
 public:
  static constexpr std::size_t kCreatePieceSize = std::size_t{1} << 20;  // bytes
  static constexpr std::size_t kOpenFilesMax = 4;
  static constexpr std::size_t kDirectSizeMax = std::size_t{64} << 10;  // bytes of a small write

  struct Options {
    std::string directory;  // must exist
    // Runs a task on the caller's thread, later. Called from the disk's thread until the disk is
    // destroyed.
    std::function<void(std::function<void()> task)> post;
    // Gets the time of each write with its sync, on the disk's thread. May be empty.
    std::function<void(Duration took)> synced = {};
    // Gets the name of each file that another program has removed, on the disk's thread. It comes
    // again each second until the file is back. Empty: the disk does not look for such files.
    std::function<void(const std::string& name, bool is_back)> removed = {};
  };
  // Fails, naming the directory, if it cannot be opened.
  static Result<std::unique_ptr<PosixDisk>> open(const Options& options);
  // Waits until all requests are done. Drops the callbacks that have not run by then.
  ~PosixDisk() override;
  PosixDisk(const PosixDisk&) = delete;
  PosixDisk& operator=(const PosixDisk&) = delete;

  Result<std::vector<std::string>> list() override;
  Result<Content> read(const std::string& name) override;
  void create(const std::string& name, std::size_t size, Done done) override;
  void write(const std::string& name, std::size_t offset, std::string bytes, Done done) override;
  void rename(const std::string& name, const std::string& new_name, Done done) override;
  void remove(const std::string& name, Done done) override;
  void examine(std::function<void()> read, Done done) override;
  // On a thread of its own.
  void read_aside(std::function<void()> read, Done done) override;
  Result<std::string> read_part(const std::string& name, std::size_t offset,
                                std::size_t size) const override;
  // Asks the file system at most every 100 ms, and after each removal.
  std::uint64_t free_bytes() override;

 private:
  struct Job {
    enum class Kind { kCreate, kWrite, kRename, kRemove, kExamine };
    Kind kind = Kind::kCreate;
    std::string name;
    std::size_t position = 0;  // of a write: its offset; of a creation: the bytes done
    std::size_t size = 0;      // of a creation
    std::string bytes;         // of a write; of a renaming: the new name
    Done done;
    std::function<void()> read = {};  // of an examination
  };

  struct OpenFile {
    int buffered = -1;  // descriptor
    int direct = -1;    // one with O_DIRECT; -1: there is none yet
    std::size_t size = 0;
  };
  struct alignas(4096) DirectBuffer {
    std::array<char, kDirectSizeMax> bytes;
  };

  PosixDisk(const Options& options, int directory);
  std::string path(const std::string& name) const { return directory_path_ + "/" + name; }
  Result<Content> read_open(int file, const std::string& name) const;
  Status failure(const std::string& what, const std::string& name, int error) const;
  Status sync_directory() const;
  Status sync_old_folder() const;
  Status list_folder(std::string_view folder, std::vector<std::string>& names) const;

  void submit(Job job);
  void run();
  std::optional<std::vector<Job>> take_jobs();
  void put_files_back();
  void work_at(std::vector<Job> jobs);
  void create_piece();
  void finish(Done done, const Status& status);

  Result<OpenFile*> open_file(const std::string& name);
  void close_file(const std::string& name);
  Status write_at(int file, const std::string& name, std::string_view bytes, std::size_t offset);
  Result<std::size_t> write_directly(OpenFile& file, const Job& job);
  Status write_all(const std::vector<Job>& jobs);
  Status begin_file(const std::string& name);
  Status fill_piece(Job& job);
  Status rename_file(const std::string& name, const std::string& new_name);
  Status remove_file(const std::string& name);

  const std::string directory_path_;
  const int directory_;  // descriptor
  const std::function<void(std::function<void()>)> post_;
  const std::function<void(Duration)> synced_;
  const std::function<void(const std::string&, bool)> removed_;
  HeldFiles held_{directory_path_, directory_};  // those that it has read or made

  // Of the caller's thread:
  std::uint64_t free_bytes_ = 0;
  std::optional<std::chrono::steady_clock::time_point> free_bytes_read_;
  std::future<void> aside_;  // the last read_aside()

  // Of the disk's thread:
  std::map<std::string, OpenFile> open_files_;
  // Null once a direct write was refused.
  std::unique_ptr<DirectBuffer> direct_buffer_ = std::make_unique<DirectBuffer>();
  std::optional<Job> creation_;
  Status failed_;
  std::chrono::steady_clock::time_point next_look_;  // for removed files

  std::mutex mutex_;
  std::condition_variable changed_;
  // Under mutex_:
  std::deque<Job> jobs_;
  bool stop_ = false;

  // Posted tasks hold this weakly: none runs after the disk is gone.
  std::shared_ptr<bool> alive_;
  std::thread thread_;  // last: it uses everything above
};

}  // namespace rkv::posix
