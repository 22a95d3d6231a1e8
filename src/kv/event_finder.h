#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "kv/event.h"
#include "kv/records.h"

namespace rkv::kv {

// Makes a page of events from the records of a history, in memory or on disk.
class EventFinder {
 public:
  // The page covers the positions from EventQuery::from up to `last`. It ends early at the first
  // position after `bytes_max` of records. `query` must outlive the object.
  EventFinder(const EventQuery& query, Position last, std::size_t bytes_max = SIZE_MAX);

  // Takes the next records; it ignores those below the query. False: it needs no more.
  bool add(std::string_view records);
  // EventPage::oldest is set if the first event needs a replaced value that was not kept.
  // EventPage::position is not set.
  EventPage finish() { return std::move(page_); }

 private:
  bool add(const Record& record);
  void cut_at(Position position);

  const EventQuery& query_;
  const Position last_;
  const std::size_t bytes_max_;
  EventPage page_;
  std::uint32_t to_skip_;
  Position seen_ = 0;  // of the last record
  std::size_t records_ = 0;
  std::size_t bytes_ = 0;  // of those records
  std::size_t size_ = 0;   // of the events
};

}  // namespace rkv::kv
