#include "server/service/client_service.h"

#include <string>
#include <type_traits>
#include <utility>

#include "rpc/datagram.h"
#include "rpc/reply.h"
#include "server/service/client_call.h"
#include "server/service/client_metrics.h"
#include "server/service/needs.h"
#include "server/service/procedures.h"
#include "server/service/zone_refusal.h"
#include "server/wire/wire.h"

extern "C" void kv_prog_1(svc_req* request, SVCXPRT* transport);
extern "C" void kv_prog_2(svc_req* request, SVCXPRT* transport);

namespace rkv::service {
namespace {

// A row of procedures.h.
template <std::uint32_t kNumber>
struct Procedure;

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types and names
#define RKV_DESCRIBE(number, name, Args, WireResult, handler, traits, rights)           \
  template <>                                                                           \
  struct Procedure<number> {                                                            \
    using Result = WireResult;                                                          \
    static constexpr const char* kName = #number;                                       \
    static constexpr const char* kNameInMetrics = #name;                                \
    static constexpr auto kRoutine = xdr_##WireResult;                                  \
    static constexpr auto kArms = &WireResult::WireResult##_u;                          \
    static constexpr auto kHandler = &handler;                                          \
    static constexpr unsigned kTraits = traits;                                         \
    static access::Needs needs_of([[maybe_unused]] const Args& args) { return rights; } \
  };
// NOLINTEND(bugprone-macro-parentheses)
RKV_PROCEDURES(RKV_DESCRIBE, RKV_DESCRIBE, RKV_DESCRIBE)
#undef RKV_DESCRIBE

// Sets the replies of a procedure for a server that is overloaded or stopping, and for a call or an
// answer that does not fit a datagram.
template <std::uint32_t kNumber>
void set_replies(rpc::Server& server, std::uint32_t version, ReplicaId replica) {
  using Row = Procedure<kNumber>;
  const xdrproc_t routine = rpc::untyped(Row::kRoutine);
  typename Row::Result result{};
  kv_failure& failure = (result.*Row::kArms).failure;
  std::string busy = "this replica takes no more calls now: too many are waiting";
  result.status = KV_BUSY;
  failure = wire::failure_to_wire(busy, replica);
  server.set_overload_reply(KV_PROG, version, kNumber, routine, &result);

  std::string stopping = "this replica takes no more calls now: it is stopping";
  failure = wire::failure_to_wire(stopping, replica);
  if (version != KV_V1) failure.extension = {3, {.cause = KV_CAUSE_STOPPING}};
  server.set_stop_reply(KV_PROG, version, kNumber, routine, &result);

  using enum rpc::Server::DatagramReply;
  constexpr bool kIsShort = (Row::kTraits & kShortResult) != 0;
  std::string too_long = "the call " + std::string(kIsShort ? "" : "or its answer ") +
                         "is longer than the " + std::to_string(rpc::kDatagramSizeMax) +
                         " bytes that go over UDP";
  result.status = KV_USE_TCP;
  failure = wire::failure_to_wire(too_long, replica);
  server.set_datagram_reply(KV_PROG, version, kNumber, kIsShort ? kCallTooLong : kOrResultsTooLong,
                            routine, &result);
}

template <std::uint32_t kNumber>
void add_procedure(rpc::Server& server, CallCounts& counts, ReplicaId replica, bool has_rules) {
  using Row = Procedure<kNumber>;
  counts.add_procedure(kNumber, Row::kNameInMetrics);
  for (const std::uint32_t version : {KV_V1, KV_V2}) {
    set_replies<kNumber>(server, version, replica);
    if ((Row::kTraits & kUrgent) != 0) server.make_urgent(KV_PROG, version, kNumber);
    // Access rules allow no write over UDP, and a remembered reply would pass them by.
    if ((Row::kTraits & kRemembered) != 0 && !has_rules) {
      server.remember_duplicates(KV_PROG, version, kNumber);
    }
  }
}

// Runs the handler of a call that is admitted. It clears the result, because the dispatcher
// frees it in any case. It takes over the duty to answer, and returns FALSE: the answer is sent
// later.
template <std::uint32_t kNumber, typename Args, typename WireResult>
bool_t serve(const Args& args, WireResult* result, svc_req* request) {
  using Row = Procedure<kNumber>;
  using Handler = decltype(Row::kHandler);
  *result = {};
  auto& service = rpc::context_of<ClientService>(request);
  api::Requests& requests = service.requests();
  const Cluster& cluster = requests.cluster();
  rpc::Reply<WireResult> reply(request, Row::kRoutine);
  const api::Authorizer& authorizer = requests.authorizer();
  const bool is_open = (Row::kTraits & kOpenToPublic) != 0 && !authorizer.has_rules() &&
                       reply.transport() == net::Transport::kTcp;
  Status admitted;
  if (!is_open && authorizer.restricts(reply.sender())) {
    access::Needs needed = Row::needs_of(args);
    if (*needed.procedure == '\0') needed.procedure = Row::kName;
    if (authorizer.has_rules()) {
      admitted = requests.authorize(caller_of(reply), needed);
    } else if (!authorizer.check(caller_of(reply), needed).ok()) {
      service.refuse_address(std::move(reply).token(), needed);
      return FALSE;
    }
  }
  if (admitted.ok() && (Row::kTraits & kAlwaysServed) == 0) admitted = requests.admit();
  if (!admitted.ok()) {
    send_failure(reply, Row::kArms, admitted, cluster.self);
    return FALSE;
  }
  if constexpr ((Row::kTraits & kHasAdminForm) != 0) {
    const access::Needs used = Row::needs_of(args);
    if (used.standing == Standing::kAdmin)
      requests.audit().log_admin(caller_of(reply), used.procedure);
  }
  if constexpr (!std::is_member_function_pointer_v<Handler>) {
    Row::kHandler(requests, args, std::move(reply));
  } else if constexpr (std::is_invocable_v<Handler, StatusService&, Args, decltype(reply)>) {
    (service.status().*Row::kHandler)(args, std::move(reply));
  } else if constexpr (std::is_invocable_v<Handler, RecentService&, Args, decltype(reply)>) {
    (service.recent().*Row::kHandler)(args, std::move(reply));
  } else if constexpr (std::is_invocable_v<Handler, TraceService&, Args, decltype(reply)>) {
    (service.traces().*Row::kHandler)(args, std::move(reply));
  } else if constexpr (std::is_invocable_v<Handler, RestoreService&, Args, decltype(reply)>) {
    (service.restores().*Row::kHandler)(args, std::move(reply));
  } else if (service.members()) {
    (*service.members().*Row::kHandler)(args, std::move(reply));
  } else {
    send_failure(reply, Row::kArms,
                 needs("paxos, 2pc or forward", "members", "edit the replicas file", cluster),
                 cluster.self);
  }
  return FALSE;
}

}  // namespace

ClientService::ClientService(api::Requests& requests, rpc::Server& server, Metrics& metrics,
                             net::EventLoop& loop, const access::AccessRules* access)
    : requests_(requests),
      counts_(server, metrics),
      status_(requests, metrics, loop),
      recent_(requests, metrics, loop),
      traces_(requests, loop) {
  add_client_metrics(server, requests, metrics);
  server.add_program(KV_PROG, KV_V1, kv_prog_1, this);
  server.add_program(KV_PROG, KV_V2, kv_prog_2, this);
#define RKV_ADD(number, ...) \
  add_procedure<number>(server, counts_, requests.cluster().self, access != nullptr);
  RKV_PROCEDURES(RKV_ADD, RKV_ADD, RKV_ADD)
#undef RKV_ADD
  if (access != nullptr) requests.authorizer().enforce(*access);
  add_access_metrics(requests, metrics);
}

void ClientService::enforce(net::Zones& zones) {
  zones_ = &zones;
  requests_.authorizer().enforce(zones);
}

// The keys of `needs` refer to the arguments, which end with the call. Zones do not look at them.
void ClientService::refuse_address(rpc::ReplyToken token, const access::Needs& needs) {
  refuse_for_zone(std::move(token), *zones_, requests_.cluster().self,
                  [this, kept = access::Needs{needs.procedure, needs.standing}](
                      const api::Caller& caller) { return requests_.authorize(caller, kept); });
}

// rpcgen's dispatcher calls these functions.
extern "C" {

// The way of a PUT (docs/put.txt). serve() checks the caller's rights, and put() in
// client_writes.cc hands the write to api::Requests. replica::Manager gives it to Paxos or 2PC,
// whose phases go to the peers as RPUT calls. This function returns long before that, with FALSE:
// the dispatcher then sends nothing. The reply leaves when the write is durable and applied.
bool_t put_1_svc(kv_put_args* args, kv_put_result* result, svc_req* request) {
  return serve<PUT>(*args, result, request);
}

// The way of a GET. serve() checks the caller's rights, and get() in client_reads.cc hands the read
// to api::Requests. replica::Manager asks the protocol when its own state is recent enough, and
// then reads the key there. Under paxos a follower asks the leader for that, by an RPUT. Nothing is
// written. The reply is deferred, as that of a PUT.
bool_t get_1_svc(kv_get_args* args, kv_get_result* result, svc_req* request) {
  return serve<GET>(*args, result, request);
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types
#define RKV_DEFINE_SVC(function, number, Args, WireResult)            \
  bool_t function(Args* args, WireResult* result, svc_req* request) { \
    return serve<number>(*args, result, request);                     \
  }
// NOLINTEND(bugprone-macro-parentheses)
#define RKV_DEFINE_1(number, name, Args, WireResult, ...) \
  RKV_DEFINE_SVC(name##_1_svc, number, Args, WireResult)
#define RKV_DEFINE_2(number, name, Args, WireResult, ...) \
  RKV_DEFINE_SVC(name##_2_svc, number, Args, WireResult)
RKV_PROCEDURES(RKV_SKIP_ROW, RKV_DEFINE_1, RKV_DEFINE_1)
RKV_PROCEDURES(RKV_DEFINE_2, RKV_DEFINE_2, RKV_DEFINE_2)
#undef RKV_DEFINE_2
#undef RKV_DEFINE_1
#undef RKV_DEFINE_SVC

int kv_prog_1_freeresult(SVCXPRT* /*transport*/, xdrproc_t routine, caddr_t result) {
  xdr_free(routine, result);
  return TRUE;
}

int kv_prog_2_freeresult(SVCXPRT* transport, xdrproc_t routine, caddr_t result) {
  return kv_prog_1_freeresult(transport, routine, result);
}

}  // extern "C"

}  // namespace rkv::service
