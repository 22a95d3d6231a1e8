#include "sim/gateways/replica_service.h"

#include <algorithm>
#include <string>
#include <utility>

namespace rkv::sim::gateways {
namespace {

using CommandKind = kv::Command::Kind;

template <typename Answer>
Answer outcome_of(const Status& status, Position position) {
  Answer answer;
  answer.status = status;
  if (status.ok()) answer.position = position;
  return answer;
}

template <typename Answer>
Answer outcome_of(Status status, const kv::Applied& applied) {
  using enum kv::Applied::Outcome;
  if (status.ok() && applied.outcome != kApplied) {
    RKV_CHECK(applied.outcome == kNotFound || applied.outcome == kInvalid, "no limit is reached");
    status = {applied.outcome == kNotFound ? StatusCode::kNotFound : StatusCode::kInvalid,
              "refused"};
  }
  return outcome_of<Answer>(status, applied.position);
}

void write_for_number(replica::Manager& manager, const kv::Command& command,
                      ReplicaService::Done<client::Grant> done) {
  manager.write(command, [done](const replica::WriteResult& write) {
    auto answer = outcome_of<client::NumberOutcome>(write.status, write.applied);
    answer.number = write.applied.version;
    done(answer);
  });
}

}  // namespace

void ReplicaService::serve(const client::Put& request, Done<client::Put> done) const {
  manager.write({CommandKind::kPut, operation, request.key, request.value},
                [done](const replica::WriteResult& write) {
                  done(outcome_of<client::WriteOutcome>(write.status, write.applied));
                });
}

void ReplicaService::serve(const client::Get& request, Done<client::Get> done) const {
  manager.read(request.key, options,
               [done](const Status& status, const kv::Entry* entry, Position position) {
                 auto answer = outcome_of<client::ReadOutcome>(status, position);
                 if (entry != nullptr) answer.entry = *entry;
                 if (entry == nullptr && status.ok())
                   answer.status = {StatusCode::kNotFound, "no such key"};
                 done(answer);
               });
}

void ReplicaService::serve(const client::Transact& request, Done<client::Transact> done) const {
  RKV_CHECK(kv::validate_transaction(request.transaction, kLargeBounds).ok(), "rkvd takes it");
  const auto reply = [done](const Status& status, const kv::Applied& applied) {
    auto answer = outcome_of<client::TransactOutcome>(status, applied);
    if (answer.status.ok()) {
      kv::StepsResult steps = kv::decode_result(*applied.result).value();
      answer.succeeded = steps.succeeded;
      answer.results = std::move(steps.results);
    }
    done(std::move(answer));
  };
  kv::Command command{CommandKind::kTransaction, operation, {}, {}};
  command.transaction = std::make_shared<kv::Transaction>(request.transaction);
  command.is_large = true;
  if (kv::only_reads(request.transaction)) return manager.read(command.transaction, options, reply);
  manager.write(command, [reply](const replica::WriteResult& it) { reply(it.status, it.applied); });
}

void ReplicaService::serve(const client::ReadPage& request, Done<client::ReadPage> done) const {
  const client::RangeQuery& query = request.query;
  kv::Scan scan{query.range.first, query.range.end, query.reverse, query.what};
  scan.as_of = query.revision;
  if (!query.token.empty()) {
    const bool is_own = query.token.front() == static_cast<char>(cluster.number);
    if (!is_own)
      return done(outcome_of<client::PageOutcome>(Status::invalid("a foreign token"), 0));
    const auto& [maker, rest] = cluster.listings.at(std::stoul(query.token.substr(1)));
    RKV_CHECK(rest.what == scan.what && rest.reverse == scan.reverse && rest.as_of == scan.as_of,
              "all pages have the same arguments");
    scan = rest;
    if (scan.as_of == 0 && maker != index) {
      return done(outcome_of<client::PageOutcome>({StatusCode::kRevisionGone, "not kept here"}, 0));
    }
  }
  scan.entries_max =
      std::min<std::size_t>(world.page_entries, query.limit == 0 ? kEntriesMax : query.limit);
  const auto reply = [*this, scan, done](const Status& status, const kv::ScanPage& page) {
    auto answer = outcome_of<client::PageOutcome>(status, page.position);
    if (!status.ok()) return done(answer);
    for (const kv::ScannedEntry& it : page.entries) {
      answer.entries.push_back({it.key, {it.value, it.version, it.created, it.modified, it.lease}});
    }
    answer.count = page.count;
    answer.present = page.present;
    answer.server = std::to_string(index);
    if (page.more) {
      answer.next = static_cast<char>(cluster.number) + std::to_string(cluster.listings.size());
      kv::Scan& rest = cluster.listings.emplace_back(index, kv::rest_of(scan, page)).second;
      rest.at = scan.as_of == 0 ? page.position : 0;
      rest.listing = page.listing;
    } else if (scan.at != 0) {
      manager.last_page_sent(scan);
    }
    done(std::move(answer));
  };
  manager.scan(scan, !query.one_page, options, reply);
}

void ReplicaService::serve(const client::Watch& request, Done<client::Watch> done) const {
  kv::EventQuery query = request.query;
  query.size_max = world.page_event_bytes;
  const auto reply = [done](const Status& status, kv::EventPage&& page) {
    done({outcome_of<client::Outcome>(status, page.position), std::move(page.events), page.next,
          page.next_skip, page.oldest});
  };
  *cancel = [&at = manager, id = manager.watch(query, request.wait, reply)] { at.end_watch(id); };
}

void ReplicaService::serve(const client::Grant& request, Done<client::Grant> done) const {
  const kv::LeaseOrder order{{request.id}, static_cast<std::uint64_t>(request.ttl.ms())};
  write_for_number(manager, kv::Command::of_lease(CommandKind::kGrant, order, operation), done);
}

void ReplicaService::serve(const client::Renew& request, Done<client::Renew> done) const {
  const auto reply = [done](const replica::WriteResult& write) {
    auto answer = outcome_of<client::RenewOutcome>(write.status, write.applied);
    kv::Renewed renewed;
    RKV_CHECK(!answer.status.ok() || xdr::decode(*write.applied.result, renewed).ok(), "a result");
    for (const std::uint64_t ttl_ms : renewed.ttls_ms)
      answer.ttls.push_back(kv::Lease{ttl_ms}.ttl());
    done(answer);
  };
  manager.write(kv::Command::of_lease(CommandKind::kRenew, {request.ids}), reply);
}

void ReplicaService::serve(const client::Revoke& request, Done<client::Revoke> done) const {
  write_for_number(manager, kv::Command::of_lease(CommandKind::kRevoke, {{request.id}}, operation),
                   done);
}

void ReplicaService::serve(const client::ReadLeases& request, Done<client::ReadLeases> done) const {
  manager.when_readable(options, [*this, query = request.query, done](Status status) {
    const kv::LeasePage page = manager.leases(query);
    if (status.ok() && !query.all && page.leases.empty()) status = kv::no_such_lease(query.id);
    if (query.all && !world.may_list_leases) status = {StatusCode::kDenied, "no admin"};
    auto answer = outcome_of<client::LeasesOutcome>(status, manager.store().applied());
    if (status.ok()) answer.page = page;
    done(answer);
  });
}

void ReplicaService::serve(const client::Compact& request, Done<client::Compact> done) const {
  kv::Command command{CommandKind::kCompact, {}, {}, {}};
  command.position = request.revision;
  write_for_number(manager, command, done);
}

void ReplicaService::serve(const client::Purge& request, Done<client::Purge> done) const {
  client::PurgeOutcome outcome;
  outcome.revision = request.purge.position;
  manager.save_soon();
  outcome.is_done = outcome.revision <= manager.store().coordination().marks().compacted &&
                    manager.store().purge(request.purge).value();
  done(outcome);
}

void ReplicaService::serve(const client::AskStatus&, Done<client::AskStatus> done) const {
  client::ReplicaStatus status;
  status.cluster = cluster.id;
  status.replica.value = index + 1;
  status.leader = manager.role().leader;
  status.applied = manager.store().applied();
  status.paxos = client::PaxosStatus();
  status.server = std::to_string(index);
  done(status);
}

void ReplicaService::serve(const client::TryHealth& request, Done<client::TryHealth> done) const {
  const client::HealthTrial trial{false, std::to_string(index)};
  const auto reply = [trial, done](const Status& it) { it.ok() ? done(trial) : done(it); };
  if (!request.writes) return manager.when_readable({}, reply);
  manager.write({CommandKind::kDel, {}, "no key", {}},
                [reply](const replica::WriteResult& write) { reply(write.status); });
}

// No simulated client causes these three.
void ReplicaService::serve(const client::ChangeMembers&, Done<client::ChangeMembers> done) const {
  done(Status::invalid("not simulated"));
}

void ReplicaService::serve(const client::AskReplicas&, Done<client::AskReplicas> done) const {
  done(Status::invalid("not simulated"));
}

void ReplicaService::serve(const client::AskRecent&, Done<client::AskRecent> done) const {
  done(Status::invalid("not simulated"));
}

}  // namespace rkv::sim::gateways
