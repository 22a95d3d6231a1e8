#include "etcd/services/snapshot_stream.h"

#include <fmt/format.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "etcd/proto/ranges.h"
#include "formats/etcd_snapshot/writer.h"
#include "os/posix/first_revision.h"

namespace rkv::etcd {
namespace {

constexpr std::size_t kBlobSize = std::size_t{32} << 10;
constexpr std::size_t kMemoryPerKey =
    2 * snapshot::Writer::kBytesPerKey;  // half is for other calls
constexpr int kSnapshotAttemptsMax = 3;
constexpr Duration kSnapshotCallTimeout = seconds(10);
constexpr Duration kLeaderlessTimeout = seconds(3);  // of the first read, if no leader is known

// Above all that rkv has given out, also after this snapshot. So every watcher lists again.
Position revision_for_etcd(Position listed, Position by_clock) {
  const Result<Position> first = posix::first_revision(listed, by_clock);
  return first.ok() ? std::min(first.value(), listed + posix::kRevisionJump) : listed + 1;
}

// A replica may share the disk of the spool, and refuses puts below kDiskReserve. The rest is for
// the next page, and for the replica's own writes.
constexpr std::uint64_t kSpoolReserve = kDiskReserve + (std::uint64_t{16} << 20);

// A disk that is smaller than the reserve holds no replica, so the spool may fill it.
Status check_spool_reserve(int spool) {
  struct statvfs disk{};
  if (fstatvfs(spool, &disk) != 0 || disk.f_blocks * disk.f_frsize <= kSpoolReserve) return {};
  if (disk.f_bavail * disk.f_frsize >= kSpoolReserve) return {};
  return Status::unavailable(
      fmt::format("it would leave less than {} MiB free: make room, or name another folder",
                  kSpoolReserve >> 20U));
}

class SnapshotStream final : public ServerStream {
 public:
  SnapshotStream(StreamParts parts, SnapshotSlot& slot)
      : ServerStream(std::move(parts)), slot_(slot) {}
  ~SnapshotStream() override { free_slot(); }
  SnapshotStream(const SnapshotStream&) = delete;
  SnapshotStream& operator=(const SnapshotStream&) = delete;

  void on_room() override {
    if (std::exchange(waits_for_room_, false)) fetch_part();
  }

 private:
  void begin(const Message& /*request*/) override {
    if (slot_.is_taken) return call().end(kSnapshotUnderWay);
    open_spool();
  }

  // The replica of the listing is gone, and its revision is compacted.
  void begin_again() {
    if (++attempts_ == kSnapshotAttemptsMax) return end(kTimedOut);
    free_slot();
    query_ = {};
    last_key_.clear();
    used_leases_.clear();
    open_spool();
  }

  void open_spool() {
    const Result<int> spool = slot_.environment.open_spool(slot_.spool_dir);
    if (!spool.ok()) return fail_at_spool(spool.status());
    spool_ = spool.value();
    writer_ = std::make_shared<snapshot::Writer>(spool_);
    slot_.is_taken = true;
    options_.consistency = client::Consistency::kLinearizable;
    options_.timeout = view().has_leader() ? kSnapshotCallTimeout : kLeaderlessTimeout;
    count_all();
  }

  // The worker destroys the writer, because it takes long to close a large spool.
  void free_slot() {
    if (writer_ == nullptr) return;
    slot_.worker->run([ended = std::exchange(writer_, nullptr)] {}, [] {});
    slot_.is_taken = false;
    index_.resize(0);
  }
  void end(const Error& error) {
    free_slot();
    call().end(error);
  }
  void fail_at_spool(const Status& status) {
    upstream().warn(
        fmt::format("a snapshot has failed: --spool-dir {}: {}", slot_.spool_dir, status.reason()));
    end(kBadSpool);
  }

  // Runs `task` at the worker, and then `then` with its bytes.
  void in_background(std::function<Result<std::string>(snapshot::Writer&)> task,
                     const std::function<void(const std::string&)>& then) {
    const auto result = std::make_shared<Result<std::string>>(std::string());
    slot_.worker->run(
        [result, writer = writer_, task = std::move(task)] { *result = task(*writer); },
        while_open([this, result, then] {
          result->ok() ? then(result->value()) : fail_at_spool(result->status());
        }));
  }
  static Result<std::string> without_bytes(const Status& status) {
    return status.ok() ? Result<std::string>(std::string()) : status;
  }

  // ---- Reading ----

  bool may_be_old() const { return options_.consistency == client::Consistency::kEventual; }

  void count_all() {
    client::RangeQuery all;
    all.what = client::RangeWhat::kCount;
    count_keys(all, 0);
  }

  // A recovery begins with a snapshot of a replica that is left.
  void on_first_read_failed(const Status& status) {
    const Error error = upstream().error_for(status);
    if (status.code() != StatusCode::kUnavailable || may_be_old() || call().needs_leader)
      return end(error);
    options_.consistency = client::Consistency::kEventual;
    count_all();
  }

  void count_keys(const client::RangeQuery& query, std::uint64_t counted) {
    const auto on_answer = [this, query, counted](client::PageOutcome page) {
      options_.timeout = kSnapshotCallTimeout;
      if (page.status.code() == StatusCode::kRevisionGone) return list_keys();
      if (!page.status.ok() && query.token.empty()) return on_first_read_failed(page.status);
      if (!page.status.ok()) return end(upstream().error_for(page.status));
      const std::uint64_t keys = counted + page.count;
      if (page.next.empty()) return has_memory_for(keys) ? list_keys() : refuse(keys);
      client::RangeQuery rest = query;
      rest.go_on(std::move(page));
      count_keys(rest, keys);
    };
    upstream().call(Channel::kRanges, client::ReadPage{query}, while_open(on_answer), options_);
  }

  bool has_memory_for(std::uint64_t keys) const {
    return keys * kMemoryPerKey <= memory().replies.limit();
  }
  void refuse(std::uint64_t keys) {
    const std::string text =
        fmt::format("a snapshot of {} keys needs rkv-etcd --memory-mb {} or more; it has {}", keys,
                    (keys * kMemoryPerKey >> 20U) + 1, memory().replies.limit() >> 20U);
    end({Code::kResourceExhausted, text});
  }

  void list_keys() {
    upstream().call(Channel::kRanges, client::ReadPage{query_},
                    while_open([this](client::PageOutcome page) { on_keys(page); }), options_);
  }

  void on_keys(client::PageOutcome& page) {
    // The replica of the listing is gone. Any other one has that revision in its history.
    if (page.status.code() == StatusCode::kRevisionGone && query_.revision != revision_) {
      query_ = {};
      if (!last_key_.empty()) query_.range = span_behind({}, last_key_, false);
      query_.revision = revision_;
      return list_keys();
    }
    if (page.status.code() == StatusCode::kRevisionGone) return begin_again();
    if (!page.status.ok()) return end(upstream().error_for(page.status));
    if (may_be_old() && page.position == 0) return end(kNoLeader);  // its disk is new
    if (may_be_old() && page.next.empty()) {
      upstream().warn(
          fmt::format("a snapshot may be old: no majority has answered, so it is the state of {} "
                      "at revision {}",
                      page.server, page.position));
    }
    revision_ = page.position;
    if (!page.entries.empty()) last_key_ = page.entries.back().key;
    for (const client::RangeEntry& each : page.entries) {
      if (each.entry.lease != 0) used_leases_.insert(each.entry.lease);
    }
    index_.grow(page.entries.size() * snapshot::Writer::kBytesPerKey);
    const std::uint64_t keys = index_.size() / snapshot::Writer::kBytesPerKey;
    if (!has_memory_for(keys)) return refuse(keys);  // they have grown since the count
    const auto entries = std::make_shared<std::vector<client::RangeEntry>>(page.entries);
    const bool has_more = !page.next.empty();
    query_.go_on(std::move(page));
    in_background(
        [entries, spool = spool_](snapshot::Writer& writer) {
          Status status = check_spool_reserve(spool);
          for (const client::RangeEntry& each : *entries) {
            if (status.ok()) status = writer.add(kv::view_of(each.key, each.entry));
          }
          return without_bytes(status);
        },
        [this, has_more](const std::string&) {
          has_more ? list_keys() : list_leases({.all = true});
        });
  }

  client::LeaseQuery take_used_leases() {
    const auto take = [this] { return used_leases_.extract(used_leases_.begin()).value(); };
    client::LeaseQuery query{.is_ttl_only = true};
    while (!used_leases_.empty() && query.ids.size() < kEntriesMax) query.ids.push_back(take());
    return query;
  }

  // Only an admin may list the leases. Another gateway reads those of the keys.
  void list_leases(const client::LeaseQuery& query) {
    const auto on_answer = [this, all = query.all](const client::LeasesOutcome& read) {
      const StatusCode code = read.status.code();
      if (!read.status.ok() && code != (all ? StatusCode::kDenied : StatusCode::kNotFound)) {
        return end(upstream().error_for(read.status));
      }
      for (const kv::LeaseState& each : read.page.leases) {
        leases_.push_back({each.id, static_cast<std::uint64_t>(each.ttl.ms() + 999) / 1000});
      }
      if (all && read.page.more) return list_leases({leases_.back().id, true});
      if ((all && read.status.ok()) || used_leases_.empty()) return plan_file();
      list_leases(take_used_leases());
    };
    upstream().call(Channel::kRanges, client::ReadLeases{query}, while_open(on_answer), options_);
  }

  // ---- Sending ----

  void plan_file() {
    in_background(
        [leases = std::move(leases_),
         next = revision_for_etcd(revision_, slot_.environment.revision_by_clock())](
            snapshot::Writer& writer) { return without_bytes(writer.finish(leases, next)); },
        [this](const std::string&) {
          unsent_bytes_ = writer_->size();
          fetch_part();
        });
  }

  void fetch_part() {
    in_background([](snapshot::Writer& writer) { return writer.next(Call::kUnreadMax); },
                  [this](const std::string& part) { send_part(part); });
  }

  // As in etcd, the remaining bytes leave out the digest.
  void send_part(std::string_view part) {
    const bool is_digest = unsent_bytes_ == 0;
    pb::SnapshotResponse reply;
    if (api().version.has_fields_of_3_6()) reply.set_version(api().version.cluster_text());
    for (std::size_t at = 0; at < part.size(); at += kBlobSize) {
      reply.set_blob(std::string(part.substr(at, kBlobSize)));
      if (!is_digest) unsent_bytes_ -= reply.blob().size();
      reply.set_remaining_bytes(unsent_bytes_);
      call().send(reply);
    }
    if (is_digest) {
      if (!may_be_old()) ++slot_.sent;
      return end({});
    }
    waits_for_room_ = true;
    if (call().has_room()) on_room();
  }

  SnapshotSlot& slot_;
  std::shared_ptr<snapshot::Writer> writer_;  // null unless it has the slot
  int spool_ = -1;                            // the writer owns it
  client::CallOptions options_{.wants_leases = true};
  client::RangeQuery query_;
  Position revision_ = 0;
  std::string last_key_;
  std::set<kv::LeaseId> used_leases_;
  std::vector<snapshot::LeaseRecord> leases_;
  Reservation index_{memory().replies};  // the writer's memory
  std::uint64_t unsent_bytes_ = 0;
  int attempts_ = 0;  // that have failed
  bool waits_for_room_ = false;
};

}  // namespace

std::shared_ptr<Stream> open_snapshot(StreamParts parts, SnapshotSlot& slot) {
  return std::make_shared<SnapshotStream>(std::move(parts), slot);
}

}  // namespace rkv::etcd
