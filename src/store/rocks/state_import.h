#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/state_files.h"
#include "os/posix/task_thread.h"

namespace rkv::storage {

// Where a replica keeps its state, and a state that it receives. All on one disk.
struct StateFolders {
  std::string store;     // the present state
  std::string received;  // files of a state that arrives
  std::string next;      // a received state that takes the place of the present one
};

// Receives the state of another replica. A file is kept under its hash, so what has arrived stays
// of use for a later copy, and after a restart.
class StateImport final : public env::StateSink {
 public:
  // `post` runs a task on the loop's thread, later.
  StateImport(StateFolders folders, std::function<void(std::function<void()> task)> post);

  void begin(const env::StateFiles& files, BeginDone done) override;
  void append(std::size_t file, std::string part, Done done) override;
  void finish(Done done) override;

 private:
  void run(std::function<Status()> task, Done done);
  Result<std::vector<std::uint64_t>> expect(env::StateFiles files);
  Status take(std::size_t file, const std::string& part);
  Status complete(const env::StateFile& file);
  Status assemble();
  std::string path_of(const env::StateFile& file) const;
  std::string path_of_part(const env::StateFile& file) const { return path_of(file) + ".part"; }

  const StateFolders folders_;
  const std::function<void(std::function<void()>)> post_;
  env::StateFiles expected_;  // used by the thread only
  posix::TaskThread thread_;  // last: it uses everything above
};

// Metadata of a received state: its position, 8 bytes. The log does not belong to the state up to
// there (protocol::Recovery).
constexpr std::string_view kReceivedName = "received";
// Metadata of a state that must not be used, because it was damaged: it waits for another one.
constexpr std::string_view kLostName = "lost";

// Metadata of a replica that has no vote yet, and no writes of its own: every received state takes
// the place of its state. Empty: it has its vote.
constexpr std::string_view kNewcomerName = "newcomer";

// Puts a state that StateImport has finished in the place of the present one, unless that one is as
// new. What the replica knows of itself stays. Call it at each start, before the store is opened. A
// crash at any point leaves one of the two states, whole. Returns whether a state was installed.
Result<bool> install_received_state(const StateFolders& folders);

}  // namespace rkv::storage
