#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "model/cluster/member_list.h"
#include "model/restore/messages.h"
#include "os/net/event_loop.h"
#include "server/datadir/identity.h"
#include "server/datadir/replica_files.h"
#include "server/datadir/state_builder.h"

namespace rkv::datadir {

// Builds the replica of a restore in the folder `restore`, while the present one serves. Its calls
// block, and are for one thread that is not the loop's. After a failure it can only be destroyed.
class StagedReplica {
 public:
  struct Options {
    restore::Plan plan;
    Identity identity;  // of the present replica
    MembersAt members;
    std::optional<ClusterId> given_cluster;  // --cluster-id
    std::size_t memory_bytes = 0;            // --memory-mb
  };

  // The bytes that a staged replica may take on the disk of the present one. Thread-safe.
  static std::uint64_t room_beside(const ReplicaFiles& present);

  // Both references must outlive the object. It uses only thread-safe parts of `present`.
  StagedReplica(Options options, const ReplicaFiles& present, const std::atomic<bool>& is_canceled)
      : options_(std::move(options)), present_(present), is_canceled_(is_canceled) {}

  Status begin();
  // Any bytes may come: restore::Request::records.
  Status add(std::string_view records);
  // Completes and syncs the replica, and reads it back. Returns the hash of its state and the plan.
  Result<restore::Hash> finish();

 private:
  Status check() const;
  Status check_contents() const;
  Status write_metadata();

  const Options options_;
  const ReplicaFiles& present_;
  const std::atomic<bool>& is_canceled_;
  std::uint64_t keys_ = 0;  // that have come
  net::EventLoop loop_;
  std::unique_ptr<ReplicaFiles> files_;
  std::unique_ptr<StateBuilder> builder_;
};

}  // namespace rkv::datadir
