// The files of the history beside a model that has every event. No read gives a wrong event,
// whatever has happened to the files. Without damage, no event is missing. After any damage, the
// history takes further saves.
//
// Input: a byte that chooses the thresholds, the limit of size, and a first file of format 1. Steps
// follow. Each is a byte for its kind and the bytes that this kind takes.

#include "store/files/history_files.h"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/thresholds.h"
#include "fuzz.h"
#include "sim/memory_folder.h"
#include "store/history/event_finder.h"
#include "store/history/journal.h"

namespace rkv::fuzz {
namespace {

class ModelledHistory {
 public:
  ModelledHistory(std::uint64_t bytes_max, bool has_format_1) : bytes_max_(bytes_max) {
    if (has_format_1) write_format_1();
    start();
  }

  void take_step(Taker& input) {
    const std::uint8_t kind = input.take_byte();
    const std::uint8_t operand = input.take_byte();
    const Position position = 1 + operand % (saved_.events.size() + 1);
    switch (kind % 12) {
      case 0:
      case 1:
      case 2:
        return write(operand, input.take_byte());
      case 3:
      case 4:
        return save();
      case 5:
        return start();
      case 6:
        return crash_in_save(operand);
      case 7:
        return purge(position);
      case 8:
        return files_->trim(position, 0);
      case 9:
        return damage(operand, input);
      case 10:
        return check_times(position);
      default:
        return check_events(position, input.take_byte());
    }
  }

  void check_end() {
    check_events(files_->first() + 1, 0);
    start();
    write(0, 1);
    save();
    RKV_CHECK(has_all_from({.range = {}, .from = saved_.events.size(), .wants_previous = true}),
              "the history takes further saves");
  }

 private:
  // Each position has one event.
  struct Model {
    std::map<std::string, kv::Entry> entries;
    std::vector<kv::Event> events;
  };

  static std::string key_of(std::uint8_t number) { return "key/" + std::to_string(number % 8); }

  void write_format_1() {
    std::string& file = folder_.files()[storage::numbered_name(1, storage::kHistoryEnding)];
    journal_.keep_history(kMemoryBytes, 1);
    for (std::uint8_t number = 0; number < 3; ++number) {
      write(number, 1 + number);
      for (const auto& [owner, bytes, last] : journal_.take()) {
        const std::uint64_t checksum = XXH3_64bits(bytes.data(), bytes.size());
        file += storage::BlockHead{last, bytes.size(), checksum}.encode(1);
        file += bytes;
      }
      file += storage::BlockHead{present_.events.size()}.encode(1);
    }
    saved_ = present_;
  }

  // What was not saved is lost.
  void start() {
    present_ = saved_;
    const auto clock_s = [this] { return now_s_; };
    files_ = std::make_unique<storage::HistoryFiles>(
        folder_,
        storage::HistoryFiles::Options{bytes_max_, std::chrono::hours(1), clock_s, {}, false});
    files_->open(saved_.events.size(), true);
    journal_ = kv::Journal(saved_.events.size());
    journal_.keep_history(kMemoryBytes, 1);
  }

  // Size 0 removes a key that exists. The sizes lie on both sides of SavedHistory::kLongValue.
  void write(std::uint8_t number, std::uint8_t size) {
    const std::string key = key_of(number);
    kv::Event event{present_.events.size() + 1, key, {}, {}};
    if (auto old = present_.entries.extract(key)) event.previous = old.mapped();
    if (size != 0 || !event.previous) {
      const std::string value(std::size_t{size} * 8, static_cast<char>(event.position));
      event.entry = present_.entries[key] = {value, 1, 1, event.position};
    }
    const kv::Entry old = event.previous.value_or(kv::Entry());
    const kv::EntryInRange before = kv::view_of(key, old);
    journal_.begin(event.position);
    journal_.add({key, event.entry}, event.previous ? &before : nullptr);
    journal_.end();
    present_.events.push_back(event);
  }

  void append() {
    const Position last = present_.events.size();
    if (last == saved_.events.size()) return;
    const auto read_entry = [this](std::string_view key) {
      return Result<std::optional<kv::Entry>>(saved_.entries.at(std::string(key)));
    };
    ++now_s_;
    const kv::TimeSpans times = {{saved_.events.size() + 1, last, now_s_, now_s_}};
    files_->append({last, journal_.take(), times, read_entry}, 0);
    journal_.saved(last, 1);
  }

  void save() {
    append();
    saved_ = present_;
  }

  // The power fails before the state is written. Files that come back can leave a gap.
  void crash_in_save(std::uint8_t seed) {
    folder_.settle();
    append();
    Random random(seed);
    folder_.cut_power(random);
    may_lack_events_ = true;
    start();
  }

  void purge(Position position) {
    if (position > saved_.events.size()) return;
    RKV_CHECK(files_->purge(position, 0).ok(), "this folder does not fail");
    RKV_CHECK(files_->first() >= position, "a purge leaves no older records");
  }

  void damage(std::uint8_t number, Taker& input) {
    auto& files = folder_.files();
    if (files.empty()) return;
    may_lack_events_ = true;
    const auto file = std::next(files.begin(), static_cast<std::ptrdiff_t>(number % files.size()));
    std::string& bytes = file->second;
    const std::size_t at = input.take_uint16() % (bytes.size() + 1);
    const std::uint8_t kind = input.take_byte();
    if (kind == 0) {
      files.erase(file);
    } else if (kind == 1) {
      bytes.resize(at);
      start();  // a file that is being written does not shrink
    } else {
      const std::string_view garbage = input.take(kind % 64);
      bytes.replace(at, garbage.size(), garbage);
    }
  }

  // Each event that it reads must be right.
  bool has_all_from(kv::EventQuery query) {
    const std::vector<kv::Event>& events = saved_.events;
    while (query.from <= events.size()) {
      const std::optional<kv::EventPage> page = kv::read_events(query, events.size(), *files_);
      if (!page || page->oldest != 0) return false;
      RKV_CHECK(page->next > query.from && page->next <= events.size() + 1, "a page makes headway");
      std::vector<kv::Event> expected;
      for (; query.from < page->next; ++query.from) {
        const kv::Event& event = events[query.from - 1];
        if (query.range.contains(event.key)) expected.push_back(event);
      }
      RKV_CHECK(page->events == expected, "a page has exactly the events of its positions");
    }
    return true;
  }

  // After a purge, the first position lacks the value that it has replaced.
  void check_events(Position from, std::uint8_t key_number) {
    const kv::Range range = key_number == 0 ? kv::Range() : kv::Range::of_key(key_of(key_number));
    const bool is_kept = !may_lack_events_ && from > files_->first();
    const bool has_all = has_all_from({.range = range, .from = from, .wants_previous = true});
    RKV_CHECK(has_all || !is_kept, "whole files have all their events");
  }

  void check_times(Position position) {
    const kv::TimeSpan time = files_->time_of(position);
    RKV_CHECK(time.earliest_s <= time.latest_s, "the bounds of a time are in order");
    const kv::TimeSpans spans = files_->find_times({.from = 1, .around_s = time.earliest_s});
    RKV_CHECK(std::ranges::is_sorted(spans, {}, &kv::TimeSpan::last), "times come in order");
  }

  static constexpr std::size_t kMemoryBytes = 1 << 20;

  const std::uint64_t bytes_max_;
  Model present_;
  Model saved_;
  sim::MemoryFolder folder_;
  kv::Journal journal_{0};
  std::unique_ptr<storage::HistoryFiles> files_;
  std::uint64_t now_s_ = 100;
  bool may_lack_events_ = false;
};

void run_history_files(std::string_view input) {
  constexpr int kStepsMax = 200;
  Taker steps(input);
  const std::uint8_t choices = steps.take_byte();
  const ScaledThresholds scaled((choices & 1) != 0 ? 16'384 : 1);
  ModelledHistory history((choices & 2) != 0 ? 8'000 : 10'000'000, (choices & 4) != 0);
  for (int step = 0; step < kStepsMax && !steps.empty(); ++step) history.take_step(steps);
  history.check_end();
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(history_files, rkv::fuzz::run_history_files)
