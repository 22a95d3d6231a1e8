#include "server/api/history_requests.h"

#include <fmt/format.h>
#include <algorithm>
#include <memory>
#include <utility>

namespace rkv::api {
namespace {

constexpr std::size_t kTimeQueriesMax = 16;  // at once; they share a thread with the watches

// Null if there is no such scope.
const char* files_of(kv::Purge::Scope scope) {
  switch (scope) {
    case kv::Purge::Scope::kHistory:
      return "the history";
    case kv::Purge::Scope::kState:
      return "the state";
    case kv::Purge::Scope::kAll:
      return "the history and the state";
  }
  return nullptr;
}

}  // namespace

Result<bool> HistoryRequests::may_read_compacted(const Caller& caller, Position revision) {
  if (!context_.authorizer.restricts(caller.address) || manager() == nullptr) return true;
  const kv::Coordination& state = manager()->store().coordination();
  if (revision >= state.marks().compacted || revision < state.oldest(true)) {
    return context_.authorizer.is_admin(caller);
  }
  constexpr const char* kForm = "a read behind a compaction";
  const Status status = context_.authorize(caller, {kForm, access::Needs::Standing::kAdmin});
  if (!status.ok()) return status;
  context_.audit.log_admin(caller, kForm);
  return true;
}

Status HistoryRequests::check_replica(std::string_view what, ReplicaId replica) const {
  Status status = coordination_.check_served(what);
  if (!status.ok() || replica == ReplicaId() || replica == context_.cluster.self) return status;
  return {StatusCode::kNotFound, "this is not " + name_of(replica)};
}

void HistoryRequests::find_times(const Caller& caller, ReplicaId replica,
                                 const kv::TimeQuery& query, TimesDone done) {
  if (const Status valid = check_replica("the history", replica); !valid.ok()) return done(valid);
  const auto shared = std::make_shared<TimesDone>(std::move(done));
  const auto answer =
      [this, shared, reads_compacted = context_.authorizer.is_admin(caller)](kv::TimePage&& page) {
        --time_queries_;
        page.oldest = manager()->store().coordination().oldest(reads_compacted);
        (*shared)(std::move(page));
      };
  manager()->when_readable({}, [this, query, shared, answer](const Status& current) {
    if (!current.ok()) return (*shared)(current);
    if (time_queries_ >= kTimeQueriesMax) {
      return (*shared)(Status(StatusCode::kBusy, "too many calls ask this replica for times"));
    }
    ++time_queries_;
    manager()->store().find_times(query, answer);
  });
}

void HistoryRequests::purge(const Caller& caller, ReplicaId replica, kv::Purge request,
                            PurgeDone done) {
  if (const Status valid = check_replica("a purge", replica); !valid.ok()) return done(0, valid);
  manager()->when_readable({}, [this, kept = KeptCaller(caller), request,
                                done = std::move(done)](const Status& current) mutable {
    if (!current.ok()) return done(0, current);
    if (request.scope == kv::Purge::Scope::kState) {
      request.position = std::min(request.position, manager()->store().applied());
    }
    done(request.position, begin_purge(kept.get(), request));
  });
}

Result<bool> HistoryRequests::begin_purge(const Caller& caller, const kv::Purge& request) {
  kv::Store& store = manager()->store();
  const char* const files = files_of(request.scope);
  if (files == nullptr) return Status::invalid("a purge of an unknown scope");
  if (request.of_history() > store.coordination().marks().compacted) {
    return Status::invalid(fmt::format("revision {} is not compacted", request.position));
  }
  if (request.position == 0) return true;
  context_.audit.log_purge(caller,
                           fmt::format("PURGE of {}, up to revision {}", files, request.position));
  if (request.position > store.durable()) manager()->save_soon();
  return store.purge(request);
}

}  // namespace rkv::api
