#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "model/kv/changes.h"
#include "model/restore/record.h"
#include "server/datadir/first_revision.h"
#include "server/datadir/replica_files.h"

namespace rkv::datadir {

// Fills an empty store with the records of a backup. Equal records and options give equal states at
// equal positions, in every release. Any records may come. Runs turns of the loop.
//
// Each key of a dump keeps its version, or gets 1 if it has none, and gets a revision of its own,
// from the first one on. Its leases get new ids, so that no old holder can renew them. Keys and
// leases of a snapshot stay as they are.
class StateBuilder {
 public:
  static constexpr std::uint64_t kBatchBytesMax = std::uint64_t{16} << 20;
  struct Options {
    bool is_snapshot = false;
    Position first_revision = 0;
    kv::OtherChanges beginning = {};  // as for begin_at_revision()
    std::uint64_t batch_bytes = kBatchBytesMax;
    // Is asked before each write, and while the builder waits for the disk. A failure ends the
    // work.
    std::function<Status()> check = [] { return Status(); };
  };

  // `files` has the identity and the open store, and must outlive the builder.
  StateBuilder(ReplicaFiles& files, Options options);

  // Takes the record's bytes. After a failure, the store is of no use.
  Status add(restore::Record& record);
  // All is durable on success.
  Status finish();

 private:
  Status add_of_dump(restore::Record& record);
  Status raise_level(const restore::Record& record, kv::OtherChanges& others) const;
  Status add_of_snapshot(restore::Record& record);
  void apply_leases_of_snapshot();
  Status check_lease(kv::LeaseId id) const;
  Status write();
  Status wait_until(const std::function<bool()>& is_done);

  ReplicaFiles& files_;
  storage::RocksStore& store_;
  const Options options_;
  std::string greatest_key_;                      // of a dump; a key above it is new
  std::map<kv::LeaseId, kv::LeaseId> lease_ids_;  // from those of a dump to the new ones
  std::vector<kv::LeaseChange> snapshot_leases_;  // until its first key
};

}  // namespace rkv::datadir
