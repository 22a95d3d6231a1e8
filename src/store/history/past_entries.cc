#include "store/history/past_entries.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace rkv::kv {

PastEntries::PastEntries(const Scan& scan, Position wanted, std::size_t bytes_max)
    : wanted_(wanted),
      is_reverse_(scan.reverse),
      has_values_(scan.what == RangeWhat::kEntries),
      bytes_max_(bytes_max),
      listed_(scan.range()),
      kept_(listed_),
      last_(wanted),
      records_(KeyOrder{is_reverse_}) {}

bool PastEntries::covers(const Scan& scan, Position wanted) const {
  return !has_failed_ && wanted == wanted_ && scan.reverse == is_reverse_ &&
         (scan.what == RangeWhat::kEntries) == has_values_ && listed_.contains(scan.range()) &&
         (is_reverse_ ? scan.first == listed_.first : scan.end == listed_.end);
}

PastEntries::Records::const_iterator PastEntries::first_of(const Scan& scan) const {
  if (!is_reverse_) return records_.lower_bound(scan.first);
  return scan.end.empty() ? records_.begin() : records_.upper_bound(scan.end);
}

bool PastEntries::extend(SavedHistory& history, const Scan& scan, Position last) {
  const bool have_moved = std::exchange(generation_, history.generation()) != history.generation();
  for (const auto first = have_moved ? records_.end() : first_of(scan); records_.begin() != first;
       records_.erase(records_.begin())) {
    bytes_ -= cost_of(Record(records_.begin()->second.data()));
  }
  const bool is_used_up = have_moved || (records_.empty() && kept_ != listed_);
  listed_ = scan.range();
  kept_ = is_used_up ? listed_ : kept_.common_with(listed_);
  if (is_used_up) last_ = wanted_;
  // The history sees how kept_ shrinks, and then skips more. One key needs only its next change.
  const bool is_one_key = scan.is_of_one_key();
  const bool is_read = history.read(last_ + 1, last, kept_, [&](const Record& record) {
    add(record);
    return !is_one_key || record.key() != scan.first;
  });
  last_ = std::max(last_, last);
  has_failed_ =
      !is_read || (std::exchange(lacks_short_values_, false) && !read_short_values(history));
  return !has_failed_;
}

bool PastEntries::has_short_value(const Record& record) const {
  const std::optional<EntryInRange> before = record.before();
  return has_values_ && before && before->value_size() < SavedHistory::kLongValue;
}

std::size_t PastEntries::cost_of(const Record& record) const {
  constexpr std::size_t kOfNodeAndNumbers = 224;
  return kOfNodeAndNumbers + 2 * record.key().size() +
         (has_short_value(record) ? record.before().value_or(EntryInRange()).value_size() : 0);
}

// Only one record of a key has replaced the entry of the wanted state.
void PastEntries::add(const Record& record) {
  const std::optional<EntryInRange> before = record.before();
  if (!before || before->modified > wanted_ || !kept_.contains(record.key())) return;
  records_.emplace(record.key(), record.bytes());
  bytes_ += cost_of(record);
  lacks_short_values_ = lacks_short_values_ || has_short_value(record);
  while (bytes_ > bytes_max_ && records_.size() > 1) {
    const auto dropped = records_.extract(std::prev(records_.end()));
    bytes_ -= cost_of(Record(dropped.mapped().data()));
    kept_ =
        is_reverse_ ? Range{dropped.key() + '\0', kept_.end} : Range{kept_.first, dropped.key()};
  }
}

// Reads them in the order of the history. In that of the keys, each would cost a whole frame.
bool PastEntries::read_short_values(SavedHistory& history) {
  std::vector<std::string*> unread;
  for (auto& [key, bytes] : records_) {
    const Record record(bytes.data());
    if (record.place_of(Record::Side::kOld) && has_short_value(record)) unread.push_back(&bytes);
  }
  std::ranges::sort(unread, {}, [](const std::string* bytes) {
    const Record record(bytes->data());
    return std::pair(record.position(), record.key());
  });
  std::string value;
  for (std::string* const bytes : unread) {
    const Record record(bytes->data());
    if (!history.read_value(record, Record::Side::kOld, value)) return false;
    const EntryInRange before = with_value(record.before().value_or(EntryInRange()), value);
    const Record::Content content{record.position(), record.key(), nullptr, &before};
    std::string whole(Record::size_of(content), '\0');
    Record::write(content, whole.data());
    *bytes = std::move(whole);
  }
  return true;
}

void PastEntries::fill(const Scan& scan, Overlay& overlay) const {
  std::size_t count = 0;
  std::size_t size = 0;
  for (const auto& [key, bytes] : records_) {
    if (count++ == scan.entries_max || size > scan.size_max) return overlay.end_at(key);
    overlay.add(bytes);
    if (has_values_) size += Record(bytes.data()).before().value_or(EntryInRange()).value_size();
  }
  if (kept_ == listed_) return;
  overlay.end_at(is_reverse_ ? kept_.first.substr(0, kept_.first.size() - 1) : kept_.end);
}

// Of two equal listings, the faster one must not take the entries of the slower one.
std::shared_ptr<PastEntries> PastListings::take(const Scan& scan, Position wanted) {
  auto found = kept_.end();
  for (auto each = kept_.begin(); each != kept_.end(); ++each) {
    if (!(*each)->covers(scan, wanted)) continue;
    if (found == kept_.end() || (*each)->is_ahead_of(**found)) found = each;
  }
  if (found == kept_.end()) return std::make_shared<PastEntries>(scan, wanted, bytes_max_ / 2);
  std::shared_ptr<PastEntries> entries = std::move(*found);
  kept_.erase(found);
  return entries;
}

void PastListings::keep(std::shared_ptr<PastEntries> entries) {
  kept_.push_front(std::move(entries));
  std::size_t bytes = 0;
  for (const auto& each : kept_) bytes += each->bytes();
  for (; kept_.size() > kListingsMax || bytes > bytes_max_; kept_.pop_back()) {
    bytes -= kept_.back()->bytes();
  }
}

void PastListings::drop_before(Position first) {
  std::erase_if(kept_, [first](const auto& each) { return each->wanted() + 1 < first; });
}

}  // namespace rkv::kv
