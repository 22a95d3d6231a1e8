#include "client/status_query.h"

#include <kv.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/log.h"
#include "client/client_wire.h"
#include "client/outcome.h"
#include "net/event_loop.h"
#include "net/resolver.h"
#include "rpc/channel.h"

namespace rkv::client {
namespace {

constexpr rpc::Procedure<kv_status_args, kv_status_result> kStatusProcedure = {
    KV_PROG, KV_V1, STATUS, xdr_kv_status_args, xdr_kv_status_result};
constexpr rpc::Procedure<kv_members_args, kv_members_result> kMembersProcedure = {
    KV_PROG, KV_V1, MEMBERS, xdr_kv_members_args, xdr_kv_members_result};

// Makes one call to each server. Returns the converted results, in the order of the servers.
template <typename T, typename Args, typename Results>
std::vector<Result<T>> ask_all(const rpc::Procedure<Args, Results>& procedure, const Args& args,
                               Result<T> (*read)(const Results&, const std::string&),
                               const std::vector<Server>& servers, Duration timeout,
                               const Route& route) {
  std::vector<Result<T>> results(servers.size(), Result<T>(Status::unavailable("no answer")));
  std::size_t waiting = servers.size();
  NullLogger logger;
  net::EventLoop loop;
  net::Resolver resolver(loop);
  const Duration connect_timeout = std::min(rpc::ChannelOptions().connect_timeout, timeout);
  const TimePoint deadline = net::EventLoop::read_clock() + timeout;

  // Declared last, so that the channels are destroyed first: their callbacks use the variables
  // above.
  std::vector<std::unique_ptr<rpc::CallChannel>> channels;
  for (std::size_t i = 0; i < servers.size(); ++i) {
    channels.push_back(open_channel(servers[i], route, connect_timeout, loop, resolver, logger));
    channels.back()->call<Args, Results>(procedure, args, deadline,
                                         [&results, &waiting, read, i, name = servers[i].name()](
                                             const rpc::CallOutcome& outcome, Results& result) {
                                           --waiting;
                                           results[i] = outcome.answered()
                                                            ? read(result, name)
                                                            : failure_of(outcome, Effect::kReads);
                                         });
  }
  // Every call ends by its deadline, so the loop needs none.
  loop.run_until([&waiting] { return waiting == 0; }, kNever);
  return results;
}

}  // namespace

std::vector<Result<ReplicaStatus>> ask_status(const std::vector<Server>& servers, bool state_hash,
                                              Duration timeout, const Route& route) {
  kv_status_args args{};
  args.state_hash = state_hash ? TRUE : FALSE;
  return ask_all(kStatusProcedure, args, status_of, servers, timeout, route);
}

Result<Members> ask_members(const std::vector<Server>& servers, Duration timeout,
                            const Route& route) {
  Result<Members> newest = Status::unavailable("no server was named");
  std::string reasons;
  for (Result<Members>& each :
       ask_all(kMembersProcedure, kv_members_args{}, members_of, servers, timeout, route)) {
    if (!each.ok()) {
      reasons += (reasons.empty() ? "" : "; ") + each.status().reason();
      if (!newest.ok()) newest = Status(each.status().code(), reasons);
      continue;
    }
    // One replica may know before another one that a list is known to a majority.
    const auto age = [](const Members& members) {
      return std::pair(members.slot, members.finished);
    };
    if (!newest.ok() || age(each.value()) > age(newest.value())) newest = std::move(each);
  }
  return newest;
}

}  // namespace rkv::client
