#include "datadir/restore.h"

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "base/counted.h"
#include "base/dump_format.h"
#include "base/time.h"

namespace rkv::datadir {
namespace {

constexpr std::uint64_t kUnwrittenMax = std::uint64_t{32} << 20;  // bytes
constexpr Duration kWriteTime = seconds(60);

Status write_all(storage::RocksStore& store, net::EventLoop& loop) {
  store.write();
  const bool is_written = loop.run_until([&store] { return store.durable() == store.applied(); },
                                         net::EventLoop::read_clock() + kWriteTime);
  if (is_written) return {};
  return Status::unavailable("the disk does not take the data; start it again with --restore");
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
    if (Status status = write_all(store, loop); !status.ok()) return status;
  }
  if (lines.bad()) return Status::unavailable(std::strerror(errno));
  return dump.finish();
}

}  // namespace

Result<std::string> restore(const std::string& file, storage::RocksStore& store,
                            net::EventLoop& loop, Logger& logger) {
  const auto refuse = [&file](const Status& status) {
    return Status(status.code(), "--restore " + file + ": " + status.reason());
  };
  std::ifstream lines(file, std::ios::binary);
  if (!lines) return refuse(Status::invalid(std::strerror(errno)));
  if (lines.peek() != kDumpBeginning.front()) {
    return refuse(Status::invalid("this is not a dump; unpack it first if it is compressed"));
  }
  logger.info("restoring the keys of {}", file);
  DumpReader dump;
  Status status = fill(lines, dump, store, loop);
  if (status.ok()) status = write_all(store, loop);
  if (!status.ok()) return refuse(status);
  logger.info("restored {} of {}, hash {}", counted(dump.hash().keys(), "key"), file,
              dump.hash().hex());
  return dump.hash().bytes();
}

ClusterId restored_cluster(const ClusterId& given, const std::string& hash) {
  ClusterId cluster = given;
  for (std::size_t i = 0; i < cluster.bytes.size() && i < hash.size(); ++i) {
    cluster.bytes[i] ^= static_cast<std::uint8_t>(hash[i]);
  }
  return cluster;
}

}  // namespace rkv::datadir
