#include "sim/lease_holders.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/cluster/clock_error.h"
#include "model/kv/transaction.h"
#include "sim/draw.h"

namespace rkv::sim {
namespace {

constexpr int kHolders = 3;
constexpr std::uint64_t kLeasedKeys = 8;
constexpr kv::LeaseId kChosenIdMax = 4;  // so few that ids are granted again
constexpr Duration kHolderPatience = seconds(1);
constexpr Duration kHolderRest = milliseconds(100);

kv::Command grant_command(kv::LeaseId id, Duration ttl) {
  return kv::Command::of_lease(kv::Command::Kind::kGrant,
                               {{id}, static_cast<std::uint64_t>(ttl.ms())});
}

bool is_applied(const kv::Applied* applied) {
  return applied != nullptr && applied->outcome == kv::Applied::Outcome::kApplied;
}

}  // namespace

LeaseHolders::LeaseHolders(const Scheduler& scheduler, ReplicaCaller& caller, std::uint64_t seed,
                           States& states, Counters& counters, Violation& violation)
    : scheduler_(scheduler),
      caller_(caller),
      random_(seed),
      states_(states),
      counters_(counters),
      violation_(violation) {
  states_.leases().observe([this](kv::LeaseId id, const LeaseModel::Life& life) {
    Times& times = times_[life.granted];
    times.expired_at = scheduler_.now();
    check(id, times);
  });
}

void LeaseHolders::start() {
  for (int i = 0; i < kHolders; ++i) begin_lease();
}

void LeaseHolders::abandon_one(Duration ttl, const std::function<void()>& granted) {
  write(grant_command(0, ttl), [this, ttl, granted](const kv::Applied* applied) {
    if (is_applied(applied)) return granted();
    caller_.after(kHolderRest, [this, ttl, granted] { abandon_one(ttl, granted); });
  });
}

// ---- Writes, and the promise of a lease ----

// A replica that lacks the level raises it in place of the write.
void LeaseHolders::write(const kv::Command& command, const Written& written) {
  const auto failed = [written] { written(nullptr); };
  const auto serve = [this, command, written, failed, sent = scheduler_.now()](
                         Replica& replica, const ReplicaCaller::Reply& reply) {
    kv::Command proposed = command;
    if (replica.store().coordination().marks().level < kLevelOfLeases) {
      proposed = {};
      proposed.kind = kv::Command::Kind::kLevel;
      proposed.level = kLevelOfLeases;
      proposed.position = replica.store().members().slot;
    }
    replica.manager().write(proposed, [this, proposed, written, failed, sent, reply,
                                       id = replica.id()](const replica::WriteResult& result) {
      if (result.status.ok()) states_.answers(id, proposed, result.applied);
      if (!result.status.ok() || proposed.kind == kv::Command::Kind::kLevel) return reply(failed);
      trust(proposed, result.applied, sent);
      reply([written, applied = result.applied] { written(&applied); });
    });
  };
  caller_.call(kHolderPatience, serve, failed);
}

// The answer has been compared with the model. It may come after the expiry.
void LeaseHolders::trust(const kv::Command& command, const kv::Applied& applied, TimePoint sent) {
  std::vector<kv::LeaseId> ids;
  if (command.kind == kv::Command::Kind::kRenew) ids = command.lease->ids;
  if (command.kind == kv::Command::Kind::kGrant && is_applied(&applied)) ids = {applied.version};
  for (const kv::LeaseId id : ids) {
    const LeaseModel::Life* const life = states_.leases().life_at(id, applied.position);
    if (life == nullptr) continue;
    ++(command.kind == kv::Command::Kind::kGrant ? counters_.grants : counters_.renewals);
    Times& times = times_[life->granted];
    times.trusted_until = std::max(times.trusted_until, sent + kv::Lease{life->ttl_ms}.ttl());
    check(id, times);
  }
}

void LeaseHolders::check(kv::LeaseId id, const Times& times) {
  if (times.expired_at >= times.trusted_until) return;
  violation_.report("no lease ends early",
                    fmt::format("lease {} has expired {} ms before its time", kv::lease_name(id),
                                (times.trusted_until - times.expired_at).ms()));
}

// ---- A holder ----

void LeaseHolders::begin_lease() {
  caller_.after(draw_exponential(random_, milliseconds(500)), [this] {
    if (is_stopped_) return;
    const kv::LeaseId id = draw_chance(random_, 0.5) ? 0 : draw_between(random_, 1, kChosenIdMax);
    const Duration ttl_max = draw_chance(random_, 0.6) ? milliseconds(1500) : seconds(8);
    const Duration ttl = milliseconds(draw_between(random_, seconds(1), ttl_max).ms());
    write(grant_command(id, ttl), [this, ttl](const kv::Applied* applied) {
      if (!is_applied(applied)) return begin_lease();
      go_on({applied->version, ttl});
    });
  });
}

void LeaseHolders::go_on(const Held& held) {
  caller_.after(draw_between(random_, Duration(), held.ttl / 4), [this, held] { act(held); });
}

void LeaseHolders::act(const Held& held) {
  if (is_stopped_) return;
  const Written then_go_on = [this, held](const kv::Applied*) { go_on(held); };
  const double which = draw_unit(random_);
  if (which < 0.35) return renew(held, [this, held] { go_on(held); });
  if (which < 0.5) return renew(held, [this, held] { renew_at_expiry(held); });
  if (which < 0.8) return write(draw_transaction(held.id), then_go_on);
  if (which < 0.88) return read(held);
  if (which < 0.9) {
    kv::Command command;
    command.kind = kv::Command::Kind::kCompact;
    command.position = draw_between(random_, states_.position() / 2, states_.position() + 20);
    return write(command, then_go_on);
  }
  if (which < 0.97) return begin_lease();
  write(kv::Command::of_lease(kv::Command::Kind::kRevoke, {{held.id}}),
        [this](const kv::Applied*) { begin_lease(); });
}

// Some renewals also name a lease of another holder, or one that does not exist.
void LeaseHolders::renew(const Held& held, const std::function<void()>& renewed) {
  kv::LeaseOrder order{{held.id}};
  if (draw_chance(random_, 0.1)) order.ids.push_back(draw_between(random_, 1, kChosenIdMax));
  write(kv::Command::of_lease(kv::Command::Kind::kRenew, std::move(order)),
        [this, held, renewed](const kv::Applied* applied) {
          if (applied == nullptr) return go_on(held);
          if (states_.leases().life_at(held.id, applied->position) == nullptr) return begin_lease();
          renewed();
        });
}

// The next renewal races with the expiry, which is void if it loses.
void LeaseHolders::renew_at_expiry(const Held& held) {
  const Duration lead = draw_exponential(random_, milliseconds(2));
  caller_.after(by_fast_clock(held.ttl) - lead, [this, held] {
    if (!is_stopped_) renew(held, [this, held] { renew_at_expiry(held); });
  });
}

// Keys move from one lease to another, and off their leases.
kv::Command LeaseHolders::draw_transaction(kv::LeaseId id) {
  const auto draw_key = [this] { return fmt::format("leased/{}", random_.below(kLeasedKeys)); };
  auto transaction = std::make_shared<kv::Transaction>();
  if (draw_chance(random_, 0.3)) {
    kv::Compare& compare = transaction->compares.emplace_back();
    compare.key = draw_key();
    compare.target = kv::Compare::Target::kLease;
    compare.relation = kv::Compare::Relation::kNotEqual;
    compare.number = id;
  }
  for (std::uint64_t left = draw_between(random_, 1, 4); left > 0; --left) {
    kv::Step& step = transaction->then.emplace_back();
    step.key = draw_key();
    const double which = draw_unit(random_);
    step.kind = which < 0.8   ? kv::Step::Kind::kPut
                : which < 0.9 ? kv::Step::Kind::kAppend
                              : kv::Step::Kind::kDel;
    if (which < 0.7) step.lease = id;
    if (step.kind != kv::Step::Kind::kDel) step.value = std::to_string(random_.below(1000));
    step.wants_entry = step.kind != kv::Step::Kind::kAppend && draw_chance(random_, 0.3);
  }
  kv::Command command;
  command.kind = kv::Command::Kind::kTransaction;
  command.transaction = std::move(transaction);
  return command;
}

// ---- Reads of a lease ----

void LeaseHolders::read(const Held& held) {
  const auto then_go_on = [this, held] { go_on(held); };
  const auto serve = [this, held, then_go_on](Replica& replica, const ReplicaCaller::Reply& reply) {
    const ReadPromise promise{states_.seen(), scheduler_.now()};
    replica.manager().when_readable(
        {}, [this, held, then_go_on, promise, reply, &replica](const Status& status) {
          if (status.ok()) {
            states_.promised(replica.store().applied(), promise);
            check_read(held.id, replica);
          }
          reply(then_go_on);
        });
  };
  caller_.call(kHolderPatience, serve, then_go_on);
}

void LeaseHolders::check_read(kv::LeaseId id, const Replica& replica) {
  const Position position = replica.store().applied();
  const kv::LeasePage page = replica.manager().leases({.id = id, .wants_keys = true});
  std::vector<std::string> keys;
  for (const auto& [key, state] : states_.states_at(position, {}, {})) {
    if (state.lease == id) keys.push_back(key);
  }
  const bool exists = states_.leases().life_at(id, position) != nullptr;
  if (page.leases.size() == (exists ? 1U : 0U) && page.keys == keys) return;
  violation_.report("reads return what was chosen",
                    fmt::format("a read of lease {} at position {} returned something else",
                                kv::lease_name(id), position));
}

}  // namespace rkv::sim
