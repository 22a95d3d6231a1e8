#include "store/rocks/rocks_writer.h"

#include <chrono>
#include <utility>
#include <vector>

#include "base/thresholds.h"
#include "store/files/format.h"

namespace rkv::storage {

RocksWriter::RocksWriter(RocksDatabase& database, HistoryFiles& history, CountFiles& counts,
                         const kv::Summary& summary, Position compacted, Callbacks callbacks)
    : database_(database),
      history_(history),
      counts_(counts),
      callbacks_(std::move(callbacks)),
      summary_(summary),
      compacted_(compacted),
      thread_([this] { run(); }) {}

RocksWriter::~RocksWriter() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void RocksWriter::write(ChangeParts changes) {
  unwritten_bytes_ += changes.size();
  {
    const std::lock_guard lock(mutex_);
    if (!failure_.ok()) return;
    gathered_.append(std::move(changes));
  }
  changed_.notify_one();
}

void RocksWriter::fail(const Status& failure) {
  {
    const std::lock_guard lock(mutex_);
    if (!failure_.ok()) return;
    failure_ = failure;
  }
  changed_.notify_one();
}

void RocksWriter::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    wait_for_work(lock);
    if (!failure_.ok()) break;
    if (gathered_.empty()) return;
    ChangeParts::Part part = gathered_.take_first();
    RocksChanges changes = std::move(part.changes);
    const Position position = changes.position();
    const std::size_t size = changes.size();
    lock.unlock();
    if (part.keep_before != 0) keep(part.keep_before);
    if (!database_.has_room_for(changes)) {
      make_room();
      lock.lock();
      if (stop_) return;
      wait_for_room(lock, std::move(changes));
      continue;
    }
    const Status written = save(std::move(changes));
    lock.lock();
    if (!written.ok()) failure_ = written;
    if (!failure_.ok()) break;
    lock.unlock();
    unwritten_bytes_ -= size;
    callbacks_.durable(position);
    make_room();
    wait_for_merges();
    lock.lock();
  }
  const Status failure = failure_;
  lock.unlock();
  callbacks_.fatal(failure);
}

void RocksWriter::wait_for_merges() {
  std::chrono::milliseconds delay = database_.write_delay();
  while (delay.count() > 0 || database_.is_stalled()) {
    std::unique_lock lock(mutex_);
    const auto pause = delay.count() > 0 ? std::exchange(delay, {}) : Reclaimer::kInterval;
    if (changed_.wait_for(lock, pause, [this] { return stop_ || !failure_.ok(); })) return;
  }
}

// The history and the counts come first: a start cuts them back to the position of the state.
Status RocksWriter::save(RocksChanges changes) {
  const auto begun = std::chrono::steady_clock::now();
  const auto read_entry = [this](std::string_view key) { return database_.read_entry(key); };
  history_.append({changes.position(), changes.records(), changes.times(), read_entry},
                  free_for_history());
  counts_.append(changes.position(), changes.counts());
  summary_ = changes.summary();
  if (changes.marks()) compacted_ = changes.marks()->compacted;
  Status written = database_.write(std::move(changes));
  const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - begun;
  if (callbacks_.synced) callbacks_.synced({took.count()});
  return written;
}

std::uint64_t RocksWriter::free_for_history() const {
  return kReservesBesideHistory * database_.reserve();
}

void RocksWriter::make_room() {
  purger_.step(summary_.position, free_for_history());
  history_.trim(compacted_, free_for_history());
  const std::pair cut(history_.first(), purger_.history_purged());
  if (std::exchange(history_cut_, cut) != cut && callbacks_.history_cut) {
    callbacks_.history_cut();
  }
  room_pause_ = database_.make_room(summary_.key_bytes + summary_.value_bytes +
                                    summary_.keys * kEntryOverhead);
}

// Makes room meanwhile: after deletes, no further write may come that would start this.
void RocksWriter::wait_for_work(std::unique_lock<std::mutex>& lock) {
  const auto has_work = [this] { return !gathered_.empty() || stop_ || !failure_.ok(); };
  while (!changed_.wait_for(lock, room_pause_, has_work)) {
    lock.unlock();
    make_room();
    lock.lock();
  }
}

void RocksWriter::keep(Position at) {
  const bool has_room = !database_.is_nearly_full();
  if (has_room) database_.snapshots().keep(at);
  callbacks_.passed(at, has_room);
}

// Waits before the next check for room. Meanwhile other files may be removed, and new changes may
// remove keys. No state can be kept.
void RocksWriter::wait_for_room(std::unique_lock<std::mutex>& lock, RocksChanges changes) {
  gathered_.put_back(std::move(changes));
  std::vector<Position> unkept;
  gathered_.join([&unkept](Position at) {
    unkept.push_back(at);
    return true;
  });
  lock.unlock();
  for (const Position at : unkept) callbacks_.passed(at, false);
  lock.lock();
  changed_.wait_for(lock, Reclaimer::kInterval, [this] { return stop_ || !failure_.ok(); });
}

}  // namespace rkv::storage
