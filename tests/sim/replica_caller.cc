#include "sim/replica_caller.h"

#include <cstddef>

#include "sim/draw.h"

namespace rkv::sim {

ReplicaCaller::ReplicaCaller(Scheduler& scheduler, std::vector<Replica*> replicas,
                             std::uint64_t seed, Duration slowness)
    : replicas_(std::move(replicas)),
      slowness_(slowness),
      random_(seed),
      at_client_(scheduler, nullptr) {
  for (Replica* const replica : replicas_) {
    at_replica_.push_back(std::make_unique<Tasks>(scheduler, replica));
  }
}

Duration ReplicaCaller::draw_delay() {
  return microseconds(50) + draw_exponential(random_, microseconds(200));
}

void ReplicaCaller::call(Duration patience, Serve serve, const Task& failed) {
  const auto end_after = [this, has_ended = std::make_shared<bool>(false)](Duration delay,
                                                                           Task then) {
    after(delay, [has_ended, then = std::move(then)] {
      if (!std::exchange(*has_ended, true)) then();
    });
  };
  end_after(patience + slowness_, failed);
  const std::size_t index = random_.below(replicas_.size());
  at_replica_[index]->after(
      draw_delay(), [this, index, end_after, failed, serve = std::move(serve)] {
        constexpr Duration kRefusalTime = milliseconds(50);  // with the client's rest after it
        Replica& replica = *replicas_[index];
        if (!replica.running() || !replica.serves_clients()) return end_after(kRefusalTime, failed);
        serve(replica, [this, end_after](Task then) { end_after(draw_delay(), std::move(then)); });
      });
}

void ReplicaCaller::after(Duration delay, Replica& replica, Task task) {
  at_replica_[replica.id().value - 1]->after(
      delay, [&replica, process = replica.incarnation(), task = std::move(task)] {
        if (replica.running() && replica.incarnation() == process) task();
      });
}

}  // namespace rkv::sim
