#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "store/cache/store.h"

namespace rkv::kv {

// What has changed in a state over some positions: the last change of each key and of each reply.
// Encoded as kv_state_changes in kv.x.
struct StateChanges {
  static constexpr Position kPositionsMax = 65536;  // that one of them spans

  Position reached = 0;  // the last of these positions
  std::uint64_t epoch = 0;
  std::vector<Change> changes;
  std::vector<ReplyChange> replies;

  std::string encode() const;
  static Result<StateChanges> decode(std::string_view bytes);
};

// Notes the keys and replies that change in a state after a position. Applied to a copy of that
// state, they bring it up to date. A key that changes again moves to its new position, so the copy
// is a true state only when it has reached the last position. Pure.
class ChangeNotes {
 public:
  explicit ChangeNotes(Position from) : from_(from) {}

  // The changes after this position are noted.
  Position from() const { return from_; }
  // About how much memory the notes take.
  std::size_t bytes() const { return bytes_; }

  // Positions must grow.
  void note(Position position, const std::vector<Change>& changes,
            const std::vector<ReplyChange>& replies);
  // The copy has reached this position.
  void forget_up_to(Position position);
  // The changes of whole positions after from(), up to `applied` at most. It takes no further
  // position once it has `bytes_wanted`. The epoch is not set.
  StateChanges next(Position applied, std::size_t bytes_wanted) const;

 private:
  struct Group {
    std::map<std::string, std::optional<Entry>> keys;
    std::map<ReplyId, std::optional<Reply>> replies;
  };
  template <typename Id, typename Value>
  void note(Position position, const Id& id, const Value& value, std::map<Id, Value> Group::* part,
            std::map<Id, Position>& places);

  Position from_;
  std::size_t bytes_ = 0;
  std::map<Position, Group> groups_;  // none is empty
  std::map<std::string, Position> place_of_key_;
  std::map<ReplyId, Position> place_of_reply_;
};

}  // namespace rkv::kv
