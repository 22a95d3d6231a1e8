#include "server/api/coordination_requests.h"

#include <fmt/format.h>
#include <algorithm>
#include <memory>
#include <utility>

#include "model/cluster/reasons.h"
#include "store/machine/lease_evaluation.h"
#include "store/machine/size_limit.h"

namespace rkv::api {
namespace {

const char* name_of_coordination(kv::Command::Kind kind) {
  switch (kind) {
    case kv::Command::Kind::kGrant:
      return "lease grant";
    case kv::Command::Kind::kRenew:
      return "lease renew";
    case kv::Command::Kind::kRevoke:
      return "lease revoke";
    case kv::Command::Kind::kCompact:
      return "compact";
    default:
      return "txn with lease";
  }
}

}  // namespace

void CoordinationRequests::serve(replica::Manager& manager, LevelGate& gate) {
  manager_ = &manager;
  gate_ = &gate;
  writer_.use_levels(manager.store(), gate);
}

// Under 2pc and forward a position means nothing at another replica. Redis can lose writes that it
// has acknowledged, and so would give a lock to two holders.
Status CoordinationRequests::check_served(std::string_view what) const {
  if (manager_ != nullptr) return {};
  return needs("paxos", what, "rkv lacks it: use a cluster with paxos", context_.cluster);
}

void CoordinationRequests::coordinate(const Caller& caller, kv::Command command, Coordinated done) {
  using enum kv::Command::Kind;
  const Authorizer& authorizer = context_.authorizer;
  Status valid = check_served(command.kind == kCompact ? "a compaction" : "a lease");
  if (valid.ok()) valid = context_.rules.check(command);
  if (authorizer.has_rules() && command.kind != kCompact) {
    command.caller = command.kind == kGrant ? authorizer.owner_name_of(caller)
                                            : authorizer.lease_user_of(caller);
  }
  if (valid.ok() && !command.caller.empty() && command.transaction != nullptr) {
    valid = kv::fits_command(*command.transaction, command.caller,
                             bounds_of(context_.rules.are_large(caller)));
  }
  if (!valid.ok()) return done(valid, {});
  const kv::LeaseId named = command.transaction != nullptr
                                ? kv::first_lease_of(*command.transaction)
                            : command.lease != nullptr ? command.lease->ids.front()
                                                       : 0;
  // The state would derive an id from the position, and so the same one in every cluster. A drawn
  // id has 16 digits, and fits a signed number.
  if (command.kind == kGrant && named == 0) {
    const kv::LeaseId drawn = lease_ids_.next() >> 2U | kv::LeaseId{1} << 62U;
    command.lease =
        std::make_shared<const kv::LeaseOrder>(kv::LeaseOrder{{drawn}, command.lease->ttl_ms});
  }
  DebugLog::Line debug_line =
      context_.debug.begin(caller, name_of_coordination(command.kind), kv::lease_name(named));
  if (authorizer.has_rules() && command.kind != kGrant && authorizer.is_admin(caller)) {
    log_foreign_lease(caller, command.kind, named);
  }
  if (command.kind != kRevoke || !authorizer.has_rules() || authorizer.is_admin(caller)) {
    return submit(caller, std::move(command), std::move(debug_line), std::move(done));
  }
  manager_->when_readable({}, [this, kept = KeptCaller(caller), named, command = std::move(command),
                               debug_line = std::move(debug_line),
                               done = std::move(done)](const Status& current) mutable {
    const Status status =
        current.ok() ? check_lease(kept.get(), "LEASE_REVOKE", access::Right::kWrite, named)
                     : current;
    if (status.ok())
      return submit(kept.get(), std::move(command), std::move(debug_line), std::move(done));
    context_.debug.end(debug_line, status);
    done(status, {});
  });
}

void CoordinationRequests::log_foreign_lease(const Caller& caller, kv::Command::Kind kind,
                                             kv::LeaseId id) {
  const auto* const row = manager_->store().coordination().leases().find(id);
  if (row == nullptr || row->lease.is_open_to(context_.authorizer.owner_name_of(caller))) return;
  context_.audit.log_admin(caller, fmt::format("{} on the lease {} of another owner",
                                               name_of_coordination(kind), kv::lease_name(id)));
}

Status CoordinationRequests::check_lease(const Caller& caller, const char* procedure,
                                         std::optional<access::Right> right, kv::LeaseId id) {
  const auto* const row = manager_->store().coordination().leases().find(id);
  if (row == nullptr) return {};
  Status status = context_.authorizer.check_lease(caller, procedure, right, id, *row);
  return status.ok() ? status : context_.audit.denied(caller.address, std::move(status));
}

void CoordinationRequests::submit(const Caller& caller, kv::Command command,
                                  DebugLog::Line debug_line, Coordinated done) {
  writer_.submit(
      caller, command, 0, std::move(debug_line),
      [done = std::move(done)](const Status& status, const replica::WriteResult& write) mutable {
        done(status, write.applied);
      });
}

void CoordinationRequests::read_leases(const Caller& caller, ReadLeases request, LeasesRead done) {
  Status valid = check_served("a lease");
  if (valid.ok()) valid = context_.rules.check(request);
  if (!valid.ok()) return done(valid, {}, 0);
  DebugLog::Line debug_line =
      context_.debug.begin(caller, "lease read", kv::lease_name(request.query.id));
  manager_->when_readable(
      used_options(request.options),
      [this, query = std::move(request.query), kept = KeptCaller(caller),
       debug_line = std::move(debug_line), done = std::move(done)](const Status& current) mutable {
        kv::LeasePage page = current.ok() ? manager_->leases(query) : kv::LeasePage();
        const bool is_missing =
            current.ok() && !query.all && query.ids.empty() && page.leases.empty();
        Status status = is_missing ? kv::no_such_lease(query.id) : current;
        if (status.ok() && query.is_ttl_only) {
          for (kv::LeaseState& each : page.leases) each = {each.id, each.ttl, {}, 0};
        } else if (status.ok() && !query.all) {
          const std::optional<access::Right> right =
              query.wants_keys ? std::optional(access::Right::kRead) : std::nullopt;
          status = check_lease(kept.get(), "LEASE_READ", right, query.id);
        }
        context_.debug.end(debug_line, status);
        done(status, page, manager_->store().applied());
      });
}

replica::Watches::Id CoordinationRequests::watch(const Caller& caller, Watch request,
                                                 replica::Watches::Done done) {
  Status valid = check_served(request.query.review ? "the history" : "a watch");
  if (valid.ok()) valid = context_.rules.check(caller, request);
  if (!valid.ok()) {
    done(valid, {});
    return 0;
  }
  DebugLog::Line debug_line = context_.debug.begin(caller, "watch", request.query.range.first);
  return manager_->watch(std::move(request.query), std::min(request.wait, kv::kWatchWaitMax),
                         [this, debug_line = std::move(debug_line), done = std::move(done)](
                             const Status& status, kv::EventPage&& page) mutable {
                           context_.debug.end(debug_line, status);
                           done(status, std::move(page));
                         });
}

void CoordinationRequests::limit(const Caller& caller, const Limit& request, LimitDone done) {
  if (!request.bytes) return read_size(std::move(done));
  kv::Command command;
  command.kind = kv::Command::Kind::kLimit;
  command.operation = request.operation;
  command.size_limit = *request.bytes;
  Status valid = check_served("a limit of size");
  if (valid.ok()) valid = context_.rules.check(command);
  if (!valid.ok()) return done(valid);
  submit(caller, std::move(command), nullptr,
         [bytes = *request.bytes, done = std::move(done)](const Status& status,
                                                          const kv::Applied& applied) mutable {
           if (!status.ok()) return done(status);
           done(DataSize{applied.version, bytes, applied.position});
         });
}

void CoordinationRequests::read_size(LimitDone done) {
  const kv::Store* const store = context_.backend.store();
  if (store == nullptr) {
    return done(
        needs("paxos, 2pc or forward", "the size of the data", "ask Redis", context_.cluster));
  }
  auto answer = [store, done = std::move(done)](const Status& current) mutable {
    if (!current.ok()) return done(current);
    done(DataSize{kv::size_of_data(*store), store->coordination().marks().size_limit,
                  store->applied()});
  };
  if (manager_ == nullptr) return answer(Status());
  manager_->when_readable({}, std::move(answer));
}

}  // namespace rkv::api
