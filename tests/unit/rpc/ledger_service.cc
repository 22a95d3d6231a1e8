// Compiled alone: the fuzzers link it without the unit tests.

#include "unit/rpc/ledger_service.h"

#include <cstdlib>
#include <cstring>
#include <iterator>
#include <utility>

using rkv::rpc::context_of;
using rkv::rpc::Ledger;

namespace {

// Any amounts may come.
std::int64_t add(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
}

std::int64_t sum_of(const ledger_add_args& args) {
  std::int64_t sum = 0;
  for (u_int i = 0; i < args.entries.entries_len; ++i) {
    sum = add(sum, args.entries.entries_val[i].amount);
  }
  return sum;
}

std::optional<Ledger::Caller> caller_of(const svc_req* request) {
  if (request->rq_cred.oa_flavor != AUTH_SYS) return std::nullopt;
  const auto* said = static_cast<const authunix_parms*>(request->rq_clntcred);
  return Ledger::Caller{said->aup_machname,
                        said->aup_uid,
                        said->aup_gid,
                        {said->aup_gids, said->aup_gids + said->aup_len}};
}

}  // namespace

// rpcgen's dispatcher does not clear the result, and frees it whatever the procedure returns.

extern "C" bool_t add_2_svc(ledger_add_args* args, ledger_add_result* result, svc_req* request) {
  std::memset(result, 0, sizeof *result);
  Ledger& ledger = context_of<Ledger>(request);
  ++ledger.calls;
  ledger.caller = caller_of(request);
  ledger.balance = add(ledger.balance, sum_of(*args));
  result->status = LEDGER_OK;
  result->ledger_add_result_u.balance = ledger.balance;
  return TRUE;
}

extern "C" bool_t add_later_2_svc(ledger_add_args* args, ledger_add_result* result,
                                  svc_req* request) {
  std::memset(result, 0, sizeof *result);
  Ledger& ledger = context_of<Ledger>(request);
  ++ledger.calls;
  ledger.waiting.push_back({{request, xdr_ledger_add_result}, sum_of(*args)});
  return FALSE;
}

extern "C" bool_t echo_2_svc(ledger_entry* entry, ledger_entry* result, svc_req* request) {
  ++context_of<Ledger>(request).calls;
  *result = *entry;
  entry->note = {};  // moved out: the dispatcher frees it with the result
  if (result->amount == Ledger::kUnencodable) {
    std::free(result->note.note_val);
    result->note.note_val = static_cast<char*>(std::calloc(1, LEDGER_NOTE_MAX + 1));
    result->note.note_len = LEDGER_NOTE_MAX + 1;
  }
  return TRUE;
}

extern "C" bool_t forget_2_svc(void* /*nothing*/, void* /*result*/, svc_req* request) {
  ++context_of<Ledger>(request).calls;
  const rkv::rpc::ReplyToken dropped(request);
  return FALSE;
}

extern "C" int ledger_prog_2_freeresult(SVCXPRT* /*transport*/, xdrproc_t routine, caddr_t result) {
  xdr_free(routine, result);
  return TRUE;
}

extern "C" bool_t balance_3_svc(void* /*nothing*/, quad_t* result, svc_req* request) {
  *result = context_of<Ledger>(request).balance;
  return TRUE;
}

extern "C" int ledger_prog_3_freeresult(SVCXPRT* /*transport*/, xdrproc_t routine, caddr_t result) {
  xdr_free(routine, result);
  return TRUE;
}

void rkv::rpc::Ledger::answer(std::size_t index) {
  const auto position = std::next(waiting.begin(), static_cast<std::ptrdiff_t>(index));
  Waiting one = std::move(*position);
  waiting.erase(position);
  balance = add(balance, one.amount);
  ledger_add_result result{};
  result.status = LEDGER_OK;
  result.ledger_add_result_u.balance = balance;
  one.reply.send(result);
}
