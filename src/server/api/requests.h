#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "base/key_hash.h"
#include "base/log.h"
#include "base/status.h"
#include "server/api/context.h"
#include "server/api/coordination_requests.h"
#include "server/api/history_requests.h"
#include "server/api/request.h"
#include "server/api/writer.h"

namespace rkv::api {

// The one entry point for the requests of clients. It checks a request, hands it to the backend,
// gives the result its status, and logs it. A front end only decodes, calls and encodes. It serves
// the requests for keys itself, and owns the parts for all others. For the loop's thread.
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

  const Cluster& cluster() const { return context_.cluster; }
  // For what a server says about itself.
  Backend& backend() const { return context_.backend; }
  Logger& logger() const { return context_.logger; }
  // For a front end that has a refusal of its own, which comes after these.
  const Rules& rules() const { return context_.rules; }
  std::string_view why_closed() const { return why_closed_(); }
  // How long the reads and writes have taken that reached the backend. A page is a read.
  const LatencyMeter& latency() const { return context_.latency; }

  Authorizer& authorizer() { return context_.authorizer; }
  const Authorizer& authorizer() const { return context_.authorizer; }
  AuditLog& audit() { return context_.audit; }
  const AuditLog& audit() const { return context_.audit; }
  Writer& writer() { return writer_; }
  const Writer& writer() const { return writer_; }
  CoordinationRequests& coordination() { return coordination_; }
  HistoryRequests& history() { return history_; }

  // Every request passes this first, if the authorizer restricts its caller. kDenied.
  Status authorize(const Caller& caller, const access::Needs& needs) {
    return context_.authorize(caller, needs);
  }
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
  void try_health(const Caller& caller, bool writes,
                  std::move_only_function<void(const Status&)> done);
  // The client has the last page of a listing: its state need not be kept.
  void end_listing(const kv::Scan& scan) { context_.backend.last_page_sent(scan); }

 private:
  void try_read(std::move_only_function<void(const Status&)> done);
  static std::string_view first_key_of(const kv::Transaction& transaction);

  Context context_;
  Writer writer_{context_};
  CoordinationRequests coordination_{context_, writer_};
  HistoryRequests history_{context_, coordination_};
  const WhyClosed why_closed_;
  const KeyHash account_hash_{draw_seed()};
  std::uint64_t write_trials_ = 0;
};

template <typename Done>
void Requests::write(const Caller& caller, Write request, Done done) {
  const Status valid = context_.rules.check(caller, request);
  if (!valid.ok()) return done(valid, replica::WriteResult());
  const char* const name = request.command.kind == kv::Command::Kind::kPut ? "put" : "del";
  writer_.submit(caller, request.command, request.seen,
                 context_.debug.begin(caller, name, request.command.key), std::move(done));
}

template <typename Done>
void Requests::read(const Caller& caller, Read request, Done done) {
  const Status valid = context_.rules.check(caller, request);
  if (!valid.ok()) return done(valid, nullptr, 0);
  DebugLog::Line debug_line = context_.debug.begin(caller, "get", request.key);
  context_.backend.read(std::move(request.key), used_options(request.options),
                        [this, begun = context_.loop.now(), debug_line = std::move(debug_line),
                         done = std::move(done)](const Status& status, const kv::Entry* entry,
                                                 Position position) mutable {
                          context_.latency.ended(LatencyMeter::kRead, begun, status);
                          if (debug_line != nullptr) {
                            const bool is_missing = status.ok() && entry == nullptr;
                            context_.debug.end(
                                debug_line,
                                is_missing ? Status(StatusCode::kNotFound, "no such key") : status);
                          }
                          done(status, entry, position);
                        });
}

template <typename Done>
void Requests::transact(const Caller& caller, Transact request, Done done) {
  const bool uses_leases = kv::uses_leases(*request.transaction);
  Status valid = uses_leases ? coordination_.check_served("a lease") : Status();
  if (valid.ok()) valid = context_.rules.check(caller, request);
  if (!valid.ok()) return done(valid, kv::Applied());
  const std::string_view first_key = first_key_of(*request.transaction);
  if (kv::only_reads(*request.transaction)) {
    DebugLog::Line debug_line = context_.debug.begin(caller, "txn", first_key);
    request.options.is_large = context_.rules.are_large(caller);
    return context_.backend.read(
        std::move(request.transaction), used_options(request.options),
        [this, begun = context_.loop.now(), debug_line = std::move(debug_line),
         done = std::move(done)](const Status& read, const kv::Applied& applied) mutable {
          const Status status = read.ok() ? context_.rules.status_of(applied) : read;
          context_.latency.ended(LatencyMeter::kRead, begun, status);
          context_.debug.end(debug_line, status);
          done(status, applied);
        });
  }
  kv::Command command;
  command.kind = kv::Command::Kind::kTransaction;
  command.operation = request.operation;
  command.transaction = std::move(request.transaction);
  if (uses_leases) return coordination_.coordinate(caller, std::move(command), std::move(done));
  writer_.submit(
      caller, command, request.options.seen, context_.debug.begin(caller, "txn", first_key),
      [done = std::move(done)](const Status& status, const replica::WriteResult& write) mutable {
        done(status, write.applied);
      });
}

template <typename Done>
void Requests::scan(const Caller& caller, const Page& request, Done done,
                    Backend::ScanWanted is_wanted) {
  Status valid =
      request.scan.as_of != 0 ? coordination_.check_served("a read at a revision") : Status();
  if (valid.ok()) valid = context_.rules.check(request);
  if (!valid.ok()) return done(valid, kv::ScanPage());
  context_.backend.scan(
      request.scan, !request.is_only, used_options(request.options),
      [this, options = request.options, is_only = request.is_only, begun = context_.loop.now(),
       debug_line = context_.debug.begin(caller, "range", request.scan.first),
       done = std::move(done)](const Status& read, kv::ScanPage&& page) mutable {
        const Status status =
            read.ok() ? context_.rules.check_page_read(options, page.more && !is_only) : read;
        context_.latency.ended(LatencyMeter::kRead, begun, status);
        context_.debug.end(debug_line, status);
        done(status, page);
      },
      std::move(is_wanted));
}

}  // namespace rkv::api
