#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "model/kv/scan.h"
#include "store/history/records.h"
#include "store/history/saved_history.h"

namespace rkv::kv {

// Makes a page of the state at one position from a base, which is the state at another position,
// and from the records between the two. It takes their new entries if the base is older, and their
// replaced ones if it is newer. It keeps only as many records as one page can use.
class Overlay {
 public:
  // `scan` must outlive the object.
  Overlay(const Scan& scan, Position wanted, Position base);

  // Takes records, those of each key in the order of their positions. It ignores those that it does
  // not need. Their bytes must outlive the object.
  void add(std::string_view records);
  bool is_empty() const { return kept_.empty(); }
  // It has not got the records from this key on. It must have one of an earlier key.
  void end_at(std::string_view key) { end_ = key; }
  // `entries` are those of the base. The page ends early after `read_max` of their bytes.
  // Nothing if it needs a value that the base lacks, or that a record and `history` lack.
  std::optional<ScanPage> page(EntryCursor& entries, std::size_t read_max = SIZE_MAX,
                               SavedHistory* history = nullptr) const;

 private:
  void add(const Record& record);
  bool is_covered(std::string_view key) const { return !end_ || order_(key, *end_); }

  const Scan& scan_;
  const Position wanted_;
  const Position base_;
  const KeyOrder order_;
  std::map<std::string_view, Record, KeyOrder> kept_;  // the keys are those in the records
  std::optional<std::string> end_;                     // the records from this key on are not kept
};

}  // namespace rkv::kv
