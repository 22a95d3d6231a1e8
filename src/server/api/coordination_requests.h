#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "base/random.h"
#include "base/status.h"
#include "server/api/context.h"
#include "server/api/level_gate.h"
#include "server/api/request.h"
#include "server/api/writer.h"
#include "server/replica/manager.h"

namespace rkv::api {

// The requests for leases, watches, compactions and the limit of size. They need paxos, and go to
// the replica's manager. For the loop's thread; each `done` runs as in requests.h.
class CoordinationRequests {
 public:
  CoordinationRequests(Context& context, Writer& writer) : context_(context), writer_(writer) {}
  // Until this call, these requests are refused. Both must outlive the object.
  void serve(replica::Manager& manager, LevelGate& gate);

  // The refusal of `what`, such as "a watch", if these requests are not served.
  Status check_served(std::string_view what) const;
  // These two are null if the requests are not served.
  replica::Manager* manager() const { return manager_; }
  LevelGate* gate() const { return gate_; }

  // A grant, renewal, revoke or compaction, or a transaction that writes and uses leases.
  using Coordinated =
      std::move_only_function<void(const Status& status, const kv::Applied& applied)>;
  void coordinate(const Caller& caller, kv::Command command, Coordinated done);
  // kNotFound: a query for one lease has found none.
  using LeasesRead = std::move_only_function<void(const Status& status, const kv::LeasePage& page,
                                                  Position position)>;
  void read_leases(const Caller& caller, ReadLeases request, LeasesRead done);
  // Sets the limit, or only reads the size. That read also works under 2pc and forward.
  using LimitDone = std::move_only_function<void(const Result<DataSize>& size)>;
  void limit(const Caller& caller, const Limit& request, LimitDone done);
  // Returns a number for end_watch(); 0 if the request was refused.
  replica::Watches::Id watch(const Caller& caller, Watch request, replica::Watches::Done done);
  void end_watch(replica::Watches::Id id) { manager_->end_watch(id); }

 private:
  // Authorizer::check_lease(), with a line in the audit log. Success if there is no such lease.
  // Call it after a linearizable read.
  Status check_lease(const Caller& caller, const char* procedure,
                     std::optional<access::Right> right, kv::LeaseId id);
  void log_foreign_lease(const Caller& caller, kv::Command::Kind kind, kv::LeaseId id);
  void submit(const Caller& caller, kv::Command command, DebugLog::Line debug_line,
              Coordinated done);
  void read_size(LimitDone done);

  Context& context_;
  Writer& writer_;
  replica::Manager* manager_ = nullptr;
  LevelGate* gate_ = nullptr;
  Random lease_ids_{draw_seed()};
};

}  // namespace rkv::api
