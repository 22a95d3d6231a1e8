#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "model/kv/event.h"
#include "store/history/records.h"
#include "store/history/saved_history.h"

namespace rkv::kv {

// Makes a page of events from the records of a history, in memory or on disk.
class EventFinder {
 public:
  // The page covers the positions from EventQuery::from up to `last`, or ends early. `history`
  // has the values that lie apart. The arguments must outlive the object.
  EventFinder(const EventQuery& query, Position last, SavedHistory* history = nullptr);

  // Takes the next records; it ignores those below the query. False: it needs no more.
  bool add(std::string_view records);
  bool add(const Record& record);
  // EventPage::oldest is set if the first event needs a value that is not there.
  // EventPage::position is not set.
  EventPage finish() { return std::move(page_); }

 private:
  bool add_event(const Record& record);
  bool copy_side(const Record& record, Record::Side side, bool has_value,
                 std::optional<Entry>& copy);
  void cut_at(Position position);

  const EventQuery& query_;
  const Position last_;
  SavedHistory* const history_;
  EventPage page_;
  std::uint32_t to_skip_;
  Position seen_ = 0;  // of the last record
  std::size_t records_ = 0;
  std::size_t bytes_ = 0;  // of their keys
  std::size_t size_ = 0;   // of the events
};

// A page of events from the history on disk. Nothing if that lacks some of the records.
std::optional<EventPage> read_events(const EventQuery& query, Position last, SavedHistory& history);

}  // namespace rkv::kv
