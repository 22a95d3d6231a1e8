#include "server/api/requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <random>

#include "base/bytes.h"
#include "model/cluster/reasons.h"
#include "store/machine/lease_evaluation.h"
#include "store/machine/session_table.h"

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

// Whether a command fails in every state that has no lease.
bool fails_without_lease(const kv::Command& command) {
  const kv::Transaction* const transaction = command.transaction.get();
  if (transaction == nullptr) {
    return command.kind == kv::Command::Kind::kRenew || command.kind == kv::Command::Kind::kRevoke;
  }
  const auto has_lease = [](const kv::Step& step) { return step.lease != 0; };
  return std::ranges::any_of(transaction->then, has_lease) &&
         (transaction->compares.empty() || std::ranges::any_of(transaction->otherwise, has_lease));
}

std::uint64_t draw_seed() {
  std::random_device device;
  return std::uint64_t{device()} << 32U | device();
}

}  // namespace

Requests::Requests(const Cluster& cluster, Backend& backend, WhyClosed why_closed,
                   net::EventLoop& loop, Logger& logger)
    : cluster_(cluster),
      backend_(backend),
      rules_(cluster, backend),
      why_closed_(std::move(why_closed)),
      loop_(loop),
      logger_(logger),
      lease_ids_(draw_seed()),
      result_sizes_(draw_seed()),
      account_hash_{draw_seed()} {}

Status Requests::authorize(const Caller& caller, const access::Needs& needs) {
  Status status = access_->check(caller.is_replica() ? with_membership(caller) : caller, needs);
  return status.ok() ? status : denied(caller.address, std::move(status));
}

// A single replica that never had a peer may be listed under a host that its certificate lacks.
Caller Requests::with_membership(Caller caller) const {
  if (!caller.is_replica()) return caller;
  const auto is_named = [&caller](const ReplicaAddress& each) {
    return caller.tls->is_named(each.host);
  };
  const std::vector<Member>& members = cluster_.members.members;
  caller.is_outsider = members.empty() ? cluster_.replicas.size() > 1 &&
                                             std::ranges::none_of(cluster_.replicas, is_named)
                                       : std::ranges::none_of(members, is_named, &Member::address);
  return caller;
}

bool Requests::is_known(const Caller& caller) const {
  return access_ == nullptr || access_->check(with_membership(caller), {}).ok();
}

std::string Requests::describe(const Caller& caller) const {
  if (access_ == nullptr && caller.names().empty()) return account_of(caller);
  return access::describe_caller(with_membership(caller), access_);
}

std::string Requests::account_of(const Caller& caller) const {
  const std::string* const name = access_ == nullptr ? nullptr : access_->matched_name(caller);
  if (name != nullptr) return *name;
  return caller.address.raw_size() == 0 ? "a lost connection" : caller.address.host();
}

void Requests::log_admin(const Caller& caller, std::string_view what) {
  const std::string line = fmt::format("{} calls {}", describe(caller), what);
  if (const auto due = admin_lines_.take(line, loop_.now())) logger_.info("admin: {}", *due);
}

void Requests::log_members(const std::string& line) {
  if (const auto due = member_lines_.take(line, loop_.now())) logger_.info("admin: {}", *due);
}

void Requests::log_foreign_lease(const Caller& caller, kv::Command::Kind kind, kv::LeaseId id) {
  const auto* const row = manager_->store().coordination().leases().find(id);
  if (row == nullptr || row->lease.is_open_to(access::owner_name_of(caller, access_))) return;
  log_admin(caller, fmt::format("{} on the lease {} of another owner", name_of_coordination(kind),
                                kv::lease_name(id)));
}

void Requests::claim(const Caller& caller, kv::Scan& scan) const {
  if (!backend_.keeps_states()) return;
  scan.listing = replica::Listings::with_caller(scan.listing, account_hash_(account_of(caller)));
}

Status Requests::check_memory(const kv::Command& command) const {
  const kv::Store* const store = backend_.store();
  const kv::MemoryUse use = store == nullptr ? kv::MemoryUse() : store->memory_use();
  if (!use.has_room_for_keys && command.kind != kv::Command::Kind::kDel &&
      kind_of(command) == WriteWatch::Kind::kAdds) {
    return Status::unavailable(full_memory_of(cluster_.self));
  }
  if (use.has_room_for_leases) return {};
  const bool adds_to_leases =
      command.kind == kv::Command::Kind::kGrant ||
      (command.transaction != nullptr && kv::first_lease_of(*command.transaction) != 0);
  if (!adds_to_leases) return {};
  return {
      StatusCode::kOverLimit,
      fmt::format("leases and their keys take half of the cache of replica {}: let some end, or "
                  "raise rkvd --memory-mb",
                  cluster_.self.value),
      Cause::kStoreFull};
}

// This replica proposes the epoch itself, because the leader does not know its callers. Without a
// total order, a write without an operation id is not remembered.
Result<ResultShares::Ticket> Requests::take_share(const Caller& caller,
                                                  const kv::Command& command) {
  if (Status status = check_memory(command); !status.ok()) {
    if (status.cause() == Cause::kStoreFull) ++writes_store_full_;
    return status;
  }
  replica::Manager* const keeper = backend_.keeper_of_results();
  if (keeper == nullptr) return ResultShares::Ticket{0};
  const TimePoint now = loop_.now();
  const std::size_t bytes = result_sizes_.expect(
      command, [keeper](std::string_view key) { return keeper->store().value_size(key); }, now);
  if (command.operation.client == 0 && !keeper->guarantees().total_order) {
    return ResultShares::Ticket{0};
  }
  Result<ResultShares::Ticket> share = shares_.begin(
      {command.operation, bytes, std::max<std::size_t>(cluster_.replicas.size(), 1)},
      [&] { return account_of(caller); }, keeper->sessions(), now);
  if (shares_.take_wish_for_epoch(replica::epoch_age_min(keeper->limits().epoch_age_max), now)) {
    keeper->propose_epoch();
  }
  return share;
}

Status Requests::denied(const net::Address& from, Status status) {
  constexpr std::size_t kHostsMax = 64;  // further ones share their lines
  ++calls_denied_;
  std::string host = from.raw_size() == 0 ? "" : from.host();
  if (denials_.size() >= kHostsMax && !denials_.contains(host)) host.clear();
  if (const std::optional<std::string> due = denials_[host].take(status.reason(), loop_.now())) {
    logger_.warning("denied: {}", *due);
  }
  return status;
}

std::string Requests::lease_user_of(const Caller& caller) const {
  return is_admin(caller) ? std::string() : access::owner_name_of(caller, access_);
}

// Everybody who may ask for the status sees this reason. Those of Redis name keys.
void Requests::note_write(WriteWatch::Kind kind, const Status& status) {
  if (status.code() == StatusCode::kDenied) static_cast<void>(denied({}, status));
  if (status.cause() == Cause::kStoreFull) ++writes_store_full_;
  const bool names_key = status.code() == StatusCode::kInternal &&
                         (cluster_.replication == Replication::kRedis ||
                          cluster_.replication == Replication::kRedisCluster);
  if (!names_key) return writes_.end(kind, status, loop_.now());
  writes_.end(kind, Status::internal("an error in Redis, whose reason only the client was told"),
              loop_.now());
}

// The conditions of the transaction contradict each other, but it is checked, logged and replicated
// as a put is. No client has the key, so it waits for no lock.
void Requests::try_health(const Caller& caller, bool writes,
                          UniqueFunction<void(const Status&)> done) {
  // A script that has waited for health may stop a replica next, and the level needs all of them.
  if (gate_ != nullptr && gate_->is_founding()) {
    return gate_->after_founding(
        [this, kept = KeptCaller(caller), writes, done = std::move(done)]() mutable {
          try_health(kept.get(), writes, std::move(done));
        });
  }
  auto ended = [done = std::move(done)](const Status& status, const auto&... /*result*/) mutable {
    done(status.code() == StatusCode::kNotFound ? Status() : status);
  };
  if (!writes) return backend_.read(std::string("health"), {}, std::move(ended));
  const std::string key =
      fmt::format("rkv-health-{}-{:x}-{:x}", cluster_.self.value, loop_.now().ns, ++trials_);
  if (!backend_.guarantees().atomic) {
    return write(caller, {{kv::Command::Kind::kDel, {}, key, {}}}, std::move(ended));
  }
  const kv::Transaction never{
      {kv::Compare::exists(key), kv::Compare::absent(key)}, {kv::Step::put(key, "")}, {}};
  // Redis with a full memory refuses this transaction only if it must keep the reply for a retry.
  OperationId operation;
  if (!backend_.guarantees().durable_log) {
    const std::uint64_t sequence = kv::first_sequence_of(backend_.epoch());
    operation = {std::hash<std::string>()(key) >> 1U | 1U, sequence, sequence};
  }
  transact(caller, {std::make_shared<const kv::Transaction>(never), operation, {}},
           std::move(ended));
}

Status Requests::admit() const {
  const std::string_view why = why_closed_();
  return why.empty() ? Status() : Status::unavailable(std::string(why));
}

void Requests::serve_coordination(replica::Manager& manager, LevelGate& gate) {
  manager_ = &manager;
  gate_ = &gate;
  held_.emplace(manager.store(), gate);
}

void Requests::hold(const Caller& caller, kv::Command command, DebugLinePtr debug_line,
                    Submitted done) {
  const kv::Transaction* const transaction = command.transaction.get();
  held_->hold(transaction, [this, kept = KeptCaller(caller), command = std::move(command),
                            debug_line = std::move(debug_line),
                            done = std::move(done)](const Status& status) mutable {
    if (!status.ok()) {
      end_debug_line(debug_line, status);
      done(status, {});
    } else if (must_raise_level(kept.get(), command)) {
      submit_at_level(kept.get(), std::move(command), std::move(debug_line), std::move(done));
    } else {
      propose(kept.get(), command, 0, std::move(debug_line), std::move(done));
    }
  });
}

// Under 2pc and forward a position means nothing at another replica. Redis can lose writes that it
// has acknowledged, and so would give a lock to two holders.
Status Requests::check_coordination(std::string_view what) const {
  if (manager_ != nullptr) return {};
  return needs("paxos", what, "rkv lacks it: use a cluster with paxos", cluster_);
}

void Requests::coordinate(const Caller& caller, kv::Command command, Coordinated done) {
  using enum kv::Command::Kind;
  Status valid = check_coordination(command.kind == kCompact ? "a compaction" : "a lease");
  if (valid.ok()) valid = rules_.check(command);
  if (access_ != nullptr && command.kind != kCompact) {
    command.caller =
        command.kind == kGrant ? access::owner_name_of(caller, access_) : lease_user_of(caller);
  }
  if (valid.ok() && !command.caller.empty() && command.transaction != nullptr) {
    valid =
        kv::fits_command(*command.transaction, command.caller, bounds_of(rules_.are_large(caller)));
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
  DebugLinePtr debug_line =
      begin_debug_line(caller, name_of_coordination(command.kind), kv::lease_name(named));
  if (access_ != nullptr && command.kind != kGrant && is_admin(caller)) {
    log_foreign_lease(caller, command.kind, named);
  }
  if (command.kind != kRevoke || is_admin(caller)) {
    return pass_gate(caller, std::move(command), named, std::move(debug_line), std::move(done));
  }
  manager_->when_readable({}, [this, kept = KeptCaller(caller), named, command = std::move(command),
                               debug_line = std::move(debug_line),
                               done = std::move(done)](const Status& current) mutable {
    const Status status =
        current.ok() ? check_lease(kept.get(), "LEASE_REVOKE", access::Right::kWrite, named)
                     : current;
    if (status.ok())
      return pass_gate(kept.get(), std::move(command), named, std::move(debug_line),
                       std::move(done));
    end_debug_line(debug_line, status);
    done(status, {});
  });
}

Status Requests::check_lease(const Caller& caller, const char* procedure,
                             std::optional<access::Right> right, kv::LeaseId id) {
  const auto* const row = manager_->store().coordination().leases().find(id);
  if (row == nullptr || is_admin(caller)) return {};
  const std::string user = access::owner_name_of(caller, access_);
  Status status = row->lease.is_open_to(user) ? Status() : kv::lease_of_another(id, user);
  if (status.ok() && right) status = access_->check(caller, procedure, *right, id, row->keys);
  return status.ok() ? status : denied(caller.address, std::move(status));
}

// Before the level is raised there is no lease, so a call that needs one need not raise it.
void Requests::pass_gate(const Caller& caller, kv::Command command, kv::LeaseId named,
                         DebugLinePtr debug_line, Coordinated done) {
  const bool may_raise = !fails_without_lease(command);
  gate_->pass(
      kFeatureLeases, may_raise,
      [this, kept = KeptCaller(caller), named, command = std::move(command),
       debug_line = std::move(debug_line), done = std::move(done)](const Status& passed) mutable {
        if (!passed.ok()) {
          end_debug_line(debug_line, passed);
          return done(passed.code() == StatusCode::kNotFound ? kv::no_such_lease(named) : passed,
                      {});
        }
        submit(kept.get(), command, 0, std::move(debug_line),
               [done = std::move(done)](const Status& status,
                                        const replica::WriteResult& write) mutable {
                 done(status, write.applied);
               });
      });
}

void Requests::read_leases(const Caller& caller, ReadLeases request, LeasesRead done) {
  Status valid = check_coordination("a lease");
  if (valid.ok()) valid = rules_.check(request);
  if (!valid.ok()) return done(valid, {}, 0);
  DebugLinePtr debug_line =
      begin_debug_line(caller, "lease read", kv::lease_name(request.query.id));
  manager_->when_readable(
      used_options(request.options),
      [this, query = std::move(request.query), kept = KeptCaller(caller),
       debug_line = std::move(debug_line), done = std::move(done)](const Status& current) mutable {
        kv::LeasePage page = current.ok() ? manager_->leases(query) : kv::LeasePage();
        const bool is_missing = current.ok() && !query.all && page.leases.empty();
        Status status = is_missing ? kv::no_such_lease(query.id) : current;
        if (status.ok() && query.is_ttl_only) {
          page.leases.front() = {query.id, page.leases.front().ttl, {}, 0};
        } else if (status.ok() && !query.all) {
          const std::optional<access::Right> right =
              query.wants_keys ? std::optional(access::Right::kRead) : std::nullopt;
          status = check_lease(kept.get(), "LEASE_READ", right, query.id);
        }
        end_debug_line(debug_line, status);
        done(status, page, manager_->store().applied());
      });
}

replica::Watches::Id Requests::watch(const Caller& caller, Watch request,
                                     replica::Watches::Done done) {
  Status valid = check_coordination(request.query.review ? "the history" : "a watch");
  if (valid.ok()) valid = rules_.check(caller, request);
  if (!valid.ok()) {
    done(valid, {});
    return 0;
  }
  DebugLinePtr debug_line = begin_debug_line(caller, "watch", request.query.range.first);
  return manager_->watch(std::move(request.query), std::min(request.wait, kv::kWatchWaitMax),
                         [this, debug_line = std::move(debug_line), done = std::move(done)](
                             const Status& status, kv::EventPage&& page) mutable {
                           end_debug_line(debug_line, status);
                           done(status, std::move(page));
                         });
}

Requests::DebugLinePtr Requests::begin_debug_line(const Caller& caller, const char* name,
                                                  std::string_view key) const {
  if (!logger_.enabled(LogLevel::kDebug)) return nullptr;
  const bool is_lost = caller.address.raw_size() == 0;
  return std::make_unique<DebugLine>(DebugLine{
      fmt::format("{} {}", name, printable(key)),
      fmt::format("{} over {}", is_lost ? "a lost connection" : caller.address.to_string(),
                  caller.transport == net::Transport::kUdp ? "udp" : "tcp"),
      loop_.now()});
}

void Requests::end_debug_line(const DebugLinePtr& debug_line, const Status& status) const {
  if (debug_line == nullptr) return;
  const Duration took = net::EventLoop::read_clock() - debug_line->begun;
  // The reason why an incr has failed quotes the value.
  const bool may_have_value =
      status.code() == StatusCode::kInvalid || status.code() == StatusCode::kOverLimit;
  const std::string result =
      may_have_value ? std::string(to_string(status.code())) : status.to_string();
  logger_.debug("{}: {} in {} us, from {}", debug_line->request, result, took.ns / 1000,
                debug_line->caller);
}

std::string_view Requests::first_key_of(const kv::Transaction& transaction) {
  if (!transaction.compares.empty()) return transaction.compares.front().key;
  if (!transaction.then.empty()) return transaction.then.front().key;
  if (!transaction.otherwise.empty()) return transaction.otherwise.front().key;
  return {};
}

// Without transactions, a del is the only write that can be tried without changing a key. So there
// its success must end a report. Such a backend names a full disk in its role.
WriteWatch::Kind Requests::kind_of(const kv::Command& command) const {
  const auto adds = [](const kv::Step& step) {
    using enum kv::Step::Kind;
    return step.kind == kPut || step.kind == kIncr || step.kind == kAppend;
  };
  if (kv::is_lease_command(command) && command.kind != kv::Command::Kind::kGrant) {
    return WriteWatch::Kind::kOnlyRemoves;
  }
  const kv::Transaction* const transaction = command.transaction.get();
  const bool only_removes =
      transaction == nullptr
          ? command.kind == kv::Command::Kind::kDel && backend_.guarantees().atomic
          : std::ranges::none_of(transaction->then, adds) &&
                std::ranges::none_of(transaction->otherwise, adds);
  return only_removes ? WriteWatch::Kind::kOnlyRemoves : WriteWatch::Kind::kAdds;
}

}  // namespace rkv::api
