#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/env/disk.h"
#include "base/random.h"
#include "base/time.h"

namespace rkv::sim {

// Faults of a simulated disk. By default there are none.
struct DiskFaults {
  Duration delay_min = microseconds(50);   // of each change
  Duration delay_mean = microseconds(85);  // must be at least delay_min
  std::uint32_t stall_per_million = 0;     // changes that take a long time
  Duration stall_max = seconds(5);

  std::uint64_t bytes_per_second = 0;  // write rate; 0: no limit

  // Changes that fail. After a failure all changes fail, until the disk is restarted.
  std::uint32_t error_per_million = 0;
  // The number of the change that fails. The first change of the disk has number 1, as in
  // counters().changes. 0: none.
  std::uint64_t failing_change = 0;

  // The most bytes that all files may have together; creating more fails.
  std::uint64_t capacity = UINT64_MAX;
};

// Counts operations and faults.
struct DiskCounters {
  std::uint64_t changes = 0;  // changes that were started
  std::uint64_t creates = 0;
  std::uint64_t writes = 0;
  std::uint64_t renames = 0;
  std::uint64_t removes = 0;
  std::uint64_t bytes_written = 0;

  std::uint64_t stalls = 0;
  std::uint64_t errors = 0;  // including out_of_space
  std::uint64_t out_of_space = 0;
  std::uint64_t crashes = 0;
  std::uint64_t writes_kept = 0;  // at a crash: writes that were kept although they were not
                                  // durable yet
  std::uint64_t writes_dropped = 0;
  std::uint64_t writes_torn = 0;
  std::uint64_t creates_torn = 0;  // at a crash: the file exists, but is shorter or not durable
  std::uint64_t flipped_bits = 0;
  std::uint64_t rotten_sectors = 0;
};

// A disk in memory. It knows which data of each file is durable and which changes are under way. At
// a crash, each change under way is kept, dropped or torn. Its behaviour depends only on its Random
// and on the schedule.
class SimDisk final : public env::Disk {
 public:
  // Runs a task after a simulated delay.
  using Schedule = std::function<void(Duration delay, std::function<void()> task)>;
  // The content of each file, by name.
  using Image = std::map<std::string, std::string>;

  // `random` must outlive the disk.
  SimDisk(Random& random, Schedule schedule);
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;

  Result<std::vector<std::string>> list() override;
  Result<Content> read(const std::string& name) override;
  void create(const std::string& name, std::size_t size, Done done) override;
  void write(const std::string& name, std::size_t offset, std::string bytes, Done done) override;
  void rename(const std::string& name, const std::string& new_name, Done done) override;
  void remove(const std::string& name, Done done) override;
  void examine(std::function<void()> read, Done done) override;
  void read_aside(std::function<void()> read, Done done) override;
  Result<std::string> read_part(const std::string& name, std::size_t offset,
                                std::size_t size) const override;
  std::uint64_t free_bytes() override;

  DiskFaults& faults() { return faults_; }
  const DiskCounters& counters() const { return counters_; }

  // Simulates a power failure. Pending callbacks never run. Each write that was not durable is
  // kept, dropped, or kept in some sectors; the same goes for files that were being created or
  // removed. Ends an error of the disk.
  void crash();
  // Ends the process, but not the machine. Pending callbacks never run. All requested changes are
  // made, but are not durable before they are read.
  void kill();

  // Damages durable data: flips a bit (0 to 7) of a byte.
  void flip_bit(const std::string& name, std::size_t offset, unsigned bit);
  // Damages a random sector, among those of all files that are not zero: one bit, some bytes, or
  // all. False if there is none.
  bool rot();

  // The durable data.
  Image image() const;
  void set_image(const Image& image);

 private:
  enum class Kind { kCreate, kWrite, kRename, kRemove };
  struct Change {
    Kind kind = Kind::kCreate;
    std::size_t offset = 0;
    std::size_t size = 0;  // for the creation of a file
    std::string bytes;     // to write, or the new name
    Done done;
    bool fails = false;
  };
  struct File {
    bool exists = false;
    std::string content;         // durable
    std::deque<Change> changes;  // under way, in order
    bool busy = false;           // the first of these changes is scheduled
  };

  void submit(const std::string& name, Change change);
  void begin_next(const std::string& name);
  void finish_first(const std::string& name);
  Status try_change(File& file, const std::string& name, const Change& change);
  Duration draw_delay();
  bool draw(std::uint32_t per_million) { return random_.below(1'000'000) < per_million; }
  void apply(File& file, const Change& change);
  void tear(File& file, const Change& change);
  void forget_callbacks();
  std::uint64_t used() const;

  Random& random_;
  const Schedule schedule_;
  DiskFaults faults_;
  DiskCounters counters_;
  std::map<std::string, File> files_;
  bool broken_ = false;
  // Scheduled tasks hold a weak pointer to it. It is replaced when the power fails or the process
  // ends.
  std::shared_ptr<bool> power_;
};

}  // namespace rkv::sim
