#include "store/cache/cache.h"

#include <algorithm>

#include "base/check.h"
#include "base/thresholds.h"

namespace rkv::kv {
namespace {

// A small cache remembers fewer keys that the disk lacks.
constexpr std::size_t kBytesPerNotFoundKey = 1024;
// The cache is far over its limit if it exceeds it by this part.
constexpr std::size_t kFarOverPart = 16;

}  // namespace

Found Cache::find(std::string_view key) const {
  Found found{true, table_.find(key)};
  if (found.entry || is_complete_ || missing_.contains(key)) return found;
  const auto hold = holds_.find(key);
  found.is_known = hold != holds_.end() && hold->second.is_missing;
  return found;
}

// ---- Loads ----

void Cache::load(Store::Wanted wanted, std::move_only_function<void()> done) {
  for (const std::string& key : wanted.keys) ++holds_[key].loads;
  advance(std::make_shared<Load>(Load{std::move(wanted), std::move(done)}));
}

// Loads the heads first, because their sizes decide which values are needed. Writes may change
// these sizes during any read, so the values are chosen again after each one.
void Cache::advance(const LoadPointer& load) {
  if (load->wanted.caller.has_left()) return finish(load);
  if (load->wanted.keys.size() > 1) wait_for_missing(load);
  if (load->unread == 0) {
    if (!hold_values(load)) return;
    wait_for_missing(load);
  }
  load->unread == 0 ? finish(load) : begin_reads();
}

void Cache::wait_for_missing(const LoadPointer& load) {
  const std::vector<std::string>& keys = load->wanted.keys;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const Found found = find(keys[i]);
    if (i < load->held_values ? !found.is_whole() : !found.is_known) wait_for(load, keys[i], found);
  }
}

// False if the load must wait for its turn.
bool Cache::hold_values(const LoadPointer& load) {
  const Store::Wanted& wanted = load->wanted;
  std::size_t count = 0;
  std::size_t bytes = 0;
  bool lacks_value = false;
  for (; count < wanted.values; ++count) {
    const Found found = find(wanted.keys[count]);
    bytes += found.entry ? found.entry->value_size() : 0;
    if (bytes > wanted.bytes_max) break;
    lacks_value = lacks_value || !found.is_whole();
  }
  const bool has_turn = !long_loads_.empty() && long_loads_.front() == load;
  const bool is_long = wanted.keys.size() > 1 && bytes > thresholds().short_read_bytes;
  if (is_long && lacks_value && !wanted.is_for_write && !has_turn) {
    long_loads_.push_back(load);
    if (long_loads_.size() > 1) return false;
  }
  while (load->held_values < count) ++holds_[wanted.keys[load->held_values++]].value_loads;
  return true;
}

void Cache::wait_for(const LoadPointer& load, const std::string& key, const Found& found) {
  Hold& hold = holds_[key];
  hold.waiting.push_back(load);
  ++load->unread;
  if (hold.waiting.size() > 1) return;
  hold.read_for = found.entry ? found.entry->modified : 0;
  (load->wanted.is_for_write ? reads_for_writes_ : other_reads_).push_back(key);
}

void Cache::begin_reads() {
  while (reads_under_way_ < thresholds().reads_at_once &&
         !(reads_for_writes_.empty() && other_reads_.empty())) {
    std::deque<std::string>& keys = reads_for_writes_.empty() ? other_reads_ : reads_for_writes_;
    const std::string key = std::move(keys.front());
    keys.pop_front();
    Hold& hold = holds_.at(key);
    const auto has_left = [](const LoadPointer& load) { return load->wanted.caller.has_left(); };
    if (std::ranges::all_of(hold.waiting, has_left)) {
      end_wait(hold);
      continue;
    }
    ++reads_under_way_;
    ++reads_;
    read_(key);
  }
}

// The hold may be gone afterwards.
void Cache::end_wait(Hold& hold) {
  for (const LoadPointer& load : std::exchange(hold.waiting, {})) {
    if (--load->unread == 0) advance(load);
  }
}

void Cache::take(const std::string& key, const std::optional<Entry>& entry) {
  --reads_under_way_;
  Hold& hold = holds_.at(key);
  const Found found = find(key);
  if (!found.is_known && !entry) {
    hold.is_missing = true;
    note_missing(key, 0);
  } else if (!found.is_known) {
    table_.put(view_of(key, *entry));
  } else if (!found.is_whole()) {
    const bool is_its_value = entry && entry->modified == found.entry->modified;
    RKV_CHECK(is_its_value || hold.read_for != found.entry->modified,
              "the disk has the value of a head");
    if (is_its_value) table_.put(view_of(key, *entry));
  }
  end_wait(hold);
  begin_reads();
}

void Cache::finish(const LoadPointer& load) {
  if (!load->wanted.caller.has_left()) load->done();
  const Store::Wanted& wanted = load->wanted;
  for (std::size_t i = 0; i < wanted.keys.size(); ++i) {
    if (i < load->held_values) --holds_.at(wanted.keys[i]).value_loads;
    release(wanted.keys[i]);
  }
  if (long_loads_.empty() || long_loads_.front() != load) return;
  long_loads_.pop_front();
  if (!long_loads_.empty()) give_turn();
}

void Cache::hold(const Range& range, const std::vector<ScannedEntry>& entries) {
  if (held_ranges_.empty() || range.first.empty() || held_ranges_.back().range.end != range.first) {
    held_ranges_.push_back({range});
  }
  held_ranges_.back().range.end = range.end;
  held_ranges_.back().keys += entries.size();
  for (const ScannedEntry& each : entries) {
    if (!find(each.key).is_whole()) table_.put(each.view());
  }
}

bool Cache::is_in_held_range(std::string_view key) const {
  return std::ranges::any_of(held_ranges_,
                             [key](const auto& it) { return it.range.contains(key); });
}

void Cache::release(std::string_view key) {
  const auto hold = holds_.find(key);
  if (--hold->second.loads == 0) holds_.erase(hold);
}

// A loop and not a recursion: thousands of loads in a row may need no read any more.
void Cache::give_turn() {
  if (++turns_to_give_ > 1) return;
  for (; turns_to_give_ > 0; --turns_to_give_) advance(LoadPointer(long_loads_.front()));
}

// ---- Changes ----

void Cache::change(const Change& change, Position position,
                   absl::FunctionRef<void(const EntryInRange* before)> note) {
  const bool existed = table_.change(change, note);
  if (!read_ || (existed && change.entry)) return;
  if (const auto hold = holds_.find(change.key); hold != holds_.end()) {
    hold->second.is_missing = !change.entry;
  }
  if (change.entry) {
    missing_.erase(change.key);
  } else {
    note_missing(change.key, position);
    forget_missing(2);
  }
}

void Cache::note_missing(const std::string& key, Position position) {
  const std::string& note =
      position != 0 ? removed_.emplace_back(position, key).second : not_found_.emplace_back(key);
  if (const auto [found, is_new] = missing_.insert(note); !is_new) {
    missing_.insert(missing_.erase(found), note);
  }
  for (; not_found_.size() > not_found_max_; not_found_.pop_front())
    forget_note(not_found_.front());
}

// The key stays missing if it has a later note.
void Cache::forget_note(const std::string& key) {
  const auto found = missing_.find(key);
  if (found != missing_.end() && found->data() == key.data()) missing_.erase(found);
}

// A page under way may still have a key that was removed since.
void Cache::forget_missing(std::size_t count) {
  if (is_page_under_way_) return;
  for (; count > 0 && !removed_.empty() && removed_.front().first <= saved_; --count) {
    forget_note(removed_.front().second);
    removed_.pop_front();
  }
}

void Cache::saved(Position position) {
  saved_ = position;
  stuck_at_ = 0;
  forget_missing(thresholds().swept_rows_max);
}

// ---- Eviction, and the pass that fills it ----

void Cache::evict(std::size_t bytes_max) {
  if (!read_) return;
  not_found_max_ = std::min(thresholds().not_found_keys, bytes_max / kBytesPerNotFoundKey);
  const std::size_t before = table_.memory();
  const std::size_t far_bytes = bytes_max / kFarOverPart;
  // A pass that has freed nothing is repeated only after a save, or when the excess has doubled.
  const std::size_t wait_bytes = std::max(far_bytes, stuck_at_ - std::min(stuck_at_, bytes_max));
  if (before <= bytes_max || (stuck_at_ != 0 && before <= stuck_at_ + wait_bytes)) return;
  if (table_.memory_of_heads() > eighths_of(bytes_max, kHeadEighthsMax)) {
    is_complete_ = is_filling_ = false;
  }
  const std::size_t rows_max =
      before - bytes_max > far_bytes ? thresholds().swept_rows_max : thresholds().swept_rows;
  const std::size_t rows = std::min(rows_max, 2 * table_.size());
  table_.sweep(rows, bytes_max, [this](const EntryInRange& entry) { return judge(entry); });
  fruitless_ = table_.memory() < before ? 0 : fruitless_ + rows;
  if (fruitless_ < 2 * table_.size()) return;
  fruitless_ = 0;
  stuck_at_ = table_.memory();
}

Table::Verdict Cache::judge(const EntryInRange& entry) const {
  if (entry.modified > saved_) return Table::Verdict::kKeep;
  const auto hold = holds_.find(entry.key);
  if (hold != holds_.end() && hold->second.value_loads > 0) return Table::Verdict::kKeep;
  const bool keeps_head = hold != holds_.end() || is_complete_ || is_filling_;
  return keeps_head || is_in_held_range(entry.key) ? Table::Verdict::kDropValue
                                                   : Table::Verdict::kDropRow;
}

void Cache::fill(const ScanPage& page, std::size_t bytes_max) {
  is_page_under_way_ = false;
  if (!is_filling_) return;
  for (const ScannedEntry& each : page.entries) {
    if (find(each.key).is_known) continue;
    const EntryInRange entry = each.view();
    table_.put(table_.memory() < eighths_of(bytes_max, kWarmValueEighths) ? entry
                                                                          : Row::head_of(entry));
  }
  is_complete_ = !page.more;
  is_filling_ = page.more;
}

}  // namespace rkv::kv
