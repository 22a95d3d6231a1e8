#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "base/status.h"
#include "server/api/context.h"
#include "server/api/coordination_requests.h"

namespace rkv::api {

// The requests that guard the history: reads behind a compaction, times and purges. They are served
// where CoordinationRequests are. For the loop's thread; each `done` runs as in requests.h.
class HistoryRequests {
 public:
  HistoryRequests(Context& context, const CoordinationRequests& coordination)
      : context_(context), coordination_(coordination) {}

  // For a call that asks to read behind a compaction, from this revision on: whether the caller
  // may. kDenied if it may not, and this replica has kept that revision for admins.
  Result<bool> may_read_compacted(const Caller& caller, Position revision);
  // TIMES and PURGE of kv.x. `done` of a purge gets its position, and whether it is done.
  using TimesDone = std::move_only_function<void(const Result<kv::TimePage>& page)>;
  void find_times(const Caller& caller, ReplicaId replica, const kv::TimeQuery& query,
                  TimesDone done);
  using PurgeDone = std::move_only_function<void(Position position, const Result<bool>& is_done)>;
  void purge(const Caller& caller, ReplicaId replica, kv::Purge request, PurgeDone done);

 private:
  replica::Manager* manager() const { return coordination_.manager(); }
  // Refuses `what` if it is not served. kNotFound if the call names another replica.
  Status check_replica(std::string_view what, ReplicaId replica) const;
  Result<bool> begin_purge(const Caller& caller, const kv::Purge& request);

  Context& context_;
  const CoordinationRequests& coordination_;
  std::size_t time_queries_ = 0;  // under way
};

}  // namespace rkv::api
