#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/unique_function.h"
#include "client/client_options.h"
#include "client/members.h"
#include "client/range_query.h"
#include "client/results.h"
#include "client/server.h"
#include "net/event_loop.h"

namespace rkv::client {

// Calls a cluster on an event loop, with many operations under way at once. All functions must be
// called on the loop's thread. Each operation ends in its callback. The callback runs once, by the
// operation's timeout at the latest, and never from within the call that begins the operation.
// Operations that are under way together may be executed in any order.
//
// Servers. An operation goes to the first server, in the order given, that has not failed. It is
// sent to the next one when the server did not execute it (not sent, busy, unavailable, no such
// service) or did not answer in its share of the time. Servers that failed come last. When all have
// been tried, the operation starts again with the first, after a pause that grows and is shortened
// at random. A server that failed is probed from time to time, and used again when it answers. With
// ClientOptions::discover, the servers that REPLICAS names are added behind those given. With
// ClientOptions::prefers_leader, writes and linearizable reads of keys go to the leader first.
//
// Writes. Each write has an operation id, so that it is applied once even if it is sent several
// times. It is therefore sent until there is an answer or its time is over. Then it ends as
// kUnknown if a copy of it may have been run, else as kUnavailable or kBusy: nothing happened. The
// ids count from the number that SESSION returns, which is asked before the first write. If a write
// is kExpired and another copy of it may have been run, the outcome is unknown. Otherwise the
// client opens a new session and sends the write again with a new id. Under replication forward,
// ids do not protect from duplicates: a write without an answer is kUnknown at once, and over UDP
// it may be applied more than once.
//
// Some statuses come from the client itself, without a call: kInvalid for an empty key, kOverLimit
// for a request over a limit, kBusy when too many operations are under way.
class AsyncClient {
 public:
  using WriteDone = UniqueFunction<void(WriteOutcome)>;
  using ReadDone = UniqueFunction<void(ReadOutcome)>;
  using TransactDone = UniqueFunction<void(TransactOutcome)>;
  using PageDone = UniqueFunction<void(PageOutcome)>;
  using EventsDone = UniqueFunction<void(EventsOutcome)>;
  using NumberDone = UniqueFunction<void(NumberOutcome)>;
  using RenewDone = UniqueFunction<void(RenewOutcome)>;
  using LeasesDone = UniqueFunction<void(LeasesOutcome)>;
  using ReplicasDone = UniqueFunction<void(Result<ReplicaList>)>;
  using StatusDone = UniqueFunction<void(Result<ReplicaStatus>)>;
  using HealthDone = UniqueFunction<void(Result<HealthTrial>)>;
  using WhoamiDone = UniqueFunction<void(Result<Identity>)>;
  using MembersDone = UniqueFunction<void(Result<Members>)>;
  using ChangeMembersDone = UniqueFunction<void(Result<ChangedMembers>)>;

  // `servers`: at least one. `loop` must outlive the client.
  AsyncClient(net::EventLoop& loop, std::vector<Server> servers, const ClientOptions& options = {});
  // Ends all operations under way before it returns: a write that may have been applied as
  // kUnknown, every other one as kUnavailable. Must not be called from a callback of this client.
  ~AsyncClient();
  AsyncClient(const AsyncClient&) = delete;
  AsyncClient& operator=(const AsyncClient&) = delete;

  void put(std::string key, std::string value, WriteDone done, const CallOptions& options = {});
  // kNotFound: there was nothing to remove.
  void del(std::string key, WriteDone done, const CallOptions& options = {});
  void get(std::string key, ReadDone done, const CallOptions& options = {});
  void transact(Transaction transaction, TransactDone done, const CallOptions& options = {});
  // One page.
  void range(RangeQuery query, PageDone done, const CallOptions& options = {});

  // Watches and leases; kv.x has their rules. They need paxos.

  // One long poll. Its timeout begins after `wait`. kRevisionGone: no server that answers has the
  // history. Watcher makes a stream of these calls.
  void watch(EventQuery query, Duration wait, EventsDone done, const CallOptions& options = {});
  // The number is the id. `id` 0: the cluster chooses it.
  void grant(Duration ttl, LeaseId id, NumberDone done, const CallOptions& options = {});
  void renew(std::vector<LeaseId> ids, RenewDone done, const CallOptions& options = {});
  // The number is that of the removed keys. kNotFound: there is no such lease.
  void revoke(LeaseId id, NumberDone done, const CallOptions& options = {});
  void read_leases(LeaseQuery query, LeasesDone done, const CallOptions& options = {});
  void compact(Position revision, NumberDone done, const CallOptions& options = {});

  // The replicas of the cluster, as the first server that answers knows them.
  void replicas(ReplicasDone done, const CallOptions& options = {});
  // The status of the first server that answers. `state_hash`: see ask_status() in status_query.h,
  // which asks each of several servers.
  void status(bool state_hash, StatusDone done, const CallOptions& options = {});
  // Has a server try a read, or a write that changes no key. health.h also knows older servers.
  void health(bool writes, HealthDone done, const CallOptions& options = {});
  // Who this client is to the first server that answers, and what it may do there.
  void whoami(WhoamiDone done, const CallOptions& options = {});
  // The members of the cluster, as the first server that answers knows them.
  void members(MembersDone done, const CallOptions& options = {});
  // Success: the change is in force. It is sent until there is an answer other than kUnavailable or
  // kBusy, or until too little time is left for another attempt. A change may be repeated: if it is
  // in force already, it succeeds.
  void change_members(MemberChange change, ChangeMembersDone done, const CallOptions& options = {});

  std::size_t operations_under_way() const;
  std::size_t bytes_under_way() const;  // of their keys and values

  // The token of kSequential: the highest slot of any answer so far. It decreases only when Redis
  // has lost writes that this client has seen.
  Position seen() const;
  // Raises seen() to a position from another client, or from an earlier run of the program.
  void saw(Position position);

  // The servers in use: those given, then those discovered.
  std::vector<Server> servers() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::client
