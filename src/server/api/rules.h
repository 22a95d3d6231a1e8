#pragma once

#include <absl/functional/function_ref.h>

#include <string_view>

#include "base/limits.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/kv/command.h"
#include "server/api/backend.h"
#include "server/api/request.h"

namespace rkv::api {

// Which requests a cluster takes. Each check returns kInvalid or kOverLimit, with a reason for the
// client. It runs before anything is proposed or read.
class Rules {
 public:
  // Both must outlive the object.
  Rules(const Cluster& cluster, const Backend& backend) : cluster_(cluster), backend_(backend) {}

  // Whether the calls of this caller have kLargeBounds.
  bool are_large(const Caller& caller) const {
    return caller.takes_large && cluster_.replication == Replication::kPaxos;
  }

  Status check(const Caller& caller, const Write& write) const;
  Status check(const Caller& caller, const Read& read) const;
  Status check(const Caller& caller, const Transact& transact) const;
  Status check(const ReadLeases& read) const;
  Status check(const Caller& caller, const Watch& watch) const;
  // For CoordinationRequests(). A transaction is not looked at.
  Status check(const kv::Command& command) const;
  // The scan is not looked at.
  Status check(const Page& page) const;

  // Whether a page that was read may be sent. One page can show one state where several cannot.
  Status check_page_read(const kv::ReadOptions& options, bool has_next_page) const;

  // The status of a write or a transaction with this result: success if it was applied.
  Status status_of(const kv::Applied& applied) const;

 private:
  // Runs `validate` with the bounds of the caller. A refusal says where the limits are higher.
  Status check_bounds(const Caller& caller,
                      absl::FunctionRef<Status(const Bounds&)> validate) const;
  Status check_key(const Caller& caller, std::string_view key) const;
  Status check_options(const kv::ReadOptions& options) const;
  Status check_offered(const kv::Transaction& transaction) const;
  Status refuse_one_revision() const;

  const Cluster& cluster_;
  const Backend& backend_;
};

// The options without those that their consistency does not use.
kv::ReadOptions used_options(kv::ReadOptions options);

}  // namespace rkv::api
