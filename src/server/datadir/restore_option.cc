#include "server/datadir/restore_option.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>

#include "base/bytes.h"
#include "base/counted.h"
#include "formats/backup/backup_file.h"
#include "model/restore/plan.h"
#include "os/posix/exit_on_stop.h"
#include "server/datadir/restore_notes.h"
#include "server/datadir/state_builder.h"
#include "store/files/format.h"

namespace rkv::datadir {
namespace {

constexpr const char* kRestoreIsStopped =
    "rkvd: told to stop; the restore is not finished, and the same command begins it again\n";

constexpr Position kRevisionsPerMinute = Position{60} << 20;
constexpr Position kRevisionAgeMax = 10 * kRevisionsPerMinute;
constexpr Position kClockRevisionMin = Position{1} << 47;  // the clock's, in 2024

// The value of kRestoredFileKey.
struct RestoredFile {
  std::uint64_t hash = 0;       // of the file that was restored: end_of_hash()
  input::FileStamp stamp = {};  // of the file that was last compared with it
  bool is_same = true;
  static void fields(auto& io, auto& it) {
    io(it.hash, it.stamp.inode, it.stamp.size, it.stamp.modified_ns, it.is_same);
  }
};

// The bytes 8 to 15 of a file's hash. kRestoredKey has them too, also if 0.3.0 has written it.
std::uint64_t end_of_hash(std::string_view hash) {
  XdrReader reader(hash);
  reader.read_uint64();
  return reader.read_uint64();
}

// The same for each way to spell the path. Links are not followed: the file may be gone later.
std::string full_name_of(const std::string& file) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(file, error);
  return file == "-" || error ? file : path.lexically_normal().string();
}

bool is_pipe(const std::string& path) {
  std::error_code error;
  return path == "-" || std::filesystem::is_other(path, error);
}

// Nothing for a pipe, and for a file that cannot be opened.
std::optional<input::FileStamp> stamp_of(const std::string& path) {
  if (is_pipe(path)) return std::nullopt;
  const auto file = input::InputFile::open(path);
  if (!file.ok()) return std::nullopt;
  const Result<input::FileStamp> stamp = file.value()->stamp();
  return stamp.ok() ? std::optional(stamp.value()) : std::nullopt;
}

Status with_option(const DataOptions& options, const Status& status) {
  if (status.ok()) return {};
  return {status.code(),
          "--restore " + printable(options.restore_file, 300) + ": " + status.reason()};
}

void warn_of_range(const backup::BackupFile& file, Logger& logger) {
  if (file.check_has_all_keys().ok()) return;
  logger.warning("--restore: this is the dump of a range, so the replica gets no other keys");
}

// Where the new lease ids begin, or nothing if the leases keep theirs. All replicas of the new
// cluster find the same number without a call.
std::optional<std::uint64_t> seed_of_leases(const DataOptions& options,
                                            const backup::BackupFile& file, const ClusterId& given,
                                            Position first) {
  if (!file.is_of_gateway() || options.keeps_leases) return std::nullopt;
  const std::string text = file.header_hex() + given.to_string();
  return XXH3_64bits_withSeed(text.data(), text.size(), first);
}

// Stands for what shapes the state besides the keys and the first revision. It goes into the id of
// the cluster, so a replica that has built another state from the same file is not admitted.
std::uint64_t hash_of_numbers(const backup::BackupFile& file, std::optional<std::uint64_t> seed) {
  if (!file.versions_hash().empty()) return end_of_hash(file.versions_hash());
  return file.contents().leases == 0 ? 0 : seed.value_or(0);
}

// Returns a number that stands for the first revision and for hash_of_numbers().
Result<std::uint64_t> fill_store(const DataOptions& options, backup::BackupFile& file,
                                 ReplicaFiles& files) {
  const restore::Contents& contents = file.contents();
  if (contents.is_snapshot && !files.has_common_log()) {
    return Status::invalid("a snapshot of etcd needs replication paxos");
  }
  for (const std::string& line : file.warnings()) files.logger().warning("--restore: {}", line);
  // The replicas of a cluster must agree, and their clocks do not.
  const bool uses_clock = options.restore_revision == 0 && options.replicas_file.empty();
  Result<Position> first =
      posix::first_revision(std::max<Position>(contents.revision, 1),
                            uses_clock ? posix::revision_by_clock() : options.restore_revision);
  if (!first.ok()) return first;
  files.logger().info("restoring the keys of {}, from revision {} on",
                      printable(options.restore_file, 300), first.value());
  const auto seed = seed_of_leases(options, file, files.identity().cluster, first.value());
  if (seed) file.renumber_leases(*seed);
  StateBuilder builder(files, {contents.is_snapshot, first.value()});
  Status status = file.read([&builder](restore::Record& record) { return builder.add(record); });
  if (status.ok()) status = builder.finish();
  if (!status.ok()) return status;
  warn_of_range(file, files.logger());
  return first.value() ^ hash_of_numbers(file, seed);
}

Status restore_file(const DataOptions& options, ReplicaFiles& files) {
  const std::string& path = options.restore_file;
  const input::FileStamp stamp = stamp_of(path).value_or(input::FileStamp());
  const auto opened = backup::BackupFile::open(path, {"."});
  if (!opened.ok()) return opened.status();
  backup::BackupFile& file = *opened.value();
  const Result<std::uint64_t> numbers = fill_store(options, file, files);
  if (!numbers.ok()) return numbers.status();
  const std::string hash = file.hash();
  const std::string restored =
      xdr::encode(XdrReader(hash).read_uint64() ^ numbers.value(), end_of_hash(hash));
  Identity identity = files.identity();
  identity.cluster = restored_cluster(identity.cluster, restored);
  identity.level = files.store().coordination().marks().level;
  files.set_identity(identity);
  files.logger().info("restored {} of {}, hash {}", counted(file.contents().keys, "key"),
                      printable(path, 300), to_hex(hash));
  const std::string source = path == "-" ? "standard input" : full_name_of(path);
  return files.store().database().replace_own_metadata({
      {kRestoredKey, restored},
      {kRestoredFromKey, file.header_hex() + " " + full_name_of(path)},
      {kRestoredFileKey, xdr::encode(RestoredFile{end_of_hash(hash), stamp})},
      {kLastRestoreKey, xdr::encode(LastRestore::just_now(source))},
      // Like a state that came from another replica, it has writes that are not in the log.
      {std::string(storage::kReceivedName), storage::encode_number(files.store().applied())},
  });
}

// Under 2pc and forward, all dumps of a cluster have the same header.
bool has_same_data(const DataOptions& options, std::string_view header_hex, std::uint64_t hash) {
  const auto opened = backup::BackupFile::open(options.restore_file, {"."});
  if (!opened.ok()) return false;
  backup::BackupFile& file = *opened.value();
  if (!file.contents().is_snapshot && file.header_hex() != header_hex) return false;
  return file.read([](restore::Record&) { return Status(); }).ok() &&
         end_of_hash(file.hash()) == hash;
}

}  // namespace

Status restore_from_option(const DataOptions& options, ReplicaFiles& files) {
  const posix::ExitOnStop exit_on_stop(kRestoreIsStopped);
  return with_option(options, restore_file(options, files));
}

Result<bool> check_restore_file(const DataOptions& options, Logger& logger) {
  if (is_pipe(options.restore_file)) return false;
  std::error_code error;
  const auto opened =
      backup::BackupFile::open(options.restore_file, {std::filesystem::temp_directory_path(error)});
  if (!opened.ok()) return with_option(options, opened.status());
  backup::BackupFile& file = *opened.value();
  const bool is_paxos = options.replication.empty() || options.replication == "paxos";
  Status status = file.read([](restore::Record&) { return Status(); });
  if (status.ok()) status = restore::check_protocol(file.contents(), is_paxos);
  if (!status.ok()) return with_option(options, status);
  warn_of_range(file, logger);
  return true;
}

std::string warning_of_old_revision(const DataOptions& options) {
  const Position given = options.restore_revision;
  const Position now = posix::revision_by_clock();
  if (given < kClockRevisionMin || given + kRevisionAgeMax > now) return {};
  return fmt::format(
      "--restore-revision {} is the clock's revision of {} ago. If a cluster has used it before, "
      "revisions have gone back, and clients may stall: 'rkv restore FILE' raises them",
      given, counted((now - given) / kRevisionsPerMinute, "minute"));
}

Result<std::string> check_restored_before(const DataOptions& options, ReplicaFiles& files) {
  auto known = files.store().database().own_metadata();
  if (!known.ok()) return known.status();
  const std::string& from = known.value()[kRestoredFromKey];
  if (from.empty() && !options.join.empty()) return std::string();
  const std::size_t blank = from.find(' ');
  const std::string name = blank == std::string::npos ? "" : from.substr(blank + 1);
  const std::string& path = options.restore_file;
  if (name != full_name_of(path)) {
    return in_directory(
        options,
        fmt::format(" has data{}, and --restore is only for a new replica: name an empty "
                    "directory, or leave --restore out and use 'rkv restore FILE'",
                    name.empty() ? "" : " that was restored from " + printable(name, 300)));
  }
  RestoredFile record;
  if (!xdr::decode(known.value()[kRestoredFileKey], record).ok()) {
    record = {end_of_hash(known.value()[kRestoredKey])};
  }
  const std::optional<input::FileStamp> stamp = stamp_of(path);
  if (stamp && *stamp != record.stamp) {
    record = {record.hash, *stamp, has_same_data(options, from.substr(0, blank), record.hash)};
    const Status saved = files.store().put_metadata(kRestoredFileKey, xdr::encode(record));
    if (!saved.ok()) return saved;
  }
  if (stamp ? record.is_same : !is_pipe(path)) {
    files.logger().info(
        "--restore {} was done at an earlier start; the replica goes on with its data",
        printable(path, 300));
    return std::string();
  }
  return fmt::format(
      "--restore {}: {}, and nothing was restored. The replica goes on with its data; 'rkv restore "
      "FILE' replaces that",
      printable(path, 200),
      stamp ? "this is another file than the one that made the replica" : "the pipe is not read");
}

}  // namespace rkv::datadir
