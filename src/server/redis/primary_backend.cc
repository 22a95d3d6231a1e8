#include "server/redis/primary_backend.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/redis/codec.h"
#include "server/redis/scripts.h"

namespace rkv::redis {

PrimaryBackend::PrimaryBackend(net::EventLoop& loop, net::Resolver& resolver, Logger& logger,
                               const Options& options, const ClusterId& own_id,
                               StoreId::Identified identified)
    : loop_(loop),
      logger_(logger),
      options_(options),
      store_id_(
          loop, own_id,
          [this](const Arguments& command, Link::Done done) {
            ask_primary(command, std::move(done));
          },
          std::move(identified)),
      servers_(loop, resolver, options, [this] { primary_changed(); }),
      writes_(options, servers_),
      reads_(options, servers_, [this] { loop_.request_turn(); }) {}

void PrimaryBackend::primary_changed() {
  const Server* const primary = servers_.primary();
  if (primary == nullptr) return;
  if (std::exchange(primary_name_, primary->name()) != primary->name()) {
    logger_.info("the Redis primary is {}", primary->name());
  }
  if (primary->lacks(writes_.position())) {
    logger_.warning("Redis has lost writes: the primary {} lacks revision {}", primary->name(),
                    writes_.position());
  }
  writes_.primary_changed();
  store_id_.find();
  loop_.request_turn();
}

void PrimaryBackend::ask_primary(const Arguments& command, Link::Done done) {
  if (servers_.primary() == nullptr) return done(Reply::kMissing);
  servers_.primary()->reads().send(command, options_.answer_timeout, std::move(done));
}

void PrimaryBackend::turn() {
  ++turns_;
  writes_.turn();
  reads_.turn();
  servers_.flush();
}

void PrimaryBackend::write(const kv::Command& command, Position seen, WriteDone done) {
  writes_.add(command, seen, std::move(done));
}

void PrimaryBackend::read(std::string key, const kv::ReadOptions& options, ReadDone done) {
  reads_.get(
      key, options,
      [done = std::move(done)](const Status& status, Position position, const Reply& data) mutable {
        const std::optional<kv::Entry> entry = entry_of(data.text());
        if (!status.ok() || data.is_nil()) {
          done(status, nullptr, position);
        } else if (!entry) {
          // A copy of the key for this message would slow every get.
          done(Status::internal("the data of this key in Redis was not written by rkv"), nullptr,
               position);
        } else {
          done(status, &*entry, position);
        }
      });
}

void PrimaryBackend::read(std::shared_ptr<const kv::Transaction> transaction,
                          const kv::ReadOptions& options, TransactionDone done) {
  constexpr std::size_t kResult = 3;
  Arguments arguments;
  append_transaction(*transaction, &arguments);
  reads_.run(
      Script::kRead, std::move(arguments), options,
      [done = std::move(done)](const Status& status, Position position, const Reply& data) mutable {
        if (!status.ok()) {
          kv::Applied nothing;
          nothing.position = position;
          return done(status, nothing);
        }
        const replica::WriteResult result = write_result_of(data[kResult], true);
        done(result.status, result.applied);
      });
}

void PrimaryBackend::scan(kv::Scan scan, bool /*may_follow*/, const kv::ReadOptions& options,
                          ScanDone done, ScanWanted is_wanted) {
  if (is_wanted && !is_wanted()) {
    done(Status::unavailable("the page is not wanted any more"), {});
    return;
  }
  Arguments arguments;
  append_scan(scan, &arguments);
  reads_.run(Script::kPage, std::move(arguments), options,
             [done = std::move(done), scan = std::move(scan)](
                 const Status& status, Position position, const Reply& data) mutable {
               Result<kv::ScanPage> page = status.ok() ? page_of(scan, data) : status;
               const Status outcome = page.ok() ? Status() : page.status();
               kv::ScanPage read = page.ok() ? std::move(page).value() : kv::ScanPage();
               read.position = position;
               done(outcome, std::move(read));
             });
}

protocol::Role PrimaryBackend::role() const {
  protocol::Role role;
  role.name = "gateway";
  if (!servers_.is_starting()) role.problem = servers_.problem();
  return role;
}

replica::ManagerCounters PrimaryBackend::counters() const {
  replica::ManagerCounters counters;
  counters.writes_waiting = writes_.waiting();
  counters.reads_waiting = reads_.waiting();
  counters.writes = writes_.begun();
  counters.writes_failed = writes_.failed();
  counters.reads = reads_.begun();
  counters.turns = turns_;
  return counters;
}

void PrimaryBackend::add_metrics(Metrics& metrics) const {
  metrics.add_counter("redis_partly_applied",
                      "writes that too few replicas of Redis have confirmed in time",
                      [this] { return writes_.partly(); });
  metrics.add_counter("redis_write_batches", "batches of writes that were sent to the primary",
                      [this] { return writes_.batches(); });
  metrics.add_counter("redis_reads_at_replicas", "reads that a replica of Redis has answered",
                      [this] { return reads_.at_replicas(); });
}

api::Progress PrimaryBackend::progress() const {
  const Server* const primary = servers_.primary();
  if (primary == nullptr) return {writes_.position(), writes_.copied(), 0};
  return {std::max(primary->position(), writes_.position()), writes_.copied(), primary->keys()};
}

}  // namespace rkv::redis
