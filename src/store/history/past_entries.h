#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "base/ids.h"
#include "model/kv/range.h"
#include "model/kv/scan.h"
#include "store/history/overlay.h"
#include "store/history/saved_history.h"

namespace rkv::kv {

// The entries of a range at a past position that have been replaced or removed since. The pages of
// a listing share them, so that the listing reads the later history once. If they do not fit, it
// keeps those of the next pages, and reads the history's keys again for the rest. For one thread at
// a time.
class PastEntries {
 public:
  PastEntries(const Scan& scan, Position wanted, std::size_t bytes_max);

  // Whether it can serve this page.
  bool covers(const Scan& scan, Position wanted) const;
  // Reads the records up to `last` that it has not seen. False: the history lacks some of them.
  [[nodiscard]] bool extend(SavedHistory& history, const Scan& scan, Position last);
  // Gives the overlay the records for one page. They are valid until the next extend().
  void fill(const Scan& scan, Overlay& overlay) const;

  // Whether it has served later pages of the same listing than another object.
  bool is_ahead_of(const PastEntries& other) const { return other.listed_.contains(listed_); }
  Position wanted() const { return wanted_; }
  std::size_t bytes() const { return bytes_; }

 private:
  using Records = std::map<std::string, std::string, KeyOrder>;  // by their keys

  Records::const_iterator first_of(const Scan& scan) const;
  bool has_short_value(const Record& record) const;
  std::size_t cost_of(const Record& record) const;
  void add(const Record& record);
  bool read_short_values(SavedHistory& history);

  const Position wanted_;
  const bool is_reverse_;
  const bool has_values_;
  const std::size_t bytes_max_;
  Range listed_;     // the rest of the listing
  Range kept_;       // the part of it whose records are here
  Position last_;    // it has seen the records up to here
  Records records_;  // short values are in them, and long ones lie apart
  std::size_t bytes_ = 0;
  std::uint64_t generation_ = 0;  // of the history
  bool lacks_short_values_ = false;
  bool has_failed_ = false;
};

// The PastEntries of the latest listings, between their pages.
class PastListings {
 public:
  static constexpr std::size_t kListingsMax = 64;

  // `bytes_max`: of all of them. One may have half of that.
  explicit PastListings(std::size_t bytes_max = 0) : bytes_max_(bytes_max) {}

  // Those that an earlier page has left, or new ones.
  std::shared_ptr<PastEntries> take(const Scan& scan, Position wanted);
  // For the next page. The listings that have waited longest make room.
  void keep(std::shared_ptr<PastEntries> entries);
  // Drops those that a history from this position on cannot serve.
  void drop_before(Position first);

 private:
  std::size_t bytes_max_;
  std::deque<std::shared_ptr<PastEntries>> kept_;  // the latest one first
};

}  // namespace rkv::kv
