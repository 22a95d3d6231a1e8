#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "closed_loop.h"
#include "floor.h"

namespace rkv::bench {

// What was measured with clusters of one size, as text: medians of the runs.
class Report {
 public:
  explicit Report(std::size_t replicas);

  // Prints the line of a system; `runs` has at least one.
  void add(const std::string& system, const LoadPlan& plan, const std::vector<LoadResult>& runs);
  void add_floor(const Floor& floor) { floors_.push_back(floor); }
  // Ends the table, with the medians of the floors if there are any.
  void print_floor() const;

 private:
  std::vector<Floor> floors_;
};

// What one run measured, as a line of JSON.
std::string to_json(std::size_t replicas, const std::string& system, const LoadPlan& plan,
                    const LoadResult& result);
std::string to_json(std::size_t replicas, const Floor& floor);

}  // namespace rkv::bench
