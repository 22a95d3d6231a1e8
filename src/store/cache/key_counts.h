#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "base/xdr.h"
#include "model/kv/range.h"
#include "model/kv/scan.h"
#include "model/kv/tally.h"

namespace rkv::kv {

// The tallies of stretches, by their first keys.
using StretchTallies = std::map<std::string, Tally>;

// The new tally of a stretch. Nothing: it has become a part of the stretch before it.
struct CountChange {
  std::string first;
  std::optional<Tally> tally;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.first, kLargeBounds.key_size + 1), it.tally);
  }
};
using CountChanges = std::vector<CountChange>;

// How to count a range.
struct CountPlan {
  Range range;               // what it counts: the wanted range, or its beginning
  Tally inner;               // of the stretches within that
  std::vector<Range> edges;  // the rest, which must be read; two at most
};

// The keys and bytes of a state, by stretches: ranges that cover all keys without a gap. Their
// usual size is in base/thresholds.h. The tallies are always exact. The owner reads and splits a
// stretch that has grown too large. A state without counts is one such stretch, so the same steps
// build them. For one thread.
class KeyCounts {
 public:
  // One stretch has all keys.
  explicit KeyCounts(const Tally& total);
  // Replaces that one stretch by saved ones of the same state. It ignores them if their sum
  // differs, or if it has been split.
  void adopt(const StretchTallies& saved);

  // Notes the change of a key.
  void add(std::string_view key, const Tally& growth);
  // `range` must not be empty. Nothing if it begins within a stretch that is too large to read.
  std::optional<CountPlan> plan(const Range& range) const;

  // The page that counts the beginning of a stretch that is too large. Nothing if there is none.
  std::optional<Scan> next_split() const;
  // Makes a stretch of `part`, which has this tally now. It does nothing unless that is still the
  // beginning of a stretch.
  void split(const Range& part, const Tally& tally);

  // The stretches that have changed since the last call. The first call returns all.
  CountChanges take_changes();
  std::size_t size() const { return stretches_.size(); }

 private:
  struct Stretch {
    Tally tally;
    bool is_changed = false;    // it is in changed_
    bool is_too_large = false;  // it is in too_large_
  };
  using Stretches = std::map<std::string, Stretch, std::less<>>;

  Tally usual() const;
  bool exceeds(const Tally& tally, std::size_t times_usual) const;
  Range range_of(Stretches::const_iterator stretch) const;
  void insert(const std::string& first, const Tally& tally);
  void set(Stretches::iterator stretch, const Tally& tally);
  void merge_around(Stretches::iterator stretch);
  void merge_into_previous(Stretches::iterator stretch);

  // The first one begins at the empty key, and each other one at a key with a zero byte appended.
  Stretches stretches_;
  std::size_t memory_bytes_ = 0;
  std::set<std::string> changed_;
  std::set<std::string> too_large_;
};

}  // namespace rkv::kv
