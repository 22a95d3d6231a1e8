#pragma once

#include <kv.h>

#include <cstdint>
#include <string>

#include "base/cluster.h"
#include "base/log.h"
#include "base/repeated_lines.h"
#include "members/list_driver.h"
#include "peers/peer_checks.h"
#include "peers/peers.h"
#include "replica/manager.h"
#include "rpc/reply.h"
#include "rpc/server.h"
#include "transfer/state_comparer.h"
#include "transfer/state_sender.h"
#include "wire/peer_messages.h"

namespace rkv::peers {

// KV_PEER_PROG: the program that other replicas call. For the loop's thread.
class PeerService {
 public:
  // Everything passed by reference must outlive the service.
  PeerService(const Cluster& cluster, Meetings& meetings, replica::Manager& manager, Peers& peers,
              Logger& logger);

  // Adds KV_PEER_PROG to a server, with its overload reply.
  void serve_on(rpc::Server& server);

  // From now on other replicas may fetch the state of this one. `sender` must outlive the service.
  void send_states(transfer::StateSender& sender) { state_sender_ = &sender; }
  // The same for the hash of the state.
  void compare_states(transfer::StateComparer& comparer) { state_comparer_ = &comparer; }
  // The same for changes of the member list under replication 2pc and forward.
  void change_lists(members::ListDriver& driver) { list_driver_ = &driver; }

  // Handles a message. Refuses it unless it is for this replica and from an admitted replica of
  // this cluster. Answers a hello itself. Hands every other message to the replica manager, and
  // answers when that does.
  void rput(const wire::RputArgs& args, rpc::Reply<wire::RputResult> reply);
  // Takes the news of another replica about itself, and answers with that of this one.
  void meet(const wire::MeetArgs& args, rpc::Reply<wire::MeetResult> reply);
  // See StateSender.
  void state_files(const wire::StateFilesArgs& args, rpc::Reply<wire::StateFilesResult> reply);
  void state_part(const wire::StatePartArgs& args, rpc::Reply<wire::StatePartResult> reply);
  // See StateComparer.
  void hash_state(const wire::HashStateArgs& args, rpc::Reply<wire::HashStateResult> reply);
  // See ListStep.
  void change_list(const wire::ChangeListArgs& args, rpc::Reply<wire::ChangeListResult> reply);

 private:
  void answer_peer(ReplicaId sender, std::uint32_t phase, protocol::MessagePtr answer,
                   rpc::Reply<wire::RputResult>& reply);
  void log_refusal(const std::string& line);
  EnvelopeCheck check_receiver(const wire::Envelope& envelope, bool is_served) const;

  const Cluster& cluster_;
  Meetings& meetings_;
  replica::Manager& manager_;
  Peers& peers_;
  Logger& logger_;
  transfer::StateSender* state_sender_ = nullptr;
  transfer::StateComparer* state_comparer_ = nullptr;
  members::ListDriver* list_driver_ = nullptr;
  RepeatedLines refusals_;
};

// Calls the procedure of a request. Its context is the PeerService.
void dispatch_peer_call(svc_req* request, SVCXPRT* transport);

}  // namespace rkv::peers
