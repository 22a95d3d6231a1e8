#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/env/state_files.h"
#include "base/env/timers.h"
#include "base/random.h"
#include "sim/memory_store.h"
#include "sim/sim_store.h"

namespace rkv::sim {

// All copies of states that were made in a run. The one file of a copy names its place here.
struct StateCopy {
  SharedState state;
  bool is_damaged = false;  // the check of its receiver finds that
};
using StateCopies = std::vector<StateCopy>;

// The files of states at one process: the copies that it makes, and the one that it receives.
class SimStates final : public env::StateSource, public env::StateSink {
 public:
  struct Environment {
    const StateImage& image;
    bool is_damaged = false;  // the image, in a way that only a receiver finds
    SharedState& received;    // on disk: the next start takes it
    StateCopies& copies;
    env::Timers& timers;
    Random& random;
  };
  explicit SimStates(const Environment& environment) : environment_(environment) {}

  void make_copy(CopyDone done) override;
  void read(std::size_t file, std::uint64_t offset, std::size_t size, ReadDone done) override;
  void drop_copy() override {}

  void begin(const env::StateFiles& files, BeginDone done) override;
  void append(std::size_t file, std::string part, Done done) override;
  void finish(Done done) override;

 private:
  Duration draw_time();

  const Environment environment_;
  std::size_t arriving_ = 0;  // its place among the copies
};

}  // namespace rkv::sim
