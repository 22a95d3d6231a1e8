#pragma once

#include <optional>
#include <string>
#include <vector>

#include "attack.h"
#include "scene.h"
#include "target.h"

namespace rkv::attacks {

// The outcomes of one attack, one for each target at which it was run.
struct Line {
  const Attack* attack = nullptr;
  std::vector<std::pair<Kind, Outcome>> outcomes;
};

// Prints one line with the verdict, the figures, and the problem.
void print_outcome(const Attack& attack, Kind kind, const Outcome& outcome);

// Throws std::runtime_error unless the page has a table under the heading "Attacks".
void check_has_table(const std::string& path);

// Replaces that table by one line for every attack. Throws as above, or if the file cannot be
// written.
void write_table(const std::string& path, const std::vector<Line>& lines);

}  // namespace rkv::attacks
