#include "server/peers/join_call.h"

#include <kv.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "os/net/resolver.h"
#include "rpc/channel.h"
#include "server/wire/wire.h"

namespace rkv::peers {
namespace {

constexpr rpc::Procedure<kv_join_args, kv_join_result> kJoin = {
    KV_PROG, KV_V1, JOIN, xdr_kv_join_args, xdr_kv_join_result};
constexpr rpc::Procedure<kv_greet_args, kv_greet_result> kGreet = {
    KV_PROG, KV_V1, GREET, xdr_kv_greet_args, xdr_kv_greet_result};
constexpr Duration kPause = milliseconds(200);  // between two rounds of attempts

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
  if (outcome.error.re_status == RPC_AUTHERROR) return Status::invalid(outcome.reason);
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
  if (ok.extension.revision == 1) joined.level = ok.extension.kv_join_extension_u.features;
  joined.members = {ok.slot, list_from_wire(ok.list)};
  const Status valid = joined.members.list.validate();
  if (!valid.ok()) return Status::unavailable("its member list is wrong: " + valid.reason());
  return joined;
}

Result<HostStanding> standing_of(const rpc::CallOutcome& outcome, const kv_greet_result& result) {
  if (!outcome.answered()) return Status::unavailable(outcome.reason);
  if (result.status != KV_OK) {
    return Status::unavailable("it refuses: " +
                               printable(result.kv_greet_result_u.failure.reason, KV_REASON_MAX));
  }
  const kv_greet_ok& ok = result.kv_greet_result_u.ok;
  const auto kind = rpc::number_of(ok.kind);
  if (kind < KV_HOST_EMPTY || kind > KV_HOST_REPLICA) {
    return Status::unavailable("its answer is one of a later release");
  }
  HostStanding standing;
  standing.kind = static_cast<HostStanding::Kind>(kind);
  standing.name = printable(ok.name, KV_REASON_MAX);
  std::memcpy(standing.disk.bytes.data(), ok.disk, sizeof ok.disk);
  std::memcpy(standing.cluster.bytes.data(), ok.cluster, sizeof ok.cluster);
  standing.slot = ok.slot;
  return standing;
}

kv_join_args join_args_of(ReplicaId id, const DiskId& disk) {
  kv_join_args args{};
  args.id = id.value;
  args.extension = {1, {kOwnRelease}};
  std::memcpy(args.disk, disk.bytes.data(), disk.bytes.size());
  return args;
}

void send_join(rpc::Channel& channel, const kv_join_args& args, TimePoint deadline, JoinDone done) {
  channel.call<kv_join_args, kv_join_result>(
      kJoin, args, deadline,
      [done = std::move(done)](const rpc::CallOutcome& outcome, kv_join_result& result) {
        done(result_of(outcome, result));
      });
}

// One attempt. Fails with kInvalid if another one would fail in the same way.
Result<Joined> ask(rpc::Channel& channel, const kv_join_args& args, TimePoint deadline,
                   net::EventLoop& loop) {
  // The callback may run when the function has ended.
  const auto joined = std::make_shared<std::optional<Result<Joined>>>();
  send_join(channel, args, deadline,
            [joined](Result<Joined> answer) { joined->emplace(std::move(answer)); });
  loop.run_until([&joined] { return joined->has_value(); }, deadline + kPause);
  return joined->has_value() ? std::move(**joined) : Status::unavailable("no answer");
}

struct AskedMember {
  std::unique_ptr<rpc::Channel> channel;
  Status failure;  // of the last attempt
};

Status failure_of_all(const std::vector<AskedMember>& members) {
  StatusCode code = StatusCode::kUnavailable;
  std::string reasons;
  for (const auto& [channel, failure] : members) {
    if (failure.ok()) continue;
    if (failure.code() == StatusCode::kInvalid) code = failure.code();
    reasons += (reasons.empty() ? "at " : "; at ") + channel->name() + ": " + failure.reason();
  }
  return {code, "cannot join the cluster " + reasons};
}

}  // namespace

Result<Joined> join(const std::vector<net::HostPort>& members, ReplicaId id, const DiskId& disk,
                    Duration time_max, const rpc::ChannelTls& tls, net::EventLoop& loop,
                    Logger& logger) {
  rpc::ChannelOptions options;
  options.tls = tls;
  net::Resolver resolver(loop);
  std::vector<AskedMember> asked;
  asked.reserve(members.size());
  for (const auto& [host, port] : members) {
    asked.push_back(
        {std::make_unique<rpc::Channel>(loop, resolver, logger, host, port, options), Status()});
  }
  const kv_join_args args = join_args_of(id, disk);
  const auto now = net::EventLoop::read_clock;
  const TimePoint deadline = now() + time_max;
  // A member that hangs must leave time for the others.
  const Duration share{time_max.ns / static_cast<std::int64_t>(members.size())};
  for (bool is_first_round = true;; is_first_round = false) {
    for (auto& [channel, failure] : asked) {
      if (!is_first_round && now() >= deadline) break;
      Result<Joined> joined = ask(*channel, args, std::min(deadline, now() + share), loop);
      if (joined.ok()) return joined;
      failure = joined.status();
    }
    Status failure = failure_of_all(asked);
    if (failure.code() == StatusCode::kInvalid || now() + kPause >= deadline) return failure;
    if (is_first_round) {
      logger.info("{}; trying again for up to {} s", failure.reason(), time_max.ms() / 1000);
    }
    loop.run_until([] { return false; }, now() + kPause);
  }
}

void ask_for_members(rpc::Channel& channel, ReplicaId id, const DiskId& disk, TimePoint deadline,
                     JoinDone done) {
  send_join(channel, join_args_of(id, disk), deadline, std::move(done));
}

void apply(rpc::Channel& channel, const Application& application, TimePoint deadline,
           JoinDone done) {
  const auto& [name, disk, cluster, slot, lease_ms] = application;
  kv_join_args args = join_args_of({}, disk);
  args.extension.revision = 2;
  kv_named_join& named = args.extension.kv_join_extension_u.named;
  named = {kOwnRelease,
           {wire::string_to_wire(name.host), name.client_port, name.peer_port},
           {},
           slot,
           lease_ms};
  std::memcpy(named.cluster, cluster.bytes.data(), sizeof named.cluster);
  send_join(channel, args, deadline, std::move(done));
}

void greet(rpc::Channel& channel, const Greeting& greeting, TimePoint deadline,
           std::function<void(Result<HostStanding> standing)> done) {
  kv_greet_args args{};
  args.founder = wire::string_to_wire(greeting.founder);
  channel.call<kv_greet_args, kv_greet_result>(
      kGreet, args, deadline,
      [done = std::move(done)](const rpc::CallOutcome& outcome, kv_greet_result& result) {
        done(standing_of(outcome, result));
      });
}

}  // namespace rkv::peers
