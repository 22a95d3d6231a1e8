#include "peers/join_call.h"

#include <kv.h>

#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "rpc/channel.h"
#include "wire/wire.h"

namespace rkv::peers {
namespace {

constexpr rpc::Procedure<kv_join_args, kv_join_result> kJoin = {
    KV_PROG, KV_V1, JOIN, xdr_kv_join_args, xdr_kv_join_result};
constexpr Duration kPause = milliseconds(200);  // between two attempts

MemberList list_from_wire(const kv_member_list& wire) {
  MemberList list;
  list.after = wire.after;
  list.last_id = {wire.last_id};
  list.leader = {wire.leader};
  for (u_int i = 0; i < wire.members.members_len; ++i) {
    const kv_member& each = wire.members.members_val[i];
    Member member;
    member.address = {{each.id},
                      each.host,
                      static_cast<std::uint16_t>(each.client_port),
                      static_cast<std::uint16_t>(each.peer_port)};
    std::memcpy(member.disk.bytes.data(), each.disk, member.disk.bytes.size());
    member.votes = each.votes == TRUE;
    member.replaces = {each.replaces};
    list.members.push_back(std::move(member));
  }
  return list;
}

Result<Joined> result_of(const rpc::CallOutcome& outcome, const kv_join_result& result) {
  if (outcome.error.re_status == RPC_PROCUNAVAIL) {
    return Status::unavailable("it runs an older version, which takes no new replicas");
  }
  if (!outcome.answered()) return Status::unavailable(outcome.reason);
  if (result.status != KV_OK) {
    const std::string reason = "it refuses: " + std::string(result.kv_join_result_u.failure.reason);
    const bool is_final = result.status == KV_DENIED || result.status == KV_INVALID;
    return is_final ? Status::invalid(reason) : Status::unavailable(reason);
  }
  const kv_join_ok& ok = result.kv_join_result_u.ok;
  Joined joined;
  std::memcpy(joined.cluster.bytes.data(), ok.cluster, joined.cluster.bytes.size());
  joined.id = {ok.id};
  joined.replication = static_cast<Replication>(rpc::number_of(ok.replication));
  joined.lease_ms = ok.lease_ms;
  joined.members = {ok.slot, list_from_wire(ok.list)};
  const Status valid = joined.members.list.validate();
  if (!valid.ok()) return Status::unavailable("its member list is wrong: " + valid.reason());
  return joined;
}

// One attempt. Fails with kInvalid if another one would fail in the same way.
Result<Joined> ask(rpc::Channel& channel, const kv_join_args& args, TimePoint deadline,
                   net::EventLoop& loop) {
  // The callback may run when the function has ended.
  const auto joined = std::make_shared<std::optional<Result<Joined>>>();
  channel.call<kv_join_args, kv_join_result>(
      kJoin, args, deadline, [joined](const rpc::CallOutcome& outcome, kv_join_result& result) {
        joined->emplace(result_of(outcome, result));
      });
  loop.run_until([&joined] { return joined->has_value(); }, deadline + kPause);
  return joined->has_value() ? std::move(**joined) : Status::unavailable("no answer");
}

}  // namespace

Result<Joined> join(const std::string& host, std::uint16_t port, ReplicaId id, const DiskId& disk,
                    Duration time_max, net::EventLoop& loop, Logger& logger) {
  net::Resolver resolver(loop);
  rpc::Channel channel(loop, resolver, logger, host, port, {});
  kv_join_args args{};
  args.id = id.value;
  std::memcpy(args.disk, disk.bytes.data(), disk.bytes.size());
  const TimePoint deadline = net::EventLoop::read_clock() + time_max;
  Result<Joined> joined = ask(channel, args, deadline, loop);
  while (!joined.ok() && joined.status().code() != StatusCode::kInvalid &&
         net::EventLoop::read_clock() + kPause < deadline) {
    loop.run_until([] { return false; }, net::EventLoop::read_clock() + kPause);
    joined = ask(channel, args, deadline, loop);
  }
  if (joined.ok()) return joined;
  return Status(joined.status().code(),
                "cannot join the cluster at " + channel.name() + ": " + joined.status().reason());
}

}  // namespace rkv::peers
