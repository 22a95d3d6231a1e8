#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "base/ids.h"
#include "model/kv/event.h"
#include "rkv/history/review.h"

namespace rkv::cli {

// A large range delete takes several revisions, its rounds. The history does not name the client of
// a change, so the rounds are recognised by their keys. Pure.

// Removed keys.
struct Deletion {
  Revisions revisions;
  std::uint64_t keys = 0;
  std::string first_key = {};
  std::string last_key = {};

  void add(const Deletion& other);
  // What all keys begin with, up to its last punctuation mark: "app/" of app/x1 and app/x2.
  std::string folder() const;
};

// The deletes of one revision.
struct DeleteRound {
  Position revision = 0;
  Deletion all = {};
  Deletion wanted = {};  // the part that the reader asks for; also of the joined later rounds
  Position first_created = UINT64_MAX;
  std::string half_key = {};  // after half of a full round; empty if it has fewer keys

  void add(const kv::Event& change, bool is_wanted);
};

// Appends a round to `later`, which has the newest one first. If the delete has gone on in one of
// those, the round takes its place. `is_near`: whether a revision has followed soon enough for
// that.
void join_round(DeleteRound round, std::deque<DeleteRound>& later,
                absl::FunctionRef<bool(Position revision)> is_near);

}  // namespace rkv::cli
