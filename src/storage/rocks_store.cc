#include "storage/rocks_store.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "storage/format.h"
#include "storage/rocks_hasher.h"
#include "storage/rocks_writer.h"

namespace rkv::storage {
namespace {

// The most bytes that an entry takes in a table besides its key and value.
constexpr std::uint64_t kEntryOverhead = kEntryHeadSize + 16;
// Bytes that must stay free when the deletes that were taken are written. The delete that is taken
// next may remove the most keys of the greatest length.
constexpr std::uint64_t room_after_deletes(std::size_t longest_key) {
  return DiskSpace::kFloor +
         std::max(DiskSpace::kFloor, kDelRangeMax * (longest_key + kEntryOverhead));
}
static_assert(room_after_deletes(kLargeBounds.key_size) < kDiskReserve);

std::uint64_t bytes_on_disk(const Table& table) {
  return table.bytes() + table.size() * kEntryOverhead;
}

}  // namespace

Result<std::unique_ptr<RocksStore>> RocksStore::open(const Options& options) {
  Result<std::unique_ptr<RocksDatabase>> database =
      RocksDatabase::open({options.directory, options.create, options.durability, options.env,
                           !options.is_read_only, options.is_read_only});
  if (!database.ok()) return database.status();
  Result<RocksDatabase::Content> content = database.value()->load(options.table_seed);
  if (!content.ok()) return content.status();
  return std::unique_ptr<RocksStore>(
      new RocksStore(options, std::move(database).value(), std::move(content).value()));
}

RocksStore::RocksStore(const Options& options, std::unique_ptr<RocksDatabase> database,
                       RocksDatabase::Content content)
    : post_(options.post),
      table_(std::move(content.table)),
      replies_(std::move(content.replies)),
      epoch_(content.epoch),
      members_(std::move(content.members)),
      coordination_(content.position, std::move(content.leases), content.marks),
      applied_(content.position),
      durable_(content.position),
      alive_(std::make_shared<bool>(true)),
      database_(std::move(database)) {
  const auto durable = [this, alive = std::weak_ptr<bool>(alive_)](Position written) {
    post_([this, alive, written] {
      if (!alive.expired()) become_durable(written);
    });
  };
  const auto passed = [this, alive = std::weak_ptr<bool>(alive_)](Position at, bool is_kept) {
    post_([this, alive, at, is_kept] {
      if (!alive.expired()) pinned_->was_passed(at, is_kept);
    });
  };
  writer_ = std::make_unique<RocksWriter>(
      *database_, bytes_on_disk(table_),
      RocksWriter::Callbacks{durable, passed, options.fatal, options.synced});
  const auto hashed = [this,
                       alive = std::weak_ptr<bool>(alive_)](const Result<kv::StateHash>& hash) {
    if (!hash.ok()) {
      writer_->fail(hash.status());
      return;
    }
    post_([this, alive, hash = hash.value()] {
      if (!alive.expired()) finish_hash(hash);
    });
  };
  hasher_ = std::make_unique<RocksHasher>(*database_, hashed);
  const auto fail = [this](const Status& failure) { writer_->fail(failure); };
  pinned_ = std::make_unique<PinnedStates>(table_, database_->snapshots(),
                                           PinnedStates::Callbacks{post_, fail});
  database_->set_failure_handler(fail);
}

// The writer must be destroyed last: the others, and the database's failure handler, may report a
// failure to it.
RocksStore::~RocksStore() {
  pinned_.reset();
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
  metadata_writer_.run([this, alive = std::weak_ptr<bool>(alive_), name = std::move(name),
                        value = std::move(value), done = std::move(done)] {
    if (has_metadata_failed_) return;
    const Status written = database_->put_metadata(name, value);
    if (!written.ok()) {
      has_metadata_failed_ = true;
      return writer_->fail(written);
    }
    post_([alive, done] {
      if (!alive.expired()) done();
    });
  });
}

void RocksStore::get(std::string_view key, GetDone done) {
  kv::Entry entry = std::move(spare_entry_);
  done(table_.find(key, entry) ? &entry : nullptr);
  spare_entry_ = std::move(entry);
}

void RocksStore::get_head(std::string_view key, GetDone done) {
  const std::optional<kv::EntryInRange> view = table_.find(key);
  if (!view) return done(nullptr);
  const kv::Entry head{{}, view->version, view->created, view->modified, view->lease};
  done(&head);
}

std::optional<std::size_t> RocksStore::find_value_size(std::string_view key) const {
  const std::optional<kv::EntryInRange> view = table_.find(key);
  return view ? std::optional(view->value.size()) : std::nullopt;
}

void RocksStore::scan(const kv::Scan& scan, ScanDone done) {
  if (scan.as_of != 0) return done(table_.scan(coordination_, scan));
  pinned_->scan(scan, applied_, std::move(done));
}

kv::EventPage RocksStore::events(const kv::EventQuery& query) const {
  return coordination_.events(
      query, [this](std::string_view key, kv::Entry& entry) { return table_.find(key, entry); });
}

Position RocksStore::pin() {
  pinned_->pin(applied_);
  return applied_;
}

void RocksStore::apply(Position position, std::vector<kv::Change> changes,
                       kv::OtherChanges others) {
  RKV_CHECK(position == applied_ + 1, "changes are applied in the order of their positions");
  if (pinned_->contains(applied_)) unfrozen_.begin_part(applied_);
  unfrozen_.last().add(position, changes);
  pinned_->save(position, changes);
  count_deletes(position, changes);
  coordination_.begin(position, others);
  table_.change(changes, &coordination_);
  coordination_.end();
  unfrozen_.last().add_coordination(others);
  unfrozen_.last().set_state_bytes(bytes_on_disk(table_));
  for (const kv::ReplyChange& change : others.replies) apply(change);
  if (others.epoch) {
    epoch_ = *others.epoch;
    unfrozen_.last().add_epoch(epoch_);
  }
  if (others.members) {
    members_ = std::move(*others.members);
    unfrozen_.last().add_members(members_);
  }
  applied_ = position;
}

void RocksStore::skip_to(Position position, kv::OtherChanges others) {
  RKV_CHECK(position > applied_ && !pinned_->contains(applied_),
            "a state that is not pinned skips");
  applied_ = position - 1;
  apply(position, {}, std::move(others));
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
  if (!unfrozen_.empty()) frozen_.append(std::exchange(unfrozen_, ChangeParts()));
}

void RocksStore::write_frozen() {
  if (frozen_.empty()) return;
  frozen_.join([this](Position at) { return !pinned_->contains(at); });
  writer_->write(std::exchange(frozen_, ChangeParts()));
}

std::uint64_t RocksStore::unwritten_bytes() const {
  return unfrozen_.size() + frozen_.size() + writer_->unwritten_bytes();
}

// Unwritten puts do not count against deletes, which may make them unnecessary.
kv::Store::Room RocksStore::room() const {
  const std::uint64_t free = database_->free_bytes();
  if (free >= kDiskReserve + unwritten_bytes()) return Room::kForAll;
  const bool takes_deletes =
      free >= kDiskReserve / 2 &&
      free >= room_after_deletes(table_.longest_key()) + unwritten_delete_bytes_;
  return takes_deletes ? Room::kForDeletes : Room::kNone;
}

bool RocksStore::wants_write() const {
  return pinned_->wants_write() || (unwritten_delete_bytes_ > 0 && room() == Room::kNone);
}

void RocksStore::set_durable_listener(DurableListener listener) { listener_ = std::move(listener); }

void RocksStore::become_durable(Position position) {
  RKV_CHECK(position >= durable_ && position <= applied_, "durable is between durable and applied");
  durable_ = position;
  while (!unwritten_deletes_.empty() && unwritten_deletes_.front().first <= position) {
    unwritten_delete_bytes_ -= unwritten_deletes_.front().second;
    unwritten_deletes_.pop_front();
  }
  if (listener_) listener_(durable_);
}

// The hasher reads the database, so it hashes only written changes. A request that comes while a
// hash is under way waits for the next one. All waiting requests share that hash, so at most two
// hashes are due at any time.
void RocksStore::hash(HashDone done) {
  hash_waiting_.push_back(std::move(done));
  if (hash_under_way_.empty()) begin_hash();
}

void RocksStore::begin_hash() {
  hash_under_way_ = std::exchange(hash_waiting_, {});
  hasher_->begin();
}

void RocksStore::finish_hash(const kv::StateHash& hash) {
  const std::vector<HashDone> finished = std::exchange(hash_under_way_, {});
  if (!hash_waiting_.empty()) begin_hash();
  for (const HashDone& done : finished) done(hash);
}

}  // namespace rkv::storage
