#include "store/history/event_finder.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/limits.h"
#include "base/thresholds.h"

namespace rkv::kv {

EventFinder::EventFinder(const EventQuery& query, Position last, SavedHistory* history)
    : query_(query),
      last_(query.review ? std::min(last, query.review->last) : last),
      history_(history),
      to_skip_(query.skip) {
  page_.next = std::max(query.from, last_ + 1);
  page_.next_skip = query.from > last_ ? query.skip : 0;
}

bool EventFinder::add(std::string_view records) {
  return visit_records(records, [this](const Record& record) { return add(record); });
}

bool EventFinder::add(const Record& record) {
  constexpr std::size_t kWorkOfRecord = 64;
  const Position position = record.position();
  if (position < query_.from) return true;
  if (position > last_) return false;
  if (std::exchange(seen_, position) != position &&
      (records_ >= thresholds().page_records || bytes_ >= thresholds().page_read_bytes)) {
    page_.next = position;
    return false;
  }
  ++records_;
  bytes_ += record.key().size();
  page_.work += kWorkOfRecord;
  const bool is_wanted = record.is_put() ? query_.wants_puts : query_.wants_dels;
  if (!is_wanted || !query_.range.contains(record.key())) return true;
  if (query_.review && query_.review->is_of_replaced) {
    const std::optional<EntryInRange> before = record.before();
    if (!before || before->modified >= query_.review->values_below) return true;
  }
  if (position == query_.from && to_skip_ > 0) {
    --to_skip_;
    return true;
  }
  return add_event(record);
}

bool EventFinder::add_event(const Record& record) {
  using enum Record::Side;
  const EntryInRange entry = record.entry().value_or(EntryInRange());
  const EntryInRange before =
      query_.wants_previous ? record.before().value_or(EntryInRange()) : EntryInRange();
  const bool has_new_value = !query_.review;
  const bool has_old_value = !query_.review || before.modified < query_.review->values_below;
  Event event{record.position(), std::string(record.key()), {}, {}};
  if (query_.wants_steps) event.step = record.step();
  if (!has_new_value) event.missing_bytes = static_cast<std::uint32_t>(entry.value_size());
  if (!has_old_value)
    event.previous_missing_bytes = static_cast<std::uint32_t>(before.value_size());
  const std::size_t size = event.key.size() + (has_new_value ? entry.value_size() : 0) +
                           (has_old_value ? before.value_size() : 0);
  size_ += size;
  const bool is_full = size_ > query_.size_max || page_.events.size() >= kEntriesMax;
  if ((is_full && !page_.events.empty()) || !copy_side(record, kNew, has_new_value, event.entry) ||
      (query_.wants_previous && !copy_side(record, kOld, has_old_value, event.previous))) {
    cut_at(record.position());
    return false;
  }
  page_.work += size;
  page_.events.push_back(std::move(event));
  return true;
}

// False if the value is not there.
bool EventFinder::copy_side(const Record& record, Record::Side side, bool has_value,
                            std::optional<Entry>& copy) {
  std::optional<EntryInRange> entry = record.side(side);
  if (!entry) return true;
  if (!has_value) entry = with_value(*entry, {});
  std::string& value = copy.emplace(copy_of(*entry)).value;
  return entry->missing_bytes == 0 ||
         (history_ != nullptr && history_->read_value(record, side, value));
}

// Ends the page before an event of this position. A position is split only if the page has no
// other one.
void EventFinder::cut_at(Position position) {
  page_.next = position;
  if (page_.events.empty()) {
    page_.oldest = position + 1;
  } else if (page_.events.front().position == position) {
    const std::uint32_t skipped = position == query_.from ? query_.skip : 0;
    page_.next_skip = skipped + static_cast<std::uint32_t>(page_.events.size());
  } else {
    while (page_.events.back().position == position) page_.events.pop_back();
  }
}

std::optional<EventPage> read_events(const EventQuery& query, Position last,
                                     SavedHistory& history) {
  if (query.review) last = std::min(last, query.review->last);
  EventFinder finder(query, last, &history);
  const auto add = [&finder](const Record& record) { return finder.add(record); };
  if (!history.read(query.from, last, query.range, add)) return std::nullopt;
  return finder.finish();
}

}  // namespace rkv::kv
