#include "datadir/restore.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/dump_format.h"
#include "base/json.h"
#include "datadir/first_revision.h"
#include "posix/exit_on_stop.h"

namespace rkv::datadir {
namespace {

constexpr std::uint64_t kUnwrittenMax = std::uint64_t{32} << 20;  // bytes
constexpr const char* kRestoreIsStopped =
    "rkvd: told to stop; the restore is not finished, and the same command begins it again\n";

// Reads the header of the dump, and raises the store above its revision.
Result<Position> begin_above(const DataOptions& options, std::istream& lines, DumpReader& dump,
                             storage::RocksStore& store) {
  if (lines.peek() != kDumpBeginning.front()) {
    return Status::invalid("this is not a dump; unpack it first if it is compressed");
  }
  std::string header;
  std::getline(lines, header);
  const Status taken = dump.take(header).status();
  if (!taken.ok()) return taken;
  const Position known = std::max<Position>(find_number(dump.header(), "revision").value_or(0), 1);
  // The replicas of a cluster must agree, and their clocks do not.
  const bool uses_clock = options.restore_revision == 0 && options.replicas_file.empty();
  const Result<Position> first =
      first_revision(known, uses_clock ? revision_by_clock() : options.restore_revision);
  if (first.ok()) begin_at_revision(store, first.value());
  return first;
}

Status fill(std::istream& lines, DumpReader& dump, storage::RocksStore& store,
            net::EventLoop& loop) {
  for (std::string line; std::getline(lines, line);) {
    Result<std::optional<DumpReader::Entry>> taken = dump.take(line);
    if (!taken.ok()) return taken.status();
    if (!taken.value()) continue;
    DumpReader::Entry& entry = *taken.value();
    const Position position = store.applied() + 1;
    std::vector<kv::Change> changes;
    changes.push_back(
        {std::move(entry.key), kv::Entry{std::move(entry.value), 1, position, position}});
    store.apply(position, std::move(changes), {});
    if (store.unwritten_bytes() < kUnwrittenMax) continue;
    if (Status status = write_applied(store, loop); !status.ok()) return status;
  }
  if (lines.bad()) return Status::unavailable(std::strerror(errno));
  return dump.finish();
}

std::string with_revision(std::string hash, Position first) {
  std::string revision;
  append_uint64(revision, first);
  for (std::size_t i = 0; i < revision.size(); ++i) {
    hash[i] = static_cast<char>(hash[i] ^ revision[i]);
  }
  return hash;
}

}  // namespace

Result<std::string> restore(const DataOptions& options, storage::RocksStore& store,
                            net::EventLoop& loop, Logger& logger) {
  const posix::ExitOnStop exit_on_stop(kRestoreIsStopped);
  const std::string& file = options.restore_file;
  const auto refuse = [&file](const Status& status) {
    return Status(status.code(), "--restore " + file + ": " + status.reason());
  };
  std::ifstream lines(file, std::ios::binary);
  if (!lines) return refuse(Status::invalid(std::strerror(errno)));
  DumpReader dump;
  const Result<Position> first = begin_above(options, lines, dump, store);
  if (!first.ok()) return refuse(first.status());
  logger.info("restoring the keys of {}, from revision {} on", file, first.value());
  Status status = fill(lines, dump, store, loop);
  if (status.ok()) status = write_applied(store, loop);
  if (!status.ok()) return refuse(status);
  logger.info("restored {} of {}, hash {}", counted(dump.hash().keys(), "key"), file,
              dump.hash().hex());
  return with_revision(dump.hash().bytes(), first.value());
}

ClusterId restored_cluster(const ClusterId& given, const std::string& hash) {
  ClusterId cluster = given;
  for (std::size_t i = 0; i < cluster.bytes.size() && i < hash.size(); ++i) {
    cluster.bytes[i] ^= static_cast<std::uint8_t>(hash[i]);
  }
  return cluster;
}

}  // namespace rkv::datadir
