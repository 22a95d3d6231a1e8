#pragma once

#include <kv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/repeated_lines.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "rpc/reply.h"
#include "rpc/server.h"
#include "server/peers/meetings.h"
#include "server/peers/peer_checks.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"
#include "server/wire/peer_messages.h"
#include "server/wire/wire.h"

namespace rkv::peers {

// KV_PEER_PROG: the program that other replicas call. It serves RPUT, MEET and FEATURES itself. The
// owners of the other procedures add them to its table. For the loop's thread.
class PeerService {
 public:
  // Adds the program to `server`. Everything passed by reference must outlive the service.
  PeerService(const Cluster& cluster, Meetings& meetings, replica::Manager& manager, Peers& peers,
              rpc::Server& server, Logger& logger);
  PeerService(const PeerService&) = delete;
  PeerService& operator=(const PeerService&) = delete;

  // Serves PEER_LINEAGE from now on, and tells replicas with a former id what has become of them.
  void show_lineage(std::function<Lineage()> lineage);

  // Serves a procedure from now on: `handler(ReplicaId sender, const Wanted&, done)`. It gets only
  // calls that are for this replica and from an admitted one. It calls `done(Result<Answer>)` once,
  // now or later; a failure goes back as the status of the result.
  template <typename Wanted, typename Answer, typename Handler>
  void add(const wire::PeerProcedure<Wanted, Answer>& procedure, Handler handler) {
    add_unchecked(procedure, [this, handler](const wire::PeerCall<Wanted>& args, auto reply) {
      const EnvelopeCheck check = check_sender(args.envelope);
      if (check.status != KV_OK) return reply.send(refusal<Answer>(check.status, check.reason));
      const ReplicaId sender = args.envelope.sender;
      handler(sender, args.content,
              [this, sender, reply = std::move(reply)](Result<Answer> answer) mutable {
                const Status status = answer.status();
                reply.send(status.ok()
                               ? answer_to(sender, std::move(answer).value())
                               : refusal<Answer>(wire::to_wire(status.code()), status.reason()));
              });
    });
  }

  // The same for a procedure that needs no admission, and whose caller may be in another cluster.
  // The caller must have the number, the address and the certificate of a member. `done(Answer)`.
  template <typename Wanted, typename Answer, typename Handler>
  void add_for_any_cluster(const wire::PeerProcedure<Wanted, Answer>& procedure, Handler handler) {
    add_unchecked(procedure, [this, handler](const wire::PeerCall<Wanted>& args, auto reply) {
      wire::Envelope envelope = args.envelope;
      envelope.cluster = cluster_.id;
      const EnvelopeCheck check = check_envelope(cluster_, envelope);
      if (check.status != KV_OK) return reply.send(refusal<Answer>(check.status, check.reason));
      handler(envelope.sender, args.content,
              [this, sender = envelope.sender, reply = std::move(reply)](
                  const Answer& answer) mutable { reply.send(answer_to(sender, answer)); });
    });
  }

 private:
  // Decodes the calls into this program's own types, as the dispatcher of rpcgen would into its.
  template <typename Wanted, typename Answer, typename Handler>
  void add_unchecked(const wire::PeerProcedure<Wanted, Answer>& procedure, Handler handler) {
    const auto busy = refusal<Answer>(
        KV_BUSY,
        "this replica takes no more messages now: too many are waiting, or it is stopping");
    server_.set_overload_reply(procedure.program, procedure.version, procedure.number,
                               rpc::untyped(procedure.decode), &busy);
    procedures_[procedure.number] = [this, procedure, handler](svc_req* request) {
      wire::PeerCall<Wanted> args;
      if (svc_getargs(request->rq_xprt, rpc::untyped(procedure.encode), &args) == FALSE) {
        return svcerr_decode(request->rq_xprt);
      }
      rpc::Reply reply(request, procedure.decode);
      const std::string wrong = check_certificate(args.envelope.sender, reply.tls_peer());
      if (!wrong.empty()) return reply.send(refusal<Answer>(KV_DENIED, wrong));
      if (is_from_peer(args.envelope))
        reply.count_bytes_in(peers_.byte_counter(args.envelope.sender));
      handler(args, std::move(reply));
    };
  }
  template <typename Wanted, typename Answer>
  void add_without_owner(const wire::PeerProcedure<Wanted, Answer>& procedure);

  template <typename Answer>
  wire::PeerResultOf<Answer> refusal(kv_status status, const std::string& reason) const {
    return {{static_cast<std::uint32_t>(status), {}, reason, cluster_.self}, {}};
  }
  template <typename Answer>
  wire::PeerResultOf<Answer> answer_to(ReplicaId recipient, Answer content) const {
    return {{KV_OK, make_envelope(cluster_, recipient), {}, {}}, std::move(content)};
  }

  static void dispatch(svc_req* request, SVCXPRT* transport);
  // Why this certificate is not that of the sender's host; empty: it is, or there is no TLS.
  std::string check_certificate(ReplicaId sender, const net::TlsPeer* tls);
  // Whether the call is from the start of a peer that this replica works with.
  bool is_from_peer(const wire::Envelope& envelope) const {
    return envelope.cluster == cluster_.id &&
           meetings_.admission().takes(envelope.sender, envelope.incarnation);
  }
  EnvelopeCheck check_sender(const wire::Envelope& envelope) const;
  std::string why_not_taken(const wire::Envelope& envelope) const;
  // Answers a hello itself, and hands every other message to the replica manager.
  void rput(const wire::RputArgs& args, rpc::Reply<wire::RputResult> reply);
  void answer_peer(ReplicaId sender, std::uint32_t phase, protocol::MessagePtr answer,
                   rpc::Reply<wire::RputResult>& reply);
  // Takes the news of another replica about itself, and answers with that of this one.
  void meet(const wire::MeetArgs& args, rpc::Reply<wire::MeetResult> reply);
  void log_refusal(const std::string& line);

  const Cluster& cluster_;
  Meetings& meetings_;
  replica::Manager& manager_;
  Peers& peers_;
  rpc::Server& server_;
  Logger& logger_;
  std::map<std::uint32_t, std::function<void(svc_req* request)>> procedures_;  // by number
  std::function<Lineage()> lineage_ = [] { return Lineage(); };
  RepeatedLines refusals_;
};

}  // namespace rkv::peers
