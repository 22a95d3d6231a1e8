#include "formats/etcd_snapshot/reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <xxhash.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/limits.h"
#include "formats/etcd_snapshot/accounts.h"
#include "model/kv/lease.h"
#include "os/posix/first_revision.h"

namespace rkv::snapshot {
namespace {

// A record, by the hash of its key. The seed is the file's digest, so nobody can choose keys that
// collide.
struct Sighting {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  std::uint64_t record = 0;
  auto operator<=>(const Sighting&) const = default;
};

Position revision_at(std::string_view place) { return XdrReader(place).read_uint64(); }

Status bad_record(std::string_view place, std::string_view what) {
  return Status::invalid(
      fmt::format("it is damaged: the record of revision {} {}", revision_at(place), what));
}

Status check_place(std::string_view place, std::string_view last) {
  const std::string_view mark = place.substr(std::min(kPlaceSize, place.size()));
  if (place.size() < kPlaceSize || place[sizeof(Position)] != '_' ||
      (!mark.empty() && mark != std::string_view(&kDeleteMark, 1))) {
    return bad_record(place, "has a wrong key");
  }
  if (revision_at(place) > posix::kFirstRevisionMax) return bad_record(place, "is above 2^53");
  return place.substr(0, kPlaceSize) > last ? Status() : bad_record(place, "is out of order");
}

bool is_possible(const KeyRecord& record, Position revision) {
  return !record.key.empty() && record.version > 0 && record.created > 0 &&
         record.created <= revision && record.modified == revision;
}

}  // namespace

void Contents::add(std::string_view key, std::size_t value_size) {
  ++keys;
  bytes += key.size() + value_size;
  if (key.empty() || key.size() > kLargeBounds.key_size) {
    add_misfit(fmt::format("the key \"{}\" has {} bytes, and may have 1 to {}", printable(key),
                           key.size(), kLargeBounds.key_size));
  } else if (value_size > kLargeBounds.value_size) {
    add_misfit(fmt::format("the value of {} has {} bytes, the limit is {}", printable(key),
                           value_size, kLargeBounds.value_size));
  }
}

void Contents::add_misfit(std::string line) {
  if (misfit_count++ < kMisfitsShownMax) misfits.push_back(std::move(line));
}

Status Contents::check_fit() const {
  if (misfit_count == 0) return {};
  return Status::invalid(
      fmt::format("{} of its keys and leases {} over rkv's limits; remove {} in etcd: {}{}",
                  misfit_count, misfit_count == 1 ? "is" : "are", misfit_count == 1 ? "it" : "them",
                  fmt::join(misfits, "; "), misfit_count > misfits.size() ? "; ..." : ""));
}

bool is_snapshot_file(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return false;
  std::string beginning(kMarkedSize, '\0');
  std::ifstream(path, std::ios::binary).read(beginning.data(), kMarkedSize);
  return is_snapshot(beginning);
}

Result<Reader> Reader::open(Result<Source> source) {
  if (!source.ok()) return source.status();
  Result<BoltFile> file = BoltFile::open(std::move(source).value());
  if (!file.ok()) return file.status();
  Reader reader(std::move(file).value());
  if (!reader.file_.has_digest()) {
    reader.contents_.warnings.emplace_back(
        "this is the file of a member: it has no checksum, and may lack the last writes. Stop etcd "
        "cleanly, and take the leader's");
  }
  if (reader.file_.has_torn_meta()) {
    reader.contents_.warnings.emplace_back(
        "one of its two meta pages is damaged, so it may lack etcd's last commit. Start etcd on "
        "it, and save a snapshot");
  }
  Status status = reader.find_present_records();
  if (status.ok()) status = reader.read_leases();
  if (status.ok()) status = reader.read_marks();
  if (status.ok()) status = reader.read_alarms();
  if (status.ok()) status = reader.count_keys();
  if (!status.ok()) return status;
  return reader;
}

Status Reader::find_present_records() {
  std::deque<Sighting> sightings;
  std::string last;
  const std::uint64_t seed = XdrReader(digest()).read_uint64();
  Status status = file_.visit("key", [&](std::string_view place, std::string_view bytes) {
    if (Status placed = check_place(place, last); !placed.ok()) return placed;
    last = place.substr(0, kPlaceSize);
    // etcd's --bump-revision leaves an empty record.
    const bool is_put = place.size() == kPlaceSize && !bytes.empty();
    const std::optional<KeyRecord> record = decode_key_record(bytes);
    if (!record) return bad_record(place, "cannot be decoded");
    if (is_put && !is_possible(*record, revision_at(place))) {
      return bad_record(place, "has impossible numbers, for the key " + printable(record->key));
    }
    const XXH128_hash_t hash = XXH3_128bits_withSeed(record->key.data(), record->key.size(), seed);
    sightings.push_back({hash.high64, hash.low64, is_present_.size()});
    is_present_.push_back(is_put);
    return Status();
  });
  contents_.last_change = revision_at(last);
  contents_.revision = std::max(contents_.revision, contents_.last_change);
  std::ranges::sort(sightings);
  for (std::size_t i = 1; i < sightings.size(); ++i) {
    const Sighting& earlier = sightings[i - 1];
    if (earlier.high == sightings[i].high && earlier.low == sightings[i].low) {
      is_present_[earlier.record] = false;
    }
  }
  return status;
}

Status Reader::read_leases() {
  static constexpr std::uint64_t kTtlSecondsMax = kv::kTtlMsMax / 1000;
  return file_.visit("lease", [this](std::string_view key, std::string_view bytes) {
    const std::optional<LeaseRecord> lease = decode_lease_record(bytes);
    if (!lease || lease->id == 0) {
      return Status::invalid("it is damaged: the record of lease " + to_hex(key.substr(0, 8)));
    }
    if (contents_.lease_ttls_ms.size() == kv::kLeasesMax) {
      return Status::invalid(fmt::format("it has over {} leases, rkv's limit", kv::kLeasesMax));
    }
    contents_.lease_ttls_ms[lease->id] =
        std::clamp<std::uint64_t>(lease->ttl_s, 1, kTtlSecondsMax) * 1000;
    return Status();
  });
}

Status Reader::read_marks() {
  Status status = file_.visit("meta", [this](std::string_view name, std::string_view value) {
    if (!name.ends_with("CompactRev")) return Status();
    contents_.revision = std::max(contents_.revision, revision_at(value));
    return check_place(value, {});
  });
  if (!status.ok()) return status;
  const Result<bool> has_users = has_authentication(file_);
  if (has_users.ok() && has_users.value()) {
    contents_.warnings.emplace_back(
        "etcd had authentication on, and its users and roles do not come with the keys: 'rkv load "
        "--users-to DIR FILE' writes them as the files of rkv-etcd");
  }
  return has_users.status();
}

// The key of an alarm is a message of protobuf. Its last field, number 2, is 2 for CORRUPT.
Status Reader::read_alarms() {
  if (!file_.has_bucket("alarm")) return {};
  bool is_corrupt = false;
  Status status = file_.visit("alarm", [&](std::string_view alarm, std::string_view /*empty*/) {
    is_corrupt |= alarm.ends_with("\x10\x02");
    return Status();
  });
  if (is_corrupt) {
    contents_.warnings.emplace_back(
        "etcd had the alarm CORRUPT: its members differed. Check with 'etcdctl endpoint hashkv' "
        "that this file is of a good one");
  }
  return status;
}

Status Reader::count_keys() {
  std::map<kv::LeaseId, std::uint64_t> keys_of_lease;
  std::uint64_t orphans = 0;
  std::string first_orphan;
  Status status = visit_as_stored([&](const KeyRecord& record) {
    contents_.add(record.key, record.value.size());
    if (contents_.lease_ttls_ms.contains(record.lease)) {
      ++keys_of_lease[record.lease];
    } else if (record.lease != 0 && orphans++ == 0) {
      first_orphan = printable(record.key);
    }
    return Status();
  });
  for (const auto& [id, keys] : keys_of_lease) {
    if (keys <= kv::kLeaseKeysMax) continue;
    contents_.add_misfit(fmt::format("lease {} has {} keys, the limit is {}", kv::lease_name(id),
                                     keys, kv::kLeaseKeysMax));
  }
  if (orphans == 0) return status;
  contents_.warnings.push_back(
      fmt::format("the file lacks the lease of {}, such as {}. Such a key never expires",
                  counted(orphans, "key"), first_orphan));
  return status;
}

Status Reader::visit_as_stored(absl::FunctionRef<Status(KeyRecord record)> visitor) const {
  std::size_t number = 0;
  return file_.visit("key", [&](std::string_view place, std::string_view bytes) {
    if (number < is_present_.size() && !is_present_[number++]) return Status();
    const std::optional<KeyRecord> record = decode_key_record(bytes);
    if (record && is_possible(*record, revision_at(place))) return visitor(*record);
    return Status::invalid("it has changed while it was read");
  });
}

Status Reader::visit(absl::FunctionRef<Status(const KeyRecord& record)> visitor) const {
  return visit_as_stored([&](KeyRecord record) {
    if (!contents_.lease_ttls_ms.contains(record.lease)) record.lease = 0;
    return visitor(record);
  });
}

}  // namespace rkv::snapshot
