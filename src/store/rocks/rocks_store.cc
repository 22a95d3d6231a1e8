#include "store/rocks/rocks_store.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "model/cluster/release.h"
#include "os/posix/allocator.h"
#include "store/files/format.h"
#include "store/rocks/rocks_hasher.h"
#include "store/rocks/rocks_writer.h"

namespace rkv::storage {
namespace {

// Bytes that must stay free when the deletes that were taken are written. The delete that is taken
// next may remove the most keys of the greatest length.
constexpr std::uint64_t room_after_deletes(std::size_t longest_key) {
  return DiskSpace::kFloor +
         std::max(DiskSpace::kFloor, kDelRangeMax * (longest_key + kEntryOverhead));
}
static_assert(room_after_deletes(kLargeBounds.key_size) < kDiskReserve);

constexpr const char* kClockJumpsName = "clock_jumps";  // of the metadata

std::uint64_t seconds_since_1970() { return static_cast<std::uint64_t>(std::time(nullptr)); }

}  // namespace

Result<std::unique_ptr<RocksStore>> RocksStore::open(const Options& options) {
  Result<std::unique_ptr<RocksDatabase>> database = RocksDatabase::open(
      {options.directory, options.create, options.durability, options.env, !options.is_read_only,
       options.is_read_only, options.limits.block_cache_bytes, options.limits.open_files_max});
  if (!database.ok()) return database.status();
  const bool evicts = options.evicts && options.evicts(*database.value());
  const Memory memory{evicts ? options.limits.cache_bytes : options.limits.all_keys_bytes, evicts,
                      options.limits.keeps_compacted, options.limits.history_age};
  Result<RocksDatabase::Content> content = database.value()->load(options.table_seed, memory);
  if (!content.ok()) return content.status();
  return std::unique_ptr<RocksStore>(
      new RocksStore(options, std::move(database).value(), content.value(), memory));
}

RocksStore::RocksStore(const Options& options, std::unique_ptr<RocksDatabase> database,
                       RocksDatabase::Content& content, const Memory& memory)
    : CachedStore(std::move(static_cast<Content&>(content)), memory),
      post_(options.post),
      warn_(options.warn),
      replies_(std::move(content.replies)),
      notes_leased_keys_(coordination().marks().level >= kLevel050),
      alive_(std::make_shared<bool>(true)),
      database_(std::move(database)),
      history_folder_(options.directory, "history"),
      history_(history_folder_, {options.limits.history_disk_bytes,
                                 std::chrono::seconds(options.limits.history_age.ms() / 1000),
                                 seconds_since_1970, options.warn, options.limits.keeps_compacted}),
      count_folder_(options.directory, "counts") {
  const auto written = [this](Position at) { post([this, at] { finish_write(at); }); };
  const auto passed = [this](Position at, bool /*is_kept*/) {
    post([this, at] {
      if (!is_pinned(at)) drop_kept_state(at);
    });
  };
  const auto cut = [this] { post([this] { follow_history(); }); };
  writer_ = std::make_unique<RocksWriter>(
      *database_, history_, count_files_, summary(), coordination().marks().compacted,
      RocksWriter::Callbacks{written, passed, options.fatal, options.synced, cut});
  const auto fail = [this](const Status& failure) { writer_->fail(failure); };
  hasher_ = std::make_unique<RocksHasher>(
      *database_,
      RocksHasher::Callbacks{[this](std::function<void()> task) { post(std::move(task)); }, fail});
  reader_ = std::make_unique<RocksReader>(*database_, history_, RocksReader::Callbacks{post_, fail},
                                          memory.evicts);
  database_->set_failure_handler(fail);
}

void RocksStore::post(std::function<void()> task) const {
  post_([alive = std::weak_ptr<bool>(alive_), task = std::move(task)] {
    if (!alive.expired()) task();
  });
}

// The writer must be destroyed last: the others, and the database's failure handler, may report a
// failure to it.
RocksStore::~RocksStore() {
  reader_.reset();
  hasher_.reset();
  metadata_writer_.drain();
  database_->set_failure_handler(nullptr);
  writer_.reset();
}

Result<std::optional<std::string>> RocksStore::metadata(std::string_view name) {
  return database_->metadata(name);
}

Status RocksStore::put_metadata(std::string_view name, std::string_view value) {
  return database_->put_metadata(name, value);
}

void RocksStore::put_metadata(std::string name, std::string value, std::function<void()> done) {
  metadata_writer_.run(
      [this, name = std::move(name), value = std::move(value), done = std::move(done)] {
        if (has_metadata_failed_) return;
        const Status written = database_->put_metadata(name, value);
        if (!written.ok()) {
          has_metadata_failed_ = true;
          return writer_->fail(written);
        }
        post(done);
      });
}

// A store that evicts nothing counts its keys in memory at each start.
void RocksStore::keep_counts(const ClusterId& cluster) {
  if (evicts()) adopt_counts(count_files_.open(cluster, applied()));
}

Position RocksStore::open_history(bool is_wanted, kv::HistoryClock::Saved& saved) {
  history_.open(durable(), is_wanted && durable() == applied());
  saved.last = history_.time_of(durable());
  const Result<std::optional<std::string>> jumps = metadata(kClockJumpsName);
  if (jumps.ok() && !xdr::decode(jumps.value().value_or(""), saved.jumps).ok()) saved.jumps = {};
  return history_.first();
}

// A failed write of metadata is fatal, so a full disk gets none.
void RocksStore::save_jumps(const kv::ClockJumps& jumps, const std::string& warning) {
  if (warn_ && !warning.empty()) warn_(warning);
  if (room() != Room::kNone) put_metadata(kClockJumpsName, xdr::encode(jumps), [] {});
}

// A save under way may have removed files. The answer must say where the history begins now.
void RocksStore::read_history(const kv::EventQuery& query, Position last,
                              std::function<void(std::optional<kv::EventPage>)> done) {
  reader_->read_history(query, last, [this, done = std::move(done)](auto page) {
    if (!page) follow_history();
    done(std::move(page));
  });
}

std::uint64_t RocksStore::clock_s() const { return seconds_since_1970(); }

// This clock goes on while the host sleeps.
std::uint64_t RocksStore::steady_s() const {
  timespec time{};
  clock_gettime(CLOCK_BOOTTIME, &time);
  return static_cast<std::uint64_t>(time.tv_sec);
}

Duration RocksStore::history_age(Position oldest) const {
  const std::uint64_t now_s = clock_s();
  const std::uint64_t oldest_s = history_.written_by_s(oldest);
  return oldest_s >= now_s ? Duration() : seconds(static_cast<std::int64_t>(now_s - oldest_s - 1));
}

// The journal follows the files in a later turn.
Result<bool> RocksStore::purge(const kv::Purge& purge) {
  const Result<bool> is_done = writer_->purger().ask(purge);
  if (!is_done.ok()) return is_done.status();
  return is_done.value() && coordination().journal().purged() >= purge.of_history();
}

void RocksStore::follow_history() {
  cut_history(history_from(durable()), std::min(writer_->purger().history_purged(), durable()));
}

// The files may be ahead by a write that is not durable yet.
Position RocksStore::history_from(Position saved) const {
  return std::min(history_.first(), saved + 1);
}

void RocksStore::apply(Position position, std::vector<kv::Change> changes,
                       kv::OtherChanges others) {
  RKV_CHECK(position == applied() + 1, "changes are applied in the order of their positions");
  apply_at(position, changes, others);
}

void RocksStore::skip_to(Position position, const kv::OtherChanges& others) {
  apply_at(position, {}, others);
}

void RocksStore::apply_at(Position position, const std::vector<kv::Change>& changes,
                          const kv::OtherChanges& others) {
  if (is_pinned(applied())) {
    close_part();
    unfrozen_.begin_part(applied());
  }
  RocksChanges& part = unfrozen_.last();
  part.add(position);
  count_deletes(position, changes);
  apply_in_memory(position, changes, others);
  part.add_coordination(others);
  for (const kv::ReplyChange& change : others.replies) apply(change);
  if (others.epoch) part.add_epoch(*others.epoch);
  if (others.members) part.add_members(*others.members);
  if (others.marks && others.marks->level >= kLevel050 && !notes_leased_keys_) {
    note_all_leased_keys();
  }
}

void RocksStore::close_part() {
  if (unfrozen_.empty()) return;
  unfrozen_.last().add(take_records(), summary());
  unfrozen_.last().add_times(take_times(applied()));
  unfrozen_.last().add_counts(take_counts());
}

void RocksStore::note_all_leased_keys() {
  notes_leased_keys_ = true;
  unfrozen_.last().add_note(std::string(kLargeLevelKey), true);
  for (const auto& [id, row] : coordination().leases().rows()) {
    for (const std::string& key : row.keys) note_lease(key, 0, id);
  }
}

void RocksStore::note_lease(std::string_view key, kv::LeaseId from, kv::LeaseId to) {
  if (!notes_leased_keys_) return;
  if (from != 0) unfrozen_.last().add_note(encode_leased_key(from, key), false);
  if (to != 0) unfrozen_.last().add_note(encode_leased_key(to, key), true);
}

void RocksStore::count_deletes(Position position, const std::vector<kv::Change>& changes) {
  std::uint64_t bytes = 0;
  for (const kv::Change& change : changes) {
    if (!change.entry) bytes += change.key.size() + kEntryOverhead;
  }
  if (bytes == 0) return;
  unwritten_deletes_.emplace_back(position, bytes);
  unwritten_delete_bytes_ += bytes;
}

void RocksStore::apply(const kv::ReplyChange& change) {
  bool is_new = false;
  if (change.reply) {
    is_new = replies_.insert_or_assign(change.id, *change.reply).second;
  } else {
    replies_.erase(change.id);
  }
  unfrozen_.last().add(change, is_new);
}

void RocksStore::visit_replies(ReplyVisitor visitor) const {
  for (const auto& [id, reply] : replies_) visitor(id, reply);
}

void RocksStore::freeze() {
  close_part();
  if (!unfrozen_.empty()) frozen_.append(std::exchange(unfrozen_, ChangeParts()));
}

// The search for such keys and their save run on different threads. Neither could use the memory
// that the other one has freed.
bool RocksStore::removes_much() const {
  constexpr std::size_t kPartOfCache = 4;
  return unwritten_delete_bytes_ > memory_use().bytes_max / kPartOfCache;
}

void RocksStore::write_frozen() {
  if (frozen_.empty()) return;
  if (removes_much()) posix::return_freed_memory();
  frozen_.join([this](Position at) { return !is_pinned(at); });
  writer_->write(std::exchange(frozen_, ChangeParts()));
}

std::uint64_t RocksStore::unwritten_bytes() const {
  return coordination().journal().untaken_bytes() + unfrozen_.size() + frozen_.size() +
         writer_->unwritten_bytes();
}

// Unwritten puts do not count against deletes, which may make them unnecessary.
kv::Store::Room RocksStore::room() const {
  const std::uint64_t free = database_->free_bytes();
  if (free >= database_->reserve() + unwritten_bytes()) return Room::kForAll;
  const bool takes_deletes =
      free >= kDiskReserve / 2 &&
      free >= room_after_deletes(summary().longest_key) + unwritten_delete_bytes_;
  return takes_deletes ? Room::kForDeletes : Room::kNone;
}

bool RocksStore::wants_write() const {
  return CachedStore::wants_write() || (unwritten_delete_bytes_ > 0 && room() == Room::kNone);
}

void RocksStore::finish_write(Position position) {
  const bool has_removed_much = removes_much();
  while (!unwritten_deletes_.empty() && unwritten_deletes_.front().first <= position) {
    unwritten_delete_bytes_ -= unwritten_deletes_.front().second;
    unwritten_deletes_.pop_front();
  }
  become_durable(position, history_from(position));
  if (has_removed_much) posix::return_freed_memory();
}

void RocksStore::hash(HashDone done, CallerProbe caller) { hasher_->hash(std::move(done), caller); }

}  // namespace rkv::storage
