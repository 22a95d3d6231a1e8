#include "sim/sim_states.h"

#include <utility>

#include "sim/draw.h"

namespace rkv::sim {

// Mostly short, and sometimes as long as a large state takes.
Duration SimStates::draw_time() {
  constexpr double kLong = 0.1;
  const bool is_long = draw_chance(environment_.random, kLong);
  return draw_exponential(environment_.random, is_long ? seconds(2) : milliseconds(10));
}

void SimStates::make_copy(CopyDone done) {
  const env::StateFile file{std::to_string(environment_.copies.size()), 1, {}};
  const env::StateFiles files{0, environment_.image.position(), {file}};
  environment_.copies.push_back({environment_.image.copy(), environment_.is_damaged});
  environment_.timers.after(draw_time(), [files, done = std::move(done)] { done(files); });
}

void SimStates::read(std::size_t /*file*/, std::uint64_t /*offset*/, std::size_t size,
                     ReadDone done) {
  environment_.timers.after(draw_time(),
                            [size, done = std::move(done)] { done(std::string(size, 's')); });
}

void SimStates::begin(const env::StateFiles& files, BeginDone done) {
  arriving_ = std::stoul(files.files.front().name);
  environment_.received = nullptr;
  environment_.timers.after({}, [done = std::move(done)] { done(std::vector<std::uint64_t>{0}); });
}

void SimStates::append(std::size_t /*file*/, std::string /*part*/, Done done) {
  environment_.timers.after({}, [done = std::move(done)] { done({}); });
}

void SimStates::finish(Done done) {
  environment_.timers.after(draw_time(),
                            [this, copy = environment_.copies[arriving_], done = std::move(done)] {
                              if (copy.is_damaged)
                                return done(Status::internal("a checksum is wrong"));
                              environment_.received = copy.state;
                              done({});
                            });
}

}  // namespace rkv::sim
