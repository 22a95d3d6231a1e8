#include "seen_call.h"

#include <cppunit/extensions/HelperMacros.h>
#include <fmt/format.h>

#include <kv.h>

#include <string>

namespace rkv::client {
namespace {

template <typename Opaque>
std::string bytes_of(const Opaque* data, u_int size) {
  return size == 0 ? std::string() : std::string(data, size);
}

OperationId operation_of(const kv_operation_id& id) {
  return {id.client, id.sequence, id.first_outstanding};
}

void note_options(const kv_read_options& options, SeenCall* call) {
  call->consistency = static_cast<int>(options.consistency);
  call->seen = options.seen;
}

// Of its steps, the first one counts; every compare is taken to hold.
SeenCall take_transaction(SVCXPRT* transport) {
  kv_transact_args args{};
  CPPUNIT_ASSERT(svc_getargs(transport, (xdrproc_t)xdr_kv_transact_args, &args));
  SeenCall call{"txn", {}, {}, operation_of(args.operation)};
  note_options(args.options, &call);
  call.steps = args.transaction.then.then_len;
  CPPUNIT_ASSERT(call.steps > 0);
  const kv_step& step = args.transaction.then.then_val[0];
  if (step.kind == KV_STEP_DEL_RANGE) {
    call.value = "del_range";
    svc_freeargs(transport, (xdrproc_t)xdr_kv_transact_args, &args);
    return call;
  }
  const kv_key& key = step.kind == KV_STEP_INCR ? step.kv_step_u.incr.key : step.kv_step_u.get.key;
  call.key = bytes_of(key.kv_key_val, key.kv_key_len);
  call.value = step.kind == KV_STEP_INCR ? "incr" : "get";
  CPPUNIT_ASSERT(step.kind == KV_STEP_INCR || step.kind == KV_STEP_GET);
  svc_freeargs(transport, (xdrproc_t)xdr_kv_transact_args, &args);
  return call;
}

}  // namespace

SeenCall decode_seen_call(svc_req* request, SVCXPRT* transport) {
  SeenCall call;
  switch (request->rq_proc) {
    case PUT: {
      kv_put_args args{};
      CPPUNIT_ASSERT(svc_getargs(transport, (xdrproc_t)xdr_kv_put_args, &args));
      call = {"put", bytes_of(args.key.kv_key_val, args.key.kv_key_len),
              bytes_of(args.value.kv_value_val, args.value.kv_value_len),
              operation_of(args.operation)};
      svc_freeargs(transport, (xdrproc_t)xdr_kv_put_args, &args);
      break;
    }
    case GET: {
      kv_get_args args{};
      CPPUNIT_ASSERT(svc_getargs(transport, (xdrproc_t)xdr_kv_get_args, &args));
      call = {"get", bytes_of(args.key.kv_key_val, args.key.kv_key_len), {}, {}};
      if (args.extension.revision == 1) {
        note_options(args.extension.kv_get_extension_u.options, &call);
        call.has_options = true;
      }
      call.wants_missing_position = args.extension.revision != 0;
      svc_freeargs(transport, (xdrproc_t)xdr_kv_get_args, &args);
      break;
    }
    case DEL: {
      kv_del_args args{};
      CPPUNIT_ASSERT(svc_getargs(transport, (xdrproc_t)xdr_kv_del_args, &args));
      call = {"del",
              bytes_of(args.key.kv_key_val, args.key.kv_key_len),
              {},
              operation_of(args.operation)};
      call.wants_missing_position = args.extension.revision != 0;
      svc_freeargs(transport, (xdrproc_t)xdr_kv_del_args, &args);
      break;
    }
    case TXN:
      call = take_transaction(transport);
      break;
    case RANGE: {
      kv_range_args args{};
      CPPUNIT_ASSERT(svc_getargs(transport, (xdrproc_t)xdr_kv_range_args, &args));
      call = {"range", bytes_of(args.token.kv_token_val, args.token.kv_token_len), {}, {}};
      note_options(args.options, &call);
      call.one_page = args.one_page != FALSE;
      svc_freeargs(transport, (xdrproc_t)xdr_kv_range_args, &args);
      break;
    }
    case REPLICAS:
      call.what = "replicas";
      break;
    case SESSION:
      call.what = "session";
      break;
    case MEMBERS:
      call.what = "members";
      break;
    case CHANGE_MEMBERS: {
      kv_change_members_args args{};
      CPPUNIT_ASSERT(svc_getargs(transport, (xdrproc_t)xdr_kv_change_members_args, &args));
      call = {"change", fmt::format("{} {}", static_cast<int>(args.kind), args.id), {}, {}};
      call.value = fmt::format("{}:{}:{}", args.address.host, args.address.client_port,
                               args.address.peer_port);
      svc_freeargs(transport, (xdrproc_t)xdr_kv_change_members_args, &args);
      break;
    }
    default: {
      kv_status_args args{};
      const bool is_status = request->rq_proc == STATUS &&
                             svc_getargs(transport, (xdrproc_t)xdr_kv_status_args, &args);
      call.what = "status";
      if (is_status && args.state_hash == FALSE) call.value = "plain";
      break;
    }
  }
  return call;
}

}  // namespace rkv::client
