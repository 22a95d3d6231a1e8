#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "part.h"
#include "state.h"

namespace rkv::linearizability {

// The sequential specification of one key without transactions. The key either does not exist, or
// has a value and a version that counts its puts since it was created. The number of a State
// identifies the value; equal values have equal numbers. Its version is also 0 if the recording has
// no versions.
class RegisterModel {
 public:
  // The search of one key needs neither of these, see search.cc.
  static constexpr bool kWantsUnused = false;
  static constexpr bool kDeepens = false;

  // `parts`: operations of one key that were not refused, and gets that were answered.
  explicit RegisterModel(const std::vector<Part>& parts);

  // The state after a part; nothing if the part cannot have happened in this state with its
  // outcome. A part without an answer is always possible.
  std::optional<State> apply(const State& state, std::size_t part) const;
  // Whether an answered part, with its answer, changes no state.
  bool changes_nothing(std::size_t part) const;
  // Unanswered parts with equal effects do the same in every state.
  std::uint64_t effect(std::size_t part) const;
  bool is_put(std::size_t part) const { return steps_[part].kind == Kind::kPut; }
  // Whether some candidate could come after this unanswered part, which changes the state to
  // `after`, perhaps after further ones. If the answer is no, no candidate can.
  bool may_help(std::size_t part, const State& after, const Blocked& blocked) const;
  // Whether the model has reached a limit of memory; it has none.
  bool is_full() const { return false; }

 private:
  struct Step {
    Kind kind = Kind::kPut;
    Outcome outcome = Outcome::kUnknown;   // never kRefused; kGet: never kUnknown
    std::uint32_t value = 0;               // kPut: the written value; kGet: the value that was read
    std::optional<std::uint64_t> version;  // the version in the answer
  };

  static std::optional<std::uint64_t> version_needed(const Step& step);

  std::vector<Step> steps_;  // one for each part
  bool counts_versions_ = false;
};

}  // namespace rkv::linearizability
