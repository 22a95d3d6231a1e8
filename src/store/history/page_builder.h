#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "model/kv/scan.h"

namespace rkv::kv {

// Collects the keys of a page, in the order of the scan, until one does not fit any more.
class PageBuilder {
 public:
  // `scan` must outlive the object. `position` is that of the state.
  PageBuilder(const Scan& scan, Position position);

  // Returns whether the entry did fit, and there may be room for more.
  bool add(const EntryInRange& entry);
  // Of the entry that was added last, with kEntries.
  std::string& last_value() { return page_.entries.back().value; }
  // Skips a key that did not exist. Returns whether to look at another one.
  bool skip(std::string_view key);
  // The reader has passed deleted keys since the last entry.
  void note_tombstones(std::size_t count) { passed_ += count; }
  ScanPage finish();
  // Ends the page after the last key that was added or skipped; there must be one.
  ScanPage finish_early();

 private:
  std::size_t size_of(const EntryInRange& entry) const;
  void append(const EntryInRange& entry);
  // The bounds of a range on the two sides of a key, in the order of the scan.
  std::string before(std::string_view key) const;
  std::string behind(std::string_view key) const;
  bool has_gap() const;
  void end_gap(std::string bound);
  void end_at_skipped_key();

  const Scan& scan_;
  const std::size_t size_max_;
  ScanPage page_;
  std::size_t size_ = 0;  // at most size_max_
  std::size_t skipped_ = 0;
  std::size_t passed_ = 0;    // skipped and deleted keys since the last entry
  std::string last_skipped_;  // empty if an entry was added since
};

}  // namespace rkv::kv
