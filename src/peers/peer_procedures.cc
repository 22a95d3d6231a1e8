// The dispatcher of KV_PEER_PROG. It works like that of rpcgen, but decodes the calls into this
// program's own types (peer_messages.h).

#include <kv.h>

#include <utility>

#include "peers/peer_service.h"
#include "rpc/reply.h"

namespace rkv::peers {
namespace {

bool_t encode_nothing(XDR* /*stream*/, char* /*none*/) { return TRUE; }

template <typename Args, typename Result>
void call(svc_req* request, rpc::XdrRoutine<Args> decode, rpc::XdrRoutine<Result> encode,
          void (PeerService::*procedure)(const Args&, rpc::Reply<Result>)) {
  Args args;
  if (svc_getargs(request->rq_xprt, rpc::untyped(decode), &args) == FALSE) {
    svcerr_decode(request->rq_xprt);
    return;
  }
  auto& service = rpc::context_of<PeerService>(request);
  (service.*procedure)(args, rpc::Reply<Result>(request, encode));
}

}  // namespace

void dispatch_peer_call(svc_req* request, SVCXPRT* transport) {
  switch (request->rq_proc) {
    case NULLPROC:
      svc_sendreply(transport, rpc::untyped<char>(encode_nothing), nullptr);
      return;
    case RPUT:
      return call(request, wire::xdr_rput_args, wire::xdr_rput_result, &PeerService::rput);
    case MEET:
      return call(request, wire::xdr_meet_args, wire::xdr_meet_result, &PeerService::meet);
    case STATE_FILES:
      return call(request, wire::xdr_state_files_args, wire::xdr_state_files_result,
                  &PeerService::state_files);
    case STATE_PART:
      return call(request, wire::xdr_state_part_args, wire::xdr_state_part_result,
                  &PeerService::state_part);
    case HASH_STATE:
      return call(request, wire::xdr_hash_state_args, wire::xdr_hash_state_result,
                  &PeerService::hash_state);
    case CHANGE_LIST:
      return call(request, wire::xdr_change_list_args, wire::xdr_change_list_result,
                  &PeerService::change_list);
    default:
      svcerr_noproc(transport);
  }
}

}  // namespace rkv::peers
