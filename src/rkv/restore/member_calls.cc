#include "rkv/restore/member_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>

#include "client/core/cluster_verdict.h"
#include "client/core/restore_call.h"
#include "model/cluster/cluster.h"
#include "rkv/admin/replica_survey.h"
#include "rkv/io/stop_signals.h"

namespace rkv::cli {
namespace {

constexpr Duration kMemberRetryPause = milliseconds(100);
constexpr int kBalancerTrials = 16;  // connections; chance hides a balancer once in 65,536 at most

std::string way_on_without(ReplicaId missing, const client::ReplicaStatus& status) {
  std::string advice = advice_without_quorum(status, missing);
  if (!advice.empty()) return advice;
  return fmt::format("If it cannot come back now, run 'rkv member remove {}{}' first",
                     missing.value, status.paxos ? "" : " --lost");
}

}  // namespace

MemberCalls::Member MemberCalls::connect(const client::Server& server) {
  Member member{{}, server};
  member.channel = target_.open_channel(server, {timeout_}, loop_, resolver_, logger_);
  return member;
}

// Whether new connections to a server that has answered lead to other members too.
bool MemberCalls::is_balancer(const Member& named) {
  for (int i = 0; i < kBalancerTrials; ++i) {
    Member again = connect(named.server);
    call_once({&again, 1}, {}, std::min(timeout_, kTrialTime));
    if (!again.report.ok()) return false;
    if (again.report.value().member.id != named.report.value().member.id) return true;
  }
  return false;
}

Status MemberCalls::find_members(client::Client& client) {
  const Result<client::ReplicaList> list =
      client.call(client::AskReplicas(), {.timeout = timeout_});
  if (!list.ok()) return list.status();
  const Result<client::ReplicaStatus> meant =
      client.call(client::AskStatus(), {.timeout = timeout_});
  if (!meant.ok()) return meant.status();
  std::vector<Member> named;
  for (const client::Server& server : target_.servers()) named.push_back(connect(server));
  call_once(named, {}, std::min(timeout_, kTrialTime));
  for (const ReplicaAddress& address : list.value().replicas) {
    const auto is_it = [&](const Member& each) {
      return each.report.ok() && each.report.value().member.id == address.id &&
             each.report.value().member.configuration.cluster == meant.value().cluster;
    };
    const auto found = std::ranges::find_if(named, is_it);
    const client::Server own{address.host, address.client_port};
    const bool is_alias = found != named.end() && found->server.name() != own.name() &&
                          (list.value().replicas.size() == 1 || !is_balancer(*found));
    Member& member = members_.emplace_back(connect(is_alias ? found->server : own));
    member.id = address.id;
    call_once({&member, 1}, {}, timeout_);
    if (is_it(member)) continue;
    // A refusal says more than an address that this host does not reach.
    const auto refused = std::ranges::find_if(
        named, [](const Member& each) { return !each.report.ok() && !each.may_pass; });
    if (refused != named.end()) return refused->report.status();
    const Status failure =
        member.report.ok()
            ? Status::unavailable("another replica answers at " + member.server.name())
            : member.report.status();
    if (failure.code() == StatusCode::kInvalid) return failure;
    return failure.with_reason(fmt::format("all members must take part, but {} does not: {}. {}",
                                           name_of(member.id), failure.reason(),
                                           way_on_without(member.id, meant.value())));
  }
  std::ranges::sort(members_, {}, &Member::id);
  return members_.empty() ? Status::unavailable("the server names no member") : Status();
}

void MemberCalls::call_once(std::span<Member> members, const restore::Request& request,
                            Duration timeout) {
  // The loop has not run while rkv read its file. It learns here of connections that have ended.
  pause({});
  std::size_t unanswered = members.size();
  for (Member& member : members) {
    client::send_restore(*member.channel, request, net::EventLoop::read_clock() + timeout,
                         [&member, &unanswered](Result<restore::Report> report, bool may_pass) {
                           member.report = std::move(report);
                           member.may_pass = may_pass;
                           --unanswered;
                         });
  }
  loop_.run_until([&unanswered] { return unanswered == 0; }, kNever);
}

Status MemberCalls::call(std::span<Member> members, const restore::Request& request) {
  const TimePoint end = net::EventLoop::read_clock() + timeout_;
  while (StopSignals::count() == 0) {
    call_once(members, request, timeout_);
    const auto failed = std::ranges::find_if(members, [](auto& each) { return !each.report.ok(); });
    if (failed == members.end()) return {};
    const Status failure = failed->report.status();
    if (!failed->may_pass) return failure;
    if (loop_.now() >= end)
      return failure.with_reason(name_of(failed->id) + ": " + failure.reason());
    pause(kMemberRetryPause);
  }
  return Status::unavailable("it was interrupted");
}

void MemberCalls::pause(Duration time) {
  bool is_over = false;
  loop_.add_timer(net::EventLoop::read_clock() + time, [&is_over] { is_over = true; });
  loop_.run_until([&is_over] { return is_over; }, kNever);
}

}  // namespace rkv::cli
