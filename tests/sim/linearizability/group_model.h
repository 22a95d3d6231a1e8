#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "part.h"
#include "state.h"
#include "text_table.h"

namespace rkv::linearizability {

// The sequential specification of several keys that transactions touch together, or of one key with
// transactions. A key either does not exist, or has a value and a version that counts its changes
// since it was created. The number of a State identifies the state of all keys; its version is not
// used.
//
// The model does not know slots: an answered transaction that compares slots may have failed for
// that reason, with any state of the keys. (sequential.h checks the slots.)
class GroupModel {
 public:
  // See search.cc.
  static constexpr bool kWantsUnused = true;
  static constexpr bool kDeepens = true;

  // `parts`: operations that were not refused, and reads that were answered. An answered
  // transaction has a result for each step of the branch that ran; an unanswered one that compares
  // slots has only the branch that it may have run. Removing a range removes those of its keys that
  // the other operations name.
  explicit GroupModel(const std::vector<Part>& parts);
  GroupModel(const GroupModel&) = delete;
  GroupModel& operator=(const GroupModel&) = delete;

  // The state after a part; nothing if the part cannot have happened in this state with its
  // outcome. A part without an answer is always possible, and does what its branch does in this
  // state.
  std::optional<State> apply(const State& state, std::size_t part);
  // Whether an answered part, with its answer, changes no state.
  bool changes_nothing(std::size_t part) const { return actions_[part].changes_nothing; }
  // Unanswered parts with equal effects do the same in every state.
  std::uint64_t effect(std::size_t part) const { return actions_[part].effect; }
  bool is_put(std::size_t) const { return false; }
  // Whether some candidate could come after this unanswered part, which changes the state to
  // `after`, perhaps after further unused ones. If the answer is no, no candidate can.
  bool may_help(std::size_t part, const State& after, const Blocked& blocked);
  // Whether the states and texts have reached their limit. Results stay correct, but need too much
  // memory.
  bool is_full() const;

  // The state of these keys as readable text.
  std::string to_text(const State& state, const std::vector<std::string>& keys) const;

 private:
  using KeyNumber = std::uint32_t;

  // The state of one key.
  struct Cell {
    TextNumber value = TextTable::kAbsent;
    std::uint64_t version = 0;  // also 0 if the recording has no version
    bool operator==(const Cell&) const = default;
  };
  struct NumberedCompare {
    const Compare* compare = nullptr;
    KeyNumber key = 0;
    TextNumber value = 0;
  };
  struct NumberedStep {
    Step::Kind kind = Step::Kind::kGet;
    KeyNumber key = 0;
    TextNumber value = 0;
    std::int64_t amount = 0;
    const StepResult* told = nullptr;            // null: there was no answer
    TextNumber value_told = TextTable::kAbsent;  // for a get; kAbsent: no value was returned
    std::vector<KeyNumber> range;                // kDelRange: its keys, in order
  };
  // The version that a key must have had before an answered operation, according to the answer.
  struct Need {
    KeyNumber key = 0;
    std::uint64_t version = 0;
  };
  // An operation with keys and texts as numbers; every operation is a transaction here.
  struct Action {
    bool answered = false;
    bool succeeded = false;       // as in the answer
    bool compares_slots = false;  // which may be the reason why it did not succeed
    bool changes_nothing = false;
    std::uint64_t effect = 0;
    std::vector<NumberedCompare> compares;
    std::vector<NumberedStep> then;
    std::vector<NumberedStep> otherwise;
    std::vector<Need> needs;         // for an answered operation: one for each key whose version
                                     // was returned
    bool needs_all = false;          // `needs` has all its keys
    std::vector<KeyNumber> writes;   // for an unanswered operation: keys that it may create or
                                     // change
    std::vector<KeyNumber> removes;  // and keys that it may remove
  };
  // The request and the answer of an operation, as a transaction.
  struct Wording {
    Transaction transaction;
    TransactionResult result;
  };
  struct CellsHash {
    const GroupModel* model;
    std::size_t operator()(std::uint32_t state) const;
  };
  struct CellsEqual {
    const GroupModel* model;
    bool operator()(std::uint32_t a, std::uint32_t b) const;
  };

  static Wording wording_of(const Part& part);
  void look_through(const std::vector<Part>& parts);
  KeyNumber number_of(const std::string& key);
  std::vector<KeyNumber> keys_in(const Range& range) const;
  TextNumber value_number(KeyNumber key, const std::string& value);
  std::vector<NumberedStep> numbered(const std::vector<Step>& steps,
                                     const std::vector<StepResult>* told);
  Action action_of(const Wording& wording, bool answered);
  void find_needs(Action& action) const;
  static void find_writes(Action& action);

  bool holds(const NumberedCompare& compare) const;
  enum class Done { kDone, kRefused, kOtherwiseThanTold };
  Done run(const NumberedStep& step);
  Done change(const NumberedStep& step, TextNumber value);
  Done remove_range(const NumberedStep& step);
  bool may_come(const Action& candidate, std::size_t part, const State& state);
  std::uint32_t number_of_cells();

  std::vector<Wording> wordings_;  // one for each part; actions_ point into it
  std::vector<Action> actions_;    // one for each part
  std::vector<std::string> keys_;
  std::map<std::string, KeyNumber> key_numbers_;
  std::vector<bool> text_matters_;  // by key: it is compared, incremented or appended to
  std::unordered_set<std::string> read_values_;
  bool counts_versions_ = false;
  TextTable texts_;

  std::vector<Cell> cells_;  // of the states, one after another
  std::unordered_set<std::uint32_t, CellsHash, CellsEqual> states_;
  std::vector<Cell> now_;         // the state during apply()
  std::vector<bool> may_grow_;    // may_help(): by key
  std::vector<bool> may_vanish_;  // by key
};

}  // namespace rkv::linearizability
