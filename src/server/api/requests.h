#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/failpoint.h"
#include "base/key_hash.h"
#include "base/log.h"
#include "base/random.h"
#include "base/repeated_lines.h"
#include "base/status.h"
#include "base/time.h"
#include "model/access/access_rules.h"
#include "model/cluster/cluster.h"
#include "os/net/event_loop.h"
#include "server/api/backend.h"
#include "server/api/held_writes.h"
#include "server/api/latency_meter.h"
#include "server/api/level_gate.h"
#include "server/api/request.h"
#include "server/api/result_shares.h"
#include "server/api/result_sizes.h"
#include "server/api/rules.h"
#include "server/api/write_watch.h"

namespace rkv::api {

// The one entry point for the requests of clients. It checks a request, hands it to the backend,
// gives the result its status, and logs it. A front end only decodes, calls and encodes. For the
// loop's thread.
//
// Each `done` runs once: at once for a refusal, else when the backend has finished. It is dropped
// with the backend. The functions are templates so that the class adds no allocation to a call.
class Requests {
 public:
  // Why this server takes no requests now, as a line for an operator; empty: it takes them.
  using WhyClosed = std::function<std::string_view()>;
  // Everything passed by reference must outlive the object.
  Requests(const Cluster& cluster, Backend& backend, WhyClosed why_closed, net::EventLoop& loop,
           Logger& logger);

  const Cluster& cluster() const { return cluster_; }
  // For what a server says about itself.
  Backend& backend() const { return backend_; }
  // For a front end that has a refusal of its own, which comes after these.
  const Rules& rules() const { return rules_; }
  std::string_view why_closed() const { return why_closed_(); }
  // How the writes of clients have ended.
  const WriteWatch& writes() const { return writes_; }
  // Writes that failed without this leader, or under the one before, are no trouble now.
  void note_new_leader() { writes_.forget_failures(); }

  // How long the reads and writes have taken that reached the backend. A page is a read.
  const LatencyMeter& latency() const { return latency_; }

  // From now on only what these rules grant is allowed. They must outlive the object; their owner
  // may assign new ones.
  void enforce(const access::AccessRules& access) { access_ = &access; }
  Logger& logger() const { return logger_; }
  std::uint64_t writes_store_full() const { return writes_store_full_; }
  // Null: everybody is an admin.
  const access::AccessRules* access() const { return access_; }
  bool is_admin(const Caller& caller) const {
    return access_ == nullptr || access_->is_admin(caller);
  }
  // Every request passes this first, if there are access rules. kDenied.
  Status authorize(const Caller& caller, const access::Needs& needs);
  // Whether the caller may ask for the status and the members.
  bool is_known(const Caller& caller) const;
  // For messages: see access::describe_caller().
  std::string describe(const Caller& caller) const;
  // Log what an admin does, and who changes the members. Repeated lines are counted. Each kind has
  // its own limit, so no flood of other calls hides a change of members.
  void log_admin(const Caller& caller, std::string_view what);
  void log_members(const std::string& line);
  // Logs and counts a refusal, and returns it. `from` has no family if the caller is not known.
  Status denied(const net::Address& from, Status status);
  std::uint64_t calls_denied() const { return calls_denied_; }
  // Then every request passes this, except those that ask about the server or the caller.
  // kUnavailable: it is closed.
  Status admit() const;

  // `done(const Status&, const replica::WriteResult&)`. On success the write is durable as the
  // replication protocol promises. kNotFound: a del of a key that does not exist.
  template <typename Done>
  void write(const Caller& caller, Write request, Done done);
  // `done(const Status&, const kv::Entry*, Position)`. The entry is null if the key does not exist.
  template <typename Done>
  void read(const Caller& caller, Read request, Done done);
  // `done(const Status&, const kv::Applied&)`.
  template <typename Done>
  void transact(const Caller& caller, Transact request, Done done);
  // Makes the page one of this caller's listings, whatever its token says. Call it before scan()
  // and end_listing().
  void claim(const Caller& caller, kv::Scan& scan) const;
  // `done(const Status&, const kv::ScanPage&)`. `is_wanted` lets the backend skip a page for which
  // no client waits any more.
  template <typename Done>
  void scan(const Caller& caller, const Page& request, Done done, Backend::ScanWanted is_wanted);
  // Tries a linearizable read, or a write that changes no key. The latency of that read does not
  // count.
  void try_health(const Caller& caller, bool writes, UniqueFunction<void(const Status&)> done);
  // The client has the last page of a listing: its state need not be kept.
  void end_listing(const kv::Scan& scan) { backend_.last_page_sent(scan); }

  // Without this, watches, leases and reads at a revision are refused. Both must outlive the
  // object.
  void serve_coordination(replica::Manager& manager, LevelGate& gate);
  Features level() const { return gate_ == nullptr ? 0 : gate_->level(); }

  // A grant, renewal, revoke or compaction, or a transaction that writes and uses leases.
  using Coordinated = UniqueFunction<void(const Status& status, const kv::Applied& applied)>;
  void coordinate(const Caller& caller, kv::Command command, Coordinated done);
  // kNotFound: a query for one lease has found none.
  using LeasesRead =
      UniqueFunction<void(const Status& status, const kv::LeasePage& page, Position position)>;
  void read_leases(const Caller& caller, ReadLeases request, LeasesRead done);
  using LimitDone = UniqueFunction<void(const Result<DataSize>& size)>;
  void limit(const Caller& caller, const Limit& request, LimitDone done);
  // Returns a number for end_watch(); 0 if the request was refused.
  replica::Watches::Id watch(const Caller& caller, Watch request, replica::Watches::Done done);
  void end_watch(replica::Watches::Id id) { manager_->end_watch(id); }

  // For a call that asks to read behind a compaction, from this revision on: whether the caller
  // may. kDenied if it may not, and this replica has kept that revision for admins.
  Result<bool> may_read_compacted(const Caller& caller, Position revision);
  // TIMES and PURGE of kv.x. `done` of a purge gets its position, and whether it is done.
  using TimesDone = UniqueFunction<void(const Result<kv::TimePage>& page)>;
  void find_times(const Caller& caller, ReplicaId replica, const kv::TimeQuery& query,
                  TimesDone done);
  using PurgeDone = UniqueFunction<void(Position position, const Result<bool>& is_done)>;
  void purge(const Caller& caller, ReplicaId replica, kv::Purge request, PurgeDone done);

 private:
  // The line that is logged when a request ends. Null unless the log has the level debug.
  struct DebugLine {
    std::string request;
    std::string caller;
    TimePoint begun;
  };
  using DebugLinePtr = std::unique_ptr<DebugLine>;
  DebugLinePtr begin_debug_line(const Caller& caller, const char* name, std::string_view key) const;
  void end_debug_line(const DebugLinePtr& debug_line, const Status& status) const;
  static std::string_view first_key_of(const kv::Transaction& transaction);
  // `what`: "a watch", "a lease".
  Status check_coordination(std::string_view what) const;
  // The same, and kNotFound if the call names another replica.
  Status check_replica(std::string_view what, ReplicaId replica) const;
  Result<bool> begin_purge(const Caller& caller, const kv::Purge& request);
  // See kv::Lease::is_open_to().
  std::string lease_user_of(const Caller& caller) const;
  // kDenied unless the lease is open to the caller, and the caller has `right`, if one is given, on
  // all its keys. Success if there is no such lease. Call it after a linearizable read.
  Status check_lease(const Caller& caller, const char* procedure,
                     std::optional<access::Right> right, kv::LeaseId id);
  // The caller, with Caller::is_outsider.
  Caller with_membership(Caller caller) const;
  // Whose share a call uses: the name that a rule matches, or else the address.
  std::string account_of(const Caller& caller) const;
  // Whether the memory has room for what the command adds. kUnavailable or kOverLimit.
  Status check_memory(const kv::Command& command) const;
  // Fails as check_memory(), or with kBusy: see ResultShares.
  Result<ResultShares::Ticket> take_share(const Caller& caller, const kv::Command& command);
  void log_foreign_lease(const Caller& caller, kv::Command::Kind kind, kv::LeaseId id);
  void pass_gate(const Caller& caller, kv::Command command, kv::LeaseId named,
                 DebugLinePtr debug_line, Coordinated done);
  void note_write(WriteWatch::Kind kind, const Status& status);
  WriteWatch::Kind kind_of(const kv::Command& command) const;

  // Sets Command::is_large. True if the command needs that, and the cluster lacks the level.
  bool must_raise_level(const Caller& caller, kv::Command& command) const;
  using Submitted = UniqueFunction<void(const Status& status, const replica::WriteResult& write)>;
  void read_size(LimitDone done);

  // Proposes a command that has passed the rules. First it may wait among the held writes, and then
  // for the level.
  template <typename Done>
  void submit(const Caller& caller, kv::Command& command, Position seen, DebugLinePtr debug_line,
              Done done);
  void hold(const Caller& caller, kv::Command command, DebugLinePtr debug_line, Submitted done);
  void submit_at_level(const Caller& caller, kv::Command command, DebugLinePtr debug_line,
                       Submitted done);
  template <typename Done>
  void propose(const Caller& caller, const kv::Command& command, Position seen,
               DebugLinePtr debug_line, Done done);

  const Cluster& cluster_;
  Backend& backend_;
  const Rules rules_;
  const WhyClosed why_closed_;
  net::EventLoop& loop_;
  Logger& logger_;
  std::uint64_t writes_store_full_ = 0;
  WriteWatch writes_;
  LatencyMeter latency_{loop_};
  replica::Manager* manager_ = nullptr;  // both are null unless coordination is served
  LevelGate* gate_ = nullptr;
  std::optional<HeldWrites> held_;  // the same
  const access::AccessRules* access_ = nullptr;
  Random lease_ids_;
  ResultShares shares_;
  ResultSizes result_sizes_;
  const KeyHash account_hash_;
  RepeatedLines admin_lines_;
  RepeatedLines member_lines_;
  RepeatedLines purge_lines_;
  std::size_t time_queries_ = 0;  // under way
  std::uint64_t calls_denied_ = 0;
  std::uint64_t trials_ = 0;  // of writes
  // By the caller's address, so that the many lines of one do not crowd out those of the others.
  std::map<std::string, RepeatedLines> denials_;
};

template <typename Done>
void Requests::submit(const Caller& caller, kv::Command& command, Position seen,
                      DebugLinePtr debug_line, Done done) {
  if (held_ && held_->must_hold(command)) {
    hold(caller, std::move(command), std::move(debug_line), std::move(done));
  } else if (must_raise_level(caller, command)) {
    submit_at_level(caller, std::move(command), std::move(debug_line), std::move(done));
  } else {
    propose(caller, command, seen, std::move(debug_line), std::move(done));
  }
}

template <typename Done>
void Requests::propose(const Caller& caller, const kv::Command& command, Position seen,
                       DebugLinePtr debug_line, Done done) {
  const Result<ResultShares::Ticket> share = take_share(caller, command);
  if (!share.ok()) {
    end_debug_line(debug_line, share.status());
    return done(share.status(), replica::WriteResult());
  }
  RKV_FAILPOINT(client_before_write);
  writes_.begin(loop_.now());
  backend_.write(command, seen,
                 [this, kind = kind_of(command), ticket = share.value(), begun = loop_.now(),
                  debug_line = std::move(debug_line),
                  done = std::move(done)](const replica::WriteResult& write) mutable {
                   shares_.end(ticket, write);
                   const Status status =
                       write.status.ok() ? rules_.status_of(write.applied) : write.status;
                   note_write(kind, status);
                   latency_.ended(LatencyMeter::kWrite, begun, status);
                   end_debug_line(debug_line, status);
                   if (RKV_FAILPOINT_FAILS(client_before_answer))
                     return;  // its outcome is unknown then
                   done(status, write);
                   if (status.ok()) RKV_FAILPOINT(client_after_answer);
                 });
}

template <typename Done>
void Requests::write(const Caller& caller, Write request, Done done) {
  const Status valid = rules_.check(caller, request);
  if (!valid.ok()) return done(valid, replica::WriteResult());
  const char* const name = request.command.kind == kv::Command::Kind::kPut ? "put" : "del";
  submit(caller, request.command, request.seen, begin_debug_line(caller, name, request.command.key),
         std::move(done));
}

template <typename Done>
void Requests::read(const Caller& caller, Read request, Done done) {
  const Status valid = rules_.check(caller, request);
  if (!valid.ok()) return done(valid, nullptr, 0);
  DebugLinePtr debug_line = begin_debug_line(caller, "get", request.key);
  backend_.read(
      std::move(request.key), used_options(request.options),
      [this, begun = loop_.now(), debug_line = std::move(debug_line), done = std::move(done)](
          const Status& status, const kv::Entry* entry, Position position) mutable {
        latency_.ended(LatencyMeter::kRead, begun, status);
        if (debug_line != nullptr) {
          const bool is_missing = status.ok() && entry == nullptr;
          end_debug_line(debug_line,
                         is_missing ? Status(StatusCode::kNotFound, "no such key") : status);
        }
        done(status, entry, position);
      });
}

template <typename Done>
void Requests::transact(const Caller& caller, Transact request, Done done) {
  const bool uses_leases = kv::uses_leases(*request.transaction);
  Status valid = uses_leases ? check_coordination("a lease") : Status();
  if (valid.ok()) valid = rules_.check(caller, request);
  if (!valid.ok()) return done(valid, kv::Applied());
  const std::string_view first_key = first_key_of(*request.transaction);
  if (kv::only_reads(*request.transaction)) {
    DebugLinePtr debug_line = begin_debug_line(caller, "txn", first_key);
    request.options.is_large = rules_.are_large(caller);
    return backend_.read(
        std::move(request.transaction), used_options(request.options),
        [this, begun = loop_.now(), debug_line = std::move(debug_line), done = std::move(done)](
            const Status& read, const kv::Applied& applied) mutable {
          const Status status = read.ok() ? rules_.status_of(applied) : read;
          latency_.ended(LatencyMeter::kRead, begun, status);
          end_debug_line(debug_line, status);
          done(status, applied);
        });
  }
  kv::Command command;
  command.kind = kv::Command::Kind::kTransaction;
  command.operation = request.operation;
  command.transaction = std::move(request.transaction);
  if (uses_leases) return coordinate(caller, std::move(command), std::move(done));
  submit(caller, command, request.options.seen, begin_debug_line(caller, "txn", first_key),
         [done = std::move(done)](const Status& status, const replica::WriteResult& write) mutable {
           done(status, write.applied);
         });
}

template <typename Done>
void Requests::scan(const Caller& caller, const Page& request, Done done,
                    Backend::ScanWanted is_wanted) {
  Status valid = request.scan.as_of != 0 ? check_coordination("a read at a revision") : Status();
  if (valid.ok()) valid = rules_.check(request);
  if (!valid.ok()) return done(valid, kv::ScanPage());
  backend_.scan(
      request.scan, !request.is_only, used_options(request.options),
      [this, options = request.options, is_only = request.is_only, begun = loop_.now(),
       debug_line = begin_debug_line(caller, "range", request.scan.first),
       done = std::move(done)](const Status& read, kv::ScanPage&& page) mutable {
        const Status status =
            read.ok() ? rules_.check_page_read(options, page.more && !is_only) : read;
        latency_.ended(LatencyMeter::kRead, begun, status);
        end_debug_line(debug_line, status);
        done(status, page);
      },
      std::move(is_wanted));
}

}  // namespace rkv::api
