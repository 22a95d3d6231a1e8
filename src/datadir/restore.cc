#include "datadir/restore.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/dump_format.h"
#include "base/json.h"
#include "datadir/first_revision.h"
#include "kv/lease_evaluation.h"
#include "posix/exit_on_stop.h"
#include "snapshot/reader.h"

namespace rkv::datadir {
namespace {

constexpr std::uint64_t kUnwrittenMax = std::uint64_t{16} << 20;  // bytes
constexpr const char* kRestoreIsStopped =
    "rkvd: told to stop; the restore is not finished, and the same command begins it again\n";

constexpr std::string_view kRestoreIfEdited =
    "if it was edited on purpose, start without --restore and use 'rkv load --ignore-hash'";

// A form in which `rkv load` takes a dump, and rkvd does not.
struct OtherDumpForm {
  std::string_view mark;  // its first bytes
  std::string_view name;
  std::string_view converter;
};
constexpr std::array<OtherDumpForm, 5> kOtherDumpForms = {{
    {"\x1f\x8b", "packed with gzip", "gzip -dc"},
    {"\x28\xb5\x2f\xfd", "packed with zstd", "zstd -dc"},
    {"\x50\x2a\x4d\x18", "packed with zstd", "zstd -dc"},  // as pzstd begins it
    {"\xff\xfe", "in UTF-16", "iconv -f UTF-16 -t UTF-8"},
    {"\xfe\xff", "in UTF-16", "iconv -f UTF-16 -t UTF-8"},
}};
constexpr std::size_t kOtherDumpMarkMax = snapshot::kMarkedSize;
constexpr std::size_t kRestoredHashSize = 16;

// The dump that --restore names.
class DumpToRestore {
 public:
  explicit DumpToRestore(const std::string& file)
      : descriptor_(file == "-" ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                : ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY)),
        open_error_(descriptor_ < 0 ? errno : 0),
        entries_([this](char* buffer, std::size_t size) { return read(buffer, size); },
                 kRestoreIfEdited) {}
  ~DumpToRestore() {
    if (descriptor_ >= 0) close(descriptor_);
  }
  DumpToRestore(const DumpToRestore&) = delete;
  DumpToRestore& operator=(const DumpToRestore&) = delete;

  // As DumpEntries::next(), but all that is wrong with the file is kInvalid.
  Result<std::optional<DumpReader::Entry>> next() {
    if (descriptor_ < 0) return Status::invalid(std::strerror(open_error_));
    Result<std::optional<DumpReader::Entry>> entry = entries_.next();
    if (entry.ok() || entry.status().code() == StatusCode::kUnavailable) return entry;
    return Status::invalid(reader().has_header() ? entry.status().reason()
                                                 : why_no_dump(entry.status()));
  }
  const DumpReader& reader() const { return entries_.reader(); }

 private:
  Result<std::size_t> read(char* buffer, std::size_t size) {
    ssize_t count = ::read(descriptor_, buffer, size);
    while (count < 0 && errno == EINTR) count = ::read(descriptor_, buffer, size);
    if (count < 0) {
      return Status(errno == EISDIR ? StatusCode::kInvalid : StatusCode::kUnavailable,
                    std::strerror(errno));
    }
    const std::string_view bytes(buffer, static_cast<std::size_t>(count));
    beginning_ += bytes.substr(0, kOtherDumpMarkMax - beginning_.size());
    is_empty_ = beginning_.empty();
    return bytes.size();
  }

  std::string why_no_dump(const Status& failure) const {
    if (is_empty_) return "it is empty, and even a dump without keys has two lines";
    for (const OtherDumpForm& form : kOtherDumpForms) {
      if (!beginning_.starts_with(form.mark)) continue;
      return fmt::format(
          "it is {}; restore what '{} <FILE' prints, from a file or with --restore -", form.name,
          form.converter);
    }
    if (snapshot::is_snapshot(beginning_)) return "a snapshot of etcd must be a regular file";
    if (beginning_.starts_with("{\"header\"")) {
      return "this is the JSON of 'etcdctl get'; restore the file of 'etcdctl snapshot save'";
    }
    if (beginning_.empty() || beginning_.starts_with('{')) return failure.reason();
    return "this is no dump and no snapshot of etcd; unpack it first if it is compressed";
  }

  const int descriptor_;
  const int open_error_;
  std::string beginning_;  // enough for each mark
  bool is_empty_ = false;
  DumpEntries entries_;
};

// Raises the store above the revision of the file.
Result<Position> begin_above(const DataOptions& options, Position known,
                             storage::RocksStore& store) {
  // The replicas of a cluster must agree, and their clocks do not.
  const bool uses_clock = options.restore_revision == 0 && options.replicas_file.empty();
  const Result<Position> first = posix::first_revision(
      known, uses_clock ? posix::revision_by_clock() : options.restore_revision);
  if (first.ok()) begin_at_revision(store, first.value());
  return first;
}

bool restores_paxos(const DataOptions& options) {
  return options.replication.empty() || options.replication == "paxos";
}

// The features that a cluster needs to hold this entry.
Result<Features> level_for(const DumpReader::Entry& entry, const DataOptions& options) {
  const Features of_lease = entry.lease.id == 0 ? 0 : kFeatureLeases;
  const bool is_large = !kv::fits_plain_answer(entry.key, entry.value.size()).ok();
  if (restores_paxos(options)) return is_large ? kFeatureLeases | kFeatureLarge : of_lease;
  if (of_lease != 0)
    return Status::invalid("it has keys with leases, which need replication paxos");
  if (!is_large) return Features{0};
  return Status::invalid(
      fmt::format("{} needs replication paxos: the others take keys of {} bytes, and values of {}",
                  printable(entry.key), kKeySizeMax, kValueSizeMax));
}

// Gives the leases of a dump new ids, so that no old holder can renew them.
class RestoredLeases {
 public:
  explicit RestoredLeases(const kv::Store& store) : store_(store) {}

  // The id for a key that is applied at the next position. `others` gets a lease that is new.
  Result<kv::LeaseId> id_for(const DumpLease& dumped, kv::OtherChanges& others) {
    if (dumped.id == 0) return kv::LeaseId{0};
    const kv::LeaseTable& leases = store_.coordination().leases();
    kv::LeaseId& id = ids_[dumped.id];
    if (id != 0 && leases.find(id)->keys.size() < kv::kLeaseKeysMax) return id;
    if (id != 0 || ids_.size() > kv::kLeasesMax) {
      return Status::invalid("it has too many leases, or too many keys on one");
    }
    if (Status status = kv::validate_ttl(dumped.ttl_ms); !status.ok()) return status;
    const Position position = store_.applied() + 1;
    id = kv::new_lease_id(leases, position);
    others.leases.push_back({id, kv::Lease{dumped.ttl_ms, position}});
    return id;
  }

 private:
  const kv::Store& store_;
  std::map<std::uint64_t, kv::LeaseId> ids_;
};

// `taken`: the first entry of the dump.
Status fill(const DataOptions& options, Result<std::optional<DumpReader::Entry>> taken,
            DumpToRestore& dump, storage::RocksStore& store, net::EventLoop& loop) {
  RestoredLeases leases(store);
  std::string greatest;  // a key above it is new
  for (; taken.ok() && taken.value(); taken = dump.next()) {
    DumpReader::Entry& entry = *taken.value();
    const Position position = store.applied() + 1;
    kv::OtherChanges others;
    const Result<Features> level = level_for(entry, options);
    if (!level.ok()) return level.status();
    if ((level.value() & ~store.coordination().marks().level) != 0) {
      others.marks = store.coordination().marks();
      others.marks->level |= level.value();
    }
    const Result<kv::LeaseId> lease = leases.id_for(entry.lease, others);
    if (!lease.ok()) return lease.status();
    const bool is_new = entry.key > greatest;
    if (is_new) greatest = entry.key;
    std::vector<kv::Change> changes;
    changes.push_back({std::move(entry.key),
                       kv::Entry{std::move(entry.value), 1, position, position, lease.value()}});
    if (is_new) {
      store.apply(position, std::move(changes), std::move(others));
    } else {
      store.load({{changes.front().key}},
                 [&] { store.apply(position, std::move(changes), std::move(others)); });
      loop.run_until([&] { return store.applied() == position; }, kNever);
    }
    if (!store.memory_use().has_room_for_keys) {
      return Status::invalid(
          "its keys do not fit --memory-mb, and only paxos holds more than that");
    }
    if (store.unwritten_bytes() < kUnwrittenMax) continue;
    if (Status status = write_applied(store, loop); !status.ok()) return status;
  }
  return taken.status();
}

// The same for each way to spell the path. Links are not followed: the file may be gone later.
std::string full_name_of_dump(const std::string& file) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(file, error);
  return file == "-" || error ? file : path.lexically_normal().string();
}

// Of a snapshot, the last bytes take the place of the header: they are its digest.
std::string end_in_hex(const std::string& file) {
  const Result<snapshot::Source> source = snapshot::Source::of_file(file);
  std::string end(snapshot::kDigestSize, '\0');
  const bool is_read = source.ok() && source.value().size >= end.size() &&
                       source.value().read(source.value().size - end.size(), end).ok();
  return is_read ? to_hex(end) : "";
}

// Whether the file now has a dump with another header. A pipe is not read.
bool is_other_dump(const std::string& file, std::string_view header_hex) {
  std::error_code error;
  if (file == "-" || !std::filesystem::is_regular_file(file, error)) return false;
  if (snapshot::is_snapshot_file(file)) return end_in_hex(file) != header_hex;
  DumpToRestore dump(file);
  return dump.next().ok() && dump.reader().hash().header_hex() != header_hex;
}

std::string with_revision(std::string hash, Position first) {
  std::string revision;
  append_uint64(revision, first);
  for (std::size_t i = 0; i < revision.size(); ++i) {
    hash[i] = static_cast<char>(hash[i] ^ revision[i]);
  }
  return hash;
}

struct Restored {
  Position first = 0;
  std::uint64_t keys = 0;
  std::string hash;        // kRestoredHashSize bytes
  std::string hash_hex;    // for people
  std::string header_hex;  // for kRestoredFromKey
};

void log_beginning(const DataOptions& options, Position first, Logger& logger) {
  logger.info("restoring the keys of {}, from revision {} on", printable(options.restore_file, 300),
              first);
}

Result<Restored> restore_dump(const DataOptions& options, storage::RocksStore& store,
                              net::EventLoop& loop, Logger& logger) {
  DumpToRestore dump(options.restore_file);
  Result<std::optional<DumpReader::Entry>> entry = dump.next();
  if (!entry.ok()) return entry.status();
  const Position known = find_number(dump.reader().header(), "revision").value_or(0);
  const Result<Position> first = begin_above(options, std::max<Position>(known, 1), store);
  if (!first.ok()) return first.status();
  log_beginning(options, first.value(), logger);
  if (Status status = fill(options, std::move(entry), dump, store, loop); !status.ok()) {
    return status;
  }
  const DumpHash& hash = dump.reader().hash();
  return Restored{first.value(), hash.keys(), hash.bytes(), hash.hex(), hash.header_hex()};
}

// The entries keep their old revisions, so the cache takes them for saved, and may drop them early.
// That is harmless: each key comes once, and nothing is read before all is written.
Status fill(const snapshot::Reader& reader, storage::RocksStore& store, net::EventLoop& loop) {
  kv::OtherChanges leases;
  leases.marks = store.coordination().marks();
  leases.marks->level |= kFeatureLeases | kFeatureLarge;
  for (const auto& [id, ttl_ms] : reader.contents().lease_ttls_ms) {
    leases.leases.push_back({id, kv::Lease{ttl_ms, store.applied() + 1}});
  }
  store.apply(store.applied() + 1, {}, std::move(leases));
  return reader.visit([&](const snapshot::KeyRecord& record) {
    std::vector<kv::Change> changes;
    changes.push_back({std::string(record.key), kv::copy_of(record)});
    store.apply(store.applied() + 1, std::move(changes), {});
    return store.unwritten_bytes() < kUnwrittenMax ? Status() : write_applied(store, loop);
  });
}

Result<Restored> restore_snapshot(const DataOptions& options, storage::RocksStore& store,
                                  net::EventLoop& loop, Logger& logger) {
  if (!restores_paxos(options))
    return Status::invalid("a snapshot of etcd needs replication paxos");
  const auto reader = snapshot::Reader::open(snapshot::Source::of_file(options.restore_file));
  if (!reader.ok()) return reader.status();
  const snapshot::Contents& contents = reader.value().contents();
  if (Status status = contents.check_fit(); !status.ok()) return status;
  for (const std::string& line : contents.warnings) logger.warning("--restore: {}", line);
  const Result<Position> first = begin_above(options, contents.revision, store);
  if (!first.ok()) return first.status();
  log_beginning(options, first.value(), logger);
  if (Status status = fill(reader.value(), store, loop); !status.ok()) return status;
  // The records of those positions are no changes that a watcher could be given.
  kv::OtherChanges end;
  end.marks = store.coordination().marks();
  end.marks->compacted = store.applied() + 1;
  store.apply(store.applied() + 1, {}, std::move(end));
  const std::string& digest = reader.value().digest();
  return Restored{first.value(), contents.keys, digest.substr(0, kRestoredHashSize), to_hex(digest),
                  end_in_hex(options.restore_file)};
}

}  // namespace

Result<std::string> restore(const DataOptions& options, storage::RocksStore& store,
                            net::EventLoop& loop, Logger& logger) {
  const posix::ExitOnStop exit_on_stop(kRestoreIsStopped);
  const std::string& path = options.restore_file;
  const bool is_snapshot = path != "-" && snapshot::is_snapshot_file(path);
  const Result<Restored> done =
      (is_snapshot ? restore_snapshot : restore_dump)(options, store, loop, logger);
  Status status = done.ok() ? write_applied(store, loop) : done.status();
  if (status.ok()) {
    status = store.put_metadata(kRestoredFromKey,
                                done.value().header_hex + " " + full_name_of_dump(path));
  }
  const std::string file = printable(path, 300);
  if (!status.ok()) return Status(status.code(), "--restore " + file + ": " + status.reason());
  logger.info("restored {} of {}, hash {}", counted(done.value().keys, "key"), file,
              done.value().hash_hex);
  return with_revision(done.value().hash, done.value().first);
}

Status check_restored_before(const DataOptions& options, storage::RocksStore& store,
                             Logger& logger) {
  const Result<std::optional<std::string>> found = store.metadata(kRestoredFromKey);
  if (!found.ok()) return found.status();
  const std::string record = found.value().value_or("");
  const std::size_t blank = record.find(' ');
  const std::string name = blank == std::string::npos ? "" : record.substr(blank + 1);
  if (name != full_name_of_dump(options.restore_file)) {
    return in_directory(
        options,
        fmt::format(" has data{}, and --restore is only for a new replica: name an empty "
                    "directory, or leave --restore out",
                    name.empty() ? "" : " that was restored from " + printable(name, 300)));
  }
  const std::string file = printable(options.restore_file, 300);
  if (is_other_dump(options.restore_file, record.substr(0, blank))) {
    logger.warning(
        "--restore {}: this is another dump than the one that made the replica, and it is not "
        "restored. The replica goes on with its data; a restore needs an empty data directory",
        file);
  } else {
    logger.info("--restore {} was done at an earlier start; the replica goes on with its data",
                file);
  }
  return {};
}

ClusterId restored_cluster(const ClusterId& given, const std::string& hash) {
  ClusterId cluster = given;
  for (std::size_t i = 0; i < cluster.bytes.size() && i < hash.size(); ++i) {
    cluster.bytes[i] ^= static_cast<std::uint8_t>(hash[i]);
  }
  return cluster;
}

}  // namespace rkv::datadir
