#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/time.h"
#include "base/xdr.h"

namespace rkv::admission {

// Identifies one start of a replica; drawn at random. 0: none.
using StartId = std::uint64_t;

// The progress of one start of a replica, as it tells the others. A batch is one durable write of
// its log, counted from the first start on. Under replication forward it is the position.
struct Progress {
  StartId start = 0;
  std::uint64_t batch = 0;
  auto operator<=>(const Progress&) const = default;
  static void fields(auto& io, auto& it) { io(it.start, it.batch); }
};

// The knowledge of a data directory about itself and the disks of its cluster. It is on disk before
// the replica sends anything that relies on it. A copied directory has a copy of it.
struct Record {
  static constexpr std::size_t kStartsMax = 1000;

  // A start, and the last batch of the one before it.
  struct Start {
    StartId id = 0;
    std::uint64_t began_after = 0;
    auto operator<=>(const Start&) const = default;
    static void fields(auto& io, auto& it) { io(it.id, it.began_after); }
  };

  DiskId disk;
  // The directory was made by a release that gave it no disk id. It has the memory of its replica.
  bool is_upgraded = false;
  // The disks of the cluster's replicas, including this one. In a new cluster all or none; in an
  // upgraded one those that are known.
  std::map<ReplicaId, DiskId> disks;
  // Every replica has written down the same disks, so the cluster may serve.
  bool is_founded = false;
  std::vector<Start> starts;            // in their order; the last one is the present one
  bool has_dropped_starts = false;      // older starts, beyond kStartsMax
  std::map<ReplicaId, Progress> peers;  // the last start that each peer told, and its progress
  // This replica may have promised a leader to elect no other one for this long: the longest lease
  // of the starts whose promises may still hold.
  Duration lease;
  std::string refused;  // why this directory must never serve again; empty: it may

  static void fields(auto& io, auto& it) {
    io(it.disk, it.is_upgraded, it.is_founded, it.has_dropped_starts,
       xdr::list(it.disks, kReplicasMax), xdr::list(it.starts, kStartsMax),
       xdr::list(it.peers, kReplicasMax), it.lease.ns, xdr::text(it.refused, kReasonSizeMax));
  }

  // Adds a start that begins when this batch is durable.
  void begin(StartId start, std::uint64_t batch);
  // True if this directory can have told a peer this in the past. If not, it is an old copy, and
  // another one has continued in its place.
  bool has_been_at(const Progress& progress) const;
  // The differences between these replicas, from a replicas file, and the known disks; empty if
  // they fit.
  std::string why_unfit(const std::vector<ReplicaId>& replicas) const;

  std::string encode() const;
  static Result<Record> decode(std::string_view bytes);

  bool operator==(const Record&) const = default;
};

}  // namespace rkv::admission
