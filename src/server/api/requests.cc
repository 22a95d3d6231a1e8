#include "server/api/requests.h"

#include <fmt/format.h>
#include <memory>
#include <string>

#include "store/machine/session_table.h"

namespace rkv::api {

Requests::Requests(const Cluster& cluster, Backend& backend, WhyClosed why_closed,
                   net::EventLoop& loop, Logger& logger)
    : context_{cluster, backend, loop, logger}, why_closed_(std::move(why_closed)) {}

Status Requests::admit() const {
  const std::string_view why = why_closed_();
  return why.empty() ? Status() : Status::unavailable(std::string(why));
}

void Requests::claim(const Caller& caller, kv::Scan& scan) const {
  if (!context_.backend.keeps_states()) return;
  scan.listing = replica::Listings::with_caller(
      scan.listing, account_hash_(context_.authorizer.account_of(caller)));
}

// The conditions of the transaction contradict each other, but it is checked, logged and replicated
// as a put is. No client has the key, so it waits for no lock.
// A gateway asks for STATUS next. It takes a lower position than that of the read for another
// cluster, so this read passes no command.
void Requests::try_read(std::move_only_function<void(const Status&)> done) {
  context_.backend.read(
      std::string("health"), {},
      [manager = context_.backend.keeper_of_results(), done = std::move(done)](
          const Status& status, const kv::Entry* /*entry*/, Position /*position*/) mutable {
        if (manager == nullptr || !status.ok()) return done(status);
        manager->after_applies([done = std::move(done)]() mutable { done(Status()); });
      });
}

void Requests::try_health(const Caller& caller, bool writes,
                          std::move_only_function<void(const Status&)> done) {
  // A script that has waited for health may stop a replica next, and a new cluster needs all
  // of them to begin with the highest level.
  if (LevelGate* const gate = coordination_.gate(); gate != nullptr && !gate->has(kLevel050)) {
    return gate->pass(kLevel050, [this, kept = KeptCaller(caller), writes,
                                  done = std::move(done)](const Status& status) mutable {
      status.ok() ? try_health(kept.get(), writes, std::move(done)) : done(status);
    });
  }
  auto ended = [done = std::move(done)](const Status& status, const auto&... /*result*/) mutable {
    done(status.code() == StatusCode::kNotFound ? Status() : status);
  };
  if (!writes) return try_read(std::move(ended));
  const std::string key = fmt::format("rkv-health-{}-{:x}-{:x}", context_.cluster.self.value,
                                      context_.loop.now().ns, ++write_trials_);
  if (!context_.backend.guarantees().atomic) {
    // A del needs no room, so the trial also asks whether a put would be refused now.
    return write(caller, {{kv::Command::Kind::kDel, {}, key, {}}},
                 [why = context_.backend.role().why_no_room, ended = std::move(ended)](
                     const Status& status, const auto&... /*result*/) mutable {
                   const bool worked = status.ok() || status.code() == StatusCode::kNotFound;
                   ended(worked && !why.empty() ? Status::unavailable(why) : status);
                 });
  }
  const kv::Transaction never{
      {kv::Compare::exists(key), kv::Compare::absent(key)}, {kv::Step::put(key, "")}, {}};
  // Redis with a full memory refuses this transaction only if it must keep the reply for a retry.
  OperationId operation;
  if (!context_.backend.guarantees().durable_log) {
    const std::uint64_t sequence = kv::first_sequence_of(context_.backend.epoch());
    operation = {std::hash<std::string>()(key) >> 1U | 1U, sequence, sequence};
  }
  transact(caller, {std::make_shared<const kv::Transaction>(never), operation, {}},
           std::move(ended));
}

std::string_view Requests::first_key_of(const kv::Transaction& transaction) {
  if (!transaction.compares.empty()) return transaction.compares.front().key;
  if (!transaction.then.empty()) return transaction.then.front().key;
  if (!transaction.otherwise.empty()) return transaction.otherwise.front().key;
  return {};
}

}  // namespace rkv::api
