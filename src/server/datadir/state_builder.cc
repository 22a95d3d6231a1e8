#include "server/datadir/state_builder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "formats/dump/dump_format.h"
#include "store/machine/lease_evaluation.h"

namespace rkv::datadir {
namespace {

constexpr Duration kBuilderWaitMax = seconds(60);
constexpr Duration kBuilderCheckInterval = milliseconds(50);

Status check_new_lease(std::size_t leases, std::uint64_t ttl_ms) {
  return leases < kv::kLeasesMax ? kv::validate_ttl(ttl_ms)
                                 : Status::invalid("it has too many leases");
}

std::vector<kv::Change> change_of(restore::Record& record) {
  std::vector<kv::Change> changes;
  changes.push_back({std::move(record.key), std::move(record.entry)});
  return changes;
}

}  // namespace

StateBuilder::StateBuilder(ReplicaFiles& files, Options options)
    : files_(files), store_(files.store()), options_(std::move(options)) {
  begin_at_revision(store_, options_.first_revision, options_.beginning);
}

Status StateBuilder::add(restore::Record& record) {
  Status status = options_.is_snapshot ? add_of_snapshot(record) : add_of_dump(record);
  if (!status.ok()) return status;
  if (!store_.memory_use().has_room_for_keys) {
    return Status::invalid("its keys do not fit --memory-mb, and only paxos holds more than that");
  }
  return store_.unwritten_bytes() < options_.batch_bytes ? Status() : write();
}

Status StateBuilder::add_of_dump(restore::Record& record) {
  if (record.key.empty()) return Status::invalid("it has an empty key");
  const Position position = store_.applied() + 1;
  kv::OtherChanges others;
  Status status = raise_level(record, others);
  kv::Entry& entry = record.entry;
  if (status.ok() && entry.lease != 0) {
    kv::LeaseId& id = lease_ids_[entry.lease];
    status = id != 0 ? check_lease(id) : check_new_lease(lease_ids_.size() - 1, record.ttl_ms);
    if (id == 0) {
      id = kv::new_lease_id(store_.coordination().leases(), position);
      others.leases.push_back({id, kv::Lease{record.ttl_ms, position}});
    }
    entry.lease = id;
  }
  if (!status.ok()) return status;
  entry.version = std::clamp<std::uint64_t>(entry.version, 1, kDumpKeyVersionMax);
  entry.created = entry.modified = position;
  if (record.key > greatest_key_) {
    greatest_key_ = record.key;
    store_.apply(position, change_of(record), std::move(others));
    return {};
  }
  kv::Store::Wanted wanted{{record.key}};
  store_.load(std::move(wanted), [&store = store_, position, changes = change_of(record), others] {
    store.apply(position, changes, others);
  });
  return wait_until([this, position] { return store_.applied() == position; });
}

Status StateBuilder::raise_level(const restore::Record& record, kv::OtherChanges& others) const {
  kv::StateMarks marks = store_.coordination().marks();
  const Level level = restore::level_of(record);
  if (level <= marks.level) return {};
  marks.level = level;
  others.marks = marks;
  if (files_.has_common_log()) return {};
  if (record.entry.lease != 0) {
    return Status::invalid("it has keys with leases, which need replication paxos");
  }
  return Status::invalid(
      fmt::format("{} needs replication paxos: the others take keys of {} bytes, and values of {}",
                  printable(record.key), kKeySizeMax, kValueSizeMax));
}

// The entries keep their old revisions, so the cache takes them for saved, and may drop them early.
// That is harmless: each key comes once, and nothing is read before all is written.
Status StateBuilder::add_of_snapshot(restore::Record& record) {
  const kv::Entry& entry = record.entry;
  const Position first = options_.first_revision;
  if (record.key.empty() && entry.lease != 0 && store_.applied() < first) {
    snapshot_leases_.push_back({entry.lease, kv::Lease{record.ttl_ms, first}});
    return check_new_lease(snapshot_leases_.size() - 1, record.ttl_ms);
  }
  apply_leases_of_snapshot();
  if (record.key.empty() || entry.version == 0 || entry.created == 0 ||
      entry.created > entry.modified || entry.modified >= first) {
    return Status::invalid("it has impossible numbers for the key " + printable(record.key));
  }
  if (Status status = check_lease(entry.lease); !status.ok()) return status;
  store_.apply(store_.applied() + 1, change_of(record), {});
  return {};
}

void StateBuilder::apply_leases_of_snapshot() {
  if (store_.applied() >= options_.first_revision) return;
  kv::StateMarks marks = store_.coordination().marks();
  marks.level = std::max(marks.level, kLevel050);
  store_.apply(options_.first_revision, {},
               {.leases = std::exchange(snapshot_leases_, {}), .marks = marks});
}

// Whether one more key may have this lease.
Status StateBuilder::check_lease(kv::LeaseId id) const {
  const kv::LeaseTable::Row* const lease = store_.coordination().leases().find(id);
  if (id == 0 || (lease != nullptr && lease->keys.size() < kv::kLeaseKeysMax)) return {};
  return Status::invalid("it lacks the lease of a key, or has too many keys on one");
}

Status StateBuilder::finish() {
  if (options_.is_snapshot) {
    apply_leases_of_snapshot();
    // The records of those positions are no changes that a watcher could be given.
    kv::StateMarks marks = store_.coordination().marks();
    marks.compacted = store_.applied() + 1;
    store_.apply(marks.compacted, {}, {.marks = marks});
  }
  return write();
}

Status StateBuilder::write() {
  if (Status status = options_.check(); !status.ok()) return status;
  store_.write();
  return wait_until([this] { return store_.durable() == store_.applied(); });
}

Status StateBuilder::wait_until(const std::function<bool()>& is_done) {
  const auto now = net::EventLoop::read_clock;
  for (const TimePoint end = now() + kBuilderWaitMax; now() < end;) {
    if (files_.loop().run_until(is_done, now() + kBuilderCheckInterval)) return {};
    if (Status status = options_.check(); !status.ok()) return status;
  }
  return Status::unavailable("the disk does not take the data; make room, and repeat the command");
}

}  // namespace rkv::datadir
