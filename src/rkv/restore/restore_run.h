#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/status.h"
#include "formats/backup/backup_file.h"
#include "model/restore/plan.h"
#include "rkv/restore/member_calls.h"

namespace rkv::cli {

// The part of rkv in one restore, from the plan on: src/replication/restore/PROTOCOL.txt. Every
// function blocks, and heeds StopSignals. After any failure but kUnknown, the cluster is as it was.
class RestoreRun {
 public:
  // `calls` must outlive the object.
  RestoreRun(MemberCalls& calls, Duration timeout) : calls_(calls), timeout_(timeout) {}

  // Has the driver make the plan, and sends it and the file to all members. On success each has the
  // new data ready.
  Status stage(const restore::Plan& draft, Position wanted_revision, backup::BackupFile& file);
  // Tells the members that rkv is alive. Fails if one has dropped the restore.
  Status keep_alive();
  // On success the restore is decided.
  Status commit();
  // Waits until the new cluster serves. Returns the members that are not in it yet.
  Result<std::vector<ReplicaId>> await_service();
  // Asks the members that do not hold to drop the restore.
  void drop();

  const restore::Plan& plan() const { return plan_; }

 private:
  Status begin(const restore::Plan& draft, Position wanted_revision);
  Status send_records(backup::BackupFile& file);
  Status send_part(restore::Request& part);
  Status await_all(bool (*is_ready)(const restore::Report& report));
  std::optional<Status> known_outcome();
  Status check_service(const std::vector<client::Server>& servers) const;

  MemberCalls& calls_;
  const Duration timeout_;
  restore::Plan plan_;
  std::map<ReplicaId, restore::Receipt> receipts_;
};

}  // namespace rkv::cli
