#pragma once

#include <kv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "api/backend.h"
#include "base/cluster.h"
#include "base/log.h"
#include "env/log_device.h"
#include "kv/store.h"
#include "net/event_loop.h"
#include "paxos/paxos.h"
#include "peers/peers.h"
#include "replica/manager.h"
#include "rpc/reply.h"
#include "rpc/server.h"
#include "service/client_call.h"
#include "service/client_ranges.h"
#include "service/client_reads.h"
#include "service/client_transactions.h"
#include "service/client_writes.h"
#include "service/member_service.h"
#include "service/status_service.h"
#include "twopc/twopc.h"

namespace rkv::service {

// KV_PROG: the program that clients call. Each part has some of the procedures. A procedure copies
// the arguments that it keeps, and answers when the replica manager has done its work. For the
// loop's thread.
class ClientService {
 public:
  static constexpr std::uint32_t kProgram = KV_PROG;
  static constexpr std::uint32_t kVersion = KV_V1;

  // Everything passed by reference must outlive the service.
  //
  // For a replica with data of its own.
  ClientService(const Cluster& cluster, replica::Manager& manager, kv::Store& store,
                peers::Peers& peers, const peers::Meetings& meetings, const rpc::Server& server,
                net::EventLoop& loop, Logger& logger);
  // For a gateway to data elsewhere. It has no peers, and no members that could change.
  ClientService(const Cluster& cluster, api::Backend& backend, const rpc::Server& server,
                net::EventLoop& loop, Logger& logger);

  // Adds KV_PROG to a server, with its replies for an overloaded server and for long datagrams.
  // Makes the server remember the writes that come over UDP.
  void serve_on(rpc::Server& server);

  // Adds a counter to STATUS; `read` is called for each STATUS.
  void add_counter(std::string name, std::function<std::uint64_t()> read);
  // The same, but not over UDP, where an answer has little room.
  void add_tcp_counter(std::string name, std::function<std::uint64_t()> read);

  // `remedy` returns the line that STATUS adds to a problem of this replica: how the replica solves
  // it by itself. The line may be empty.
  void set_remedy(std::function<std::string()> remedy) { status_.set_remedy(std::move(remedy)); }

  // Makes STATUS report the state of Paxos, if that is the replica's protocol, and of its log. Both
  // must outlive the service.
  void show_paxos(const paxos::Paxos& paxos, const env::LogDevice& log);
  // The same for two-phase commit.
  void show_twopc(const twopc::TwoPc& twopc, const env::LogDevice& log);

  ClientWrites& writes() { return writes_; }                    // PUT, DEL
  ClientReads& reads() { return reads_; }                       // GET
  ClientTransactions& transactions() { return transactions_; }  // TXN
  ClientRanges& ranges() { return ranges_; }                    // RANGE
  StatusService& status() { return status_; }                   // REPLICAS, STATUS
  void session(rpc::Reply<kv_session_result> reply);            // SESSION
  // MEMBERS, CHANGE_MEMBERS, JOIN; null for a gateway.
  MemberService* members() { return members_ ? &*members_ : nullptr; }

  // If this replica does not serve now, answers the call and returns true. Not for STATUS and
  // REPLICAS, which are always served.
  template <typename WireResult, typename WireUnion>
  bool refuses(rpc::Reply<WireResult>& reply, WireUnion WireResult::*arms) const {
    if (peers_ == nullptr || peers_->problem().empty()) return false;
    send_failure(reply, arms, Status::unavailable(peers_->problem()), context_.cluster.self);
    return true;
  }

  // Answers a call of MemberService at a gateway.
  template <typename WireResult, typename WireUnion>
  void refuse_members(rpc::Reply<WireResult>& reply, WireUnion WireResult::*arms) const {
    const Status status = needs("paxos", "members", "edit the replicas file", context_.cluster);
    send_failure(reply, arms, status, context_.cluster.self);
  }

 private:
  const std::unique_ptr<api::Backend> own_backend_;  // of a replica with data of its own
  const ClientContext context_;
  const peers::Peers* const peers_;
  ClientWrites writes_;
  ClientReads reads_;
  ClientTransactions transactions_;
  ClientRanges ranges_;
  StatusService status_;
  std::optional<MemberService> members_;
};

}  // namespace rkv::service
