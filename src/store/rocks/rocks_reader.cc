#include "store/rocks/rocks_reader.h"

#include <chrono>
#include <cstddef>
#include <utility>

#include "base/failpoint.h"
#include "os/posix/thread_time.h"
#include "store/history/event_finder.h"

namespace rkv::storage {
namespace {

constexpr std::size_t kEntryReaders = 8;
// A read this quick has not waited for the disk. Waking a thread for it costs more than the read,
// so such reads go in batches.
constexpr Duration kQuickRead = microseconds(50);
constexpr std::size_t kBatchKeysMax = 16;
constexpr std::size_t kPageReaders =
    kv::kPageLanes * kv::kDiskPagesAtOnce + 1;  // one is for writes

}  // namespace

RocksReader::RocksReader(RocksDatabase& database, HistoryFiles& history, Callbacks callbacks,
                         bool reads_keys)
    : database_(database),
      history_(history),
      callbacks_(std::move(callbacks)),
      entries_(reads_keys ? kEntryReaders : 0),
      pages_(kPageReaders) {}

template <typename Done>
std::weak_ptr<Done> RocksReader::keep(Done done) {
  const auto shared = std::make_shared<Done>(std::move(done));
  kept_.insert(shared);
  return shared;
}

template <typename Value, typename Done>
void RocksReader::hand_over(Result<Value> result, const std::weak_ptr<Done>& done) {
  if (!result.ok()) callbacks_.fatal(result.status());
  callbacks_.post([this, done, read = std::make_shared<Result<Value>>(std::move(result))] {
    const std::shared_ptr<Done> kept = done.lock();
    if (kept == nullptr) return;  // the object is gone
    kept_.erase(kept);
    if (read->ok()) (*kept)(std::move(*read).value());
  });
}

void RocksReader::read_entry(const std::string& key,
                             std::function<void(const std::optional<kv::Entry>&)> done) {
  keys_.push_back(key);
  dones_.push_back(std::move(done));
  begin_batch();
}

// With a quick disk, keys gather while other batches are under way.
void RocksReader::begin_batch() {
  const bool gathers = is_disk_quick_ && batches_under_way_ > 0 && keys_.size() < kBatchKeysMax;
  if (gathers || keys_.empty()) return;
  ++batches_under_way_;
  auto done = keep(
      [this, dones = std::exchange(dones_, {})](const Entries& read) { end_batch(read, dones); });
  entries_.run(
      [this, keys = std::exchange(keys_, {}), done] { hand_over(read_entries(keys), done); });
}

Result<RocksReader::Entries> RocksReader::read_entries(const std::vector<std::string>& keys) {
  Entries read;
  for (const std::string& key : keys) {
    const auto begun = std::chrono::steady_clock::now();
    Result<std::optional<kv::Entry>> entry = database_.read_entry(key);
    if (!entry.ok()) return entry.status();
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - begun;
    read.entries.push_back(std::move(entry).value());
    read.times.push_back({took.count()});
  }
  return read;
}

// The batch counts until its callbacks have run, so the reads that they begin make the next one.
void RocksReader::end_batch(const Entries& read, const std::vector<EntryDone>& dones) {
  Duration sum;
  for (const Duration took : read.times) {
    entry_times_.add(took);
    sum = sum + took;
  }
  is_disk_quick_ = sum < kQuickRead * static_cast<int>(dones.size());
  for (std::size_t i = 0; i < dones.size(); ++i) dones[i](read.entries[i]);
  --batches_under_way_;
  begin_batch();
}

void RocksReader::read_page(kv::PageRequest request,
                            std::function<void(std::optional<kv::ScanPage>)> done) {
  pages_.run([this, request = std::move(request), done = keep(std::move(done))] {
    RKV_FAILPOINT(reader_before_page);
    // A purge waits for the readers of the history. Other pages must not wait behind it.
    const bool reads_history = request.past != nullptr || request.wanted < request.records_above;
    const auto lock =
        reads_history ? history_.lock_for_page() : std::shared_lock<std::shared_mutex>();
    const Duration before = posix::thread_time();
    Result<std::optional<kv::ScanPage>> page = database_.snapshots().read_page(request, history_);
    if (page.ok() && page.value()) page.value()->reader_time = posix::thread_time() - before;
    hand_over(std::move(page), done);
  });
}

void RocksReader::read_history(const kv::EventQuery& query, Position last,
                               std::function<void(std::optional<kv::EventPage>)> done) {
  events_.run([this, query, last, done = keep(std::move(done))] {
    const auto lock = history_.lock_for_page();
    hand_over(Result<std::optional<kv::EventPage>>(kv::read_events(query, last, history_)), done);
  });
}

void RocksReader::read_times(const kv::TimeQuery& query, std::function<void(kv::TimeSpans)> done) {
  events_.run([this, query, done = keep(std::move(done))] {
    const auto lock = history_.lock_for_page();
    hand_over(Result<kv::TimeSpans>(history_.find_times(query)), done);
  });
}

void RocksReader::drop_kept_state(Position at) {
  pages_.run([this, at] { database_.snapshots().drop(at); });
}

}  // namespace rkv::storage
