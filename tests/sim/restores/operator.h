#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>

#include "model/restore/messages.h"
#include "sim/restores/world.h"

namespace rkv::sim::restores {

// Takes the steps of `rkv restore`, again and again. It may die after each, and copies of its calls
// arrive late. It judges reports by the product's functions.
class Operator {
 public:
  explicit Operator(World& world) : world_(world) {}

  // Makes restores until this time.
  void run_until(TimePoint end);

 private:
  using Reports = std::map<ReplicaId, restore::Report>;
  enum class Callees { kAll, kDriver, kOthers };

  void plan(const Reports& reports);
  void stage(const Reports& reports);
  void send_part(std::uint64_t part);
  void commit(const Reports& reports);
  void replay_staging();
  void await_outcome(int polls);
  void give_up();
  void begin_later();

  // `next` gets the reports that have come. If one is missing, step() gives up instead.
  using Next = std::function<void(const Reports& reports)>;
  void call(Callees callees, const restore::Request& request, const Next& next);
  void step(Callees callees, const restore::Request& request, const Next& next);

  World& world_;
  TimePoint end_;
  restore::Plan plan_;
  std::size_t called_ = 0;  // members, by the last call()
};

}  // namespace rkv::sim::restores
