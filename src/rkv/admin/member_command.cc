#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/json.h"
#include "base/security_counters.h"
#include "client/core/client.h"
#include "client/status/status_query.h"
#include "model/cluster/election_times.h"
#include "os/net/event_loop.h"
#include "rkv/admin/member_change.h"
#include "rkv/admin/replica_survey.h"
#include "rkv/admin/status_report.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

using client::MemberChange;

constexpr Duration kAskEvery = milliseconds(200);
constexpr Duration kAskTime = seconds(1);
constexpr int kRestartPauses = 5;
// For changes that need nothing from a person meanwhile.
constexpr Duration kWaitingTime = seconds(30);
constexpr const char* kRejoinNote =
    "if its host runs with --name, it joins again once its directory is emptied, unless you take\n"
    "it out of the members' --join or revoke its certificate\n";

std::string_view state_of(const Member& member) {
  if (member.votes) return "votes";
  return member.has_joined() ? "receives the state" : "has not joined";
}

Json members_json(const client::Members& members) {
  Json list = Json::array();
  for (const Member& member : members.list.members) {
    Json one;
    one["id"] = member.address.id.value;
    one["host"] = member.address.host;
    one["client_port"] = member.address.client_port;
    one["peer_port"] = member.address.peer_port;
    one["joined"] = member.has_joined();
    one["votes"] = member.votes;
    one["replaces"] = member.replaces == ReplicaId{} ? Json() : Json(member.replaces.value);
    list.push_back(std::move(one));
  }
  Json json;
  json["members"] = std::move(list);
  json["finished"] = members.finished;
  json["slot"] = members.slot;
  json["leader"] = members.leader == ReplicaId{} ? Json() : Json(members.leader.value);
  return json;
}

// `witness`: the status of the server that has told the members.
std::string members_text(const client::Members& members,
                         const Result<client::ReplicaStatus>& witness, OutputFormat format) {
  std::vector<std::vector<std::string>> table = {{"id", "address", "peer-port", "state"}};
  for (const Member& member : members.list.members) {
    const auto& [id, host, client_port, peer_port] = member.address;
    std::string state(state_of(member));
    if (member.replaces != ReplicaId{}) {
      state += fmt::format(", will replace {}", member.replaces.value);
    }
    const std::string_view trouble = witness.ok() ? trouble_of_peer(witness.value(), id) : "";
    if (member.has_joined() && !trouble.empty()) state += fmt::format(" ({})", trouble);
    table.push_back({std::to_string(id.value), client::Server{host, client_port}.name(),
                     std::to_string(peer_port), std::move(state)});
  }
  return render_table(table, format) + (members.finished ? "the last change is finished\n"
                                                         : "the last change is not finished yet\n");
}

ExitStatus run_member_list(const Options& options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report("member list", client.status());
  const Result<client::Members> members =
      client.value()->call(client::AskMembers(), options.call());
  if (!members.ok()) return report("member list", members.status());
  if (options.format == OutputFormat::kJson) {
    write_output(to_text(members_json(members.value())));
  } else {
    const auto witness = client.value()->call(client::AskStatus(),
                                              {.timeout = std::min(options.timeout, kTrialTime)});
    write_output(members_text(members.value(), witness, options.format));
  }
  return kExitOk;
}

// The servers that were named and the members of the newest list, so that a change may also concern
// the server that was named.
class ClusterWatch final : public ChangeWatch {
 public:
  ClusterWatch(const Cluster& cluster, const Options& options)
      : named_(cluster.target), target_(named_), options_(options) {
    client::await_an_address(named_, options.timeout);
  }

  Result<client::Members> ask() override {
    Result<client::Members> members = client::ask_members(target_, kAskTime);
    if (members.ok()) target_ = named_.with_replicas(members.value().list.addresses());
    return members;
  }
  // A single replica that is moved may answer only at its new address.
  void also_ask(const ReplicaAddress& address) {
    named_ = target_ = target_.with_replicas({address});
  }
  void show(const std::string& text) override {
    if (options_.format == OutputFormat::kJson) return;
    write_done(text + "\n");
    flush_output();
  }
  bool pause() override {
    if (net::EventLoop::read_clock() + kAskEvery > deadline_) return false;
    std::this_thread::sleep_for(std::chrono::nanoseconds(kAskEvery.ns));
    return true;
  }

  void set_deadline(TimePoint deadline) { deadline_ = deadline; }
  const client::Target& target() const { return target_; }

 private:
  client::Target named_;
  client::Target target_;
  const Options& options_;
  TimePoint deadline_ = kNever;
};

// The member that a new replica asks for its place: the leader, if it stays.
std::string server_to_join(const client::Members& members, ReplicaId leaves) {
  std::string found;
  for (const Member& member : members.list.members) {
    const auto& [id, host, client_port, peer_port] = member.address;
    if (!member.votes || id == leaves) continue;
    if (found.empty() || id == members.leader) found = client::Server{host, client_port}.name();
  }
  return found;
}

// The options of rkvd that a new replica must share with this member, each with a blank before it.
// Empty for the defaults.
std::string timing_options(const client::ReplicaStatus& status) {
  if (status.twopc && status.twopc->coordinator != ReplicaId{}) {
    return fmt::format(" --coordinator {}", status.twopc->coordinator.value);
  }
  const auto election_ms = counter_of(status, kElectionCounter);
  if (!election_ms || *election_ms == kDefaultElectionMs) return {};
  std::string text = fmt::format(" --election-ms {}", *election_ms);
  if (const auto most = *election_ms / kHeartbeatsPerElection; most < kDefaultHeartbeatMs) {
    text += fmt::format(" --heartbeat-ms {}", most);
  }
  if (*election_ms > kDefaultRequestTimeoutMs) {
    text += fmt::format(" --request-timeout-ms {}", *election_ms);
  }
  return text;
}

// The same for TLS and access rules. A member has these counters only with those options.
std::string protection_options(const client::ReplicaStatus& status) {
  const bool has_tls = counter_of(status, kPlainCounter).has_value();
  const bool has_rules = counter_of(status, kAccessRulesCounter).has_value();
  const auto bits = counter_of(status, kTlsOptionsCounter);
  const auto with = [&bits](std::uint64_t bit, const char* words, const char* otherwise = "") {
    return (bits.value_or(0) & bit) != 0 ? words : otherwise;
  };
  const char* const other_mode = bits ? "offer" : "MODE";
  std::string text;
  if (has_tls) {
    text = fmt::format(" \\\n    --tls {} --cert FILE --key FILE --ca FILE{}{}{}",
                       with(kWithTlsRequired, "require", other_mode), with(kWithCrl, " --crl FILE"),
                       with(kWithClientCertificate, " --client-cert require"),
                       with(kWithOneRoot, " --one-root"));
  }
  if (counter_of(status, kPeerPlainCounter)) {
    text += fmt::format(
        " \\\n    --peer-tls {} --peer-cert FILE --peer-key FILE --peer-ca FILE{}{}",
        with(kWithPeerTlsRequired, "require", other_mode), with(kWithPeerCrl, " --peer-crl FILE"),
        with(kWithAnyPeerAddress, " --peer-any-address"));
  } else if (has_tls || has_rules) {
    text += " --peer-tls off";
  }
  return has_rules ? text + " --access FILE" : text;
}

struct SharedOptions {
  std::string text;  // empty if no member tells them: rkvd then names what it lacks
  bool has_certificates = false;
};

SharedOptions shared_options(const ClusterWatch& watch) {
  SharedOptions shared;
  for (const auto& status : ask_each(watch.target(), client::AskStatus(), kAskTime)) {
    if (!status.ok()) continue;
    shared.has_certificates |= counter_of(status.value(), kCertificateCounter).has_value();
    if (shared.text.empty() || counter_of(status.value(), kTlsOptionsCounter))
      shared.text = timing_options(status.value()) + protection_options(status.value());
  }
  return shared;
}

Json in_doubt_json(const client::ChangedMembers& changed) {
  Json list = Json::array();
  for (const client::ChangedMembers::Ended& each : changed.ended) {
    Json one;
    add_bytes(one, "key", each.key);
    one["committed"] = each.committed;
    list.push_back(std::move(one));
  }
  Json json;
  json["count"] = changed.in_doubt;
  json["first"] = std::move(list);
  return json;
}

// The writes that only the lost replica could have ended.
std::string in_doubt_text(const client::ChangedMembers& changed) {
  std::string text;
  for (const client::ChangedMembers::Ended& each : changed.ended) {
    text += fmt::format("  {}: {}\n", printable(each.key, 300),
                        each.committed ? "committed" : "nothing happened");
  }
  if (changed.in_doubt > changed.ended.size()) {
    text += fmt::format("  and {} more\n", changed.in_doubt - changed.ended.size());
  }
  return text.empty() ? text : "writes that were in doubt, by their first key:\n" + text;
}

// `before`: the members before the change.
void print_accepted(const MemberChange& change, const client::ChangedMembers& changed,
                    const client::Members& before, const SharedOptions& shared,
                    OutputFormat format) {
  const Member* const known = before.list.find(changed.id);
  std::string join;
  if (change.kind == MemberChange::Kind::kAdd && (known == nullptr || !known->has_joined())) {
    join = server_to_join(before, change.id);
  }
  if (format == OutputFormat::kJson) {
    Json json;
    json["id"] = changed.id.value;
    json["slot"] = changed.slot;
    json["join"] = join.empty() ? Json() : Json(join);
    if (change.is_lost) json["in_doubt"] = in_doubt_json(changed);
    write_done(to_text(json));
  } else {
    write_done(fmt::format("ok replica {}\n", changed.id.value));
    write_done(in_doubt_text(changed));
    if (change.kind == MemberChange::Kind::kRemove) write_done(kRejoinNote);
    if (!join.empty()) {
      write_done(fmt::format("start it on {}:\n  rkvd --join {} --id {} --data-dir DIR{}\n",
                             change.address.host, shell_word(join), changed.id.value, shared.text));
    }
    if (shared.has_certificates && (!join.empty() || change.kind == MemberChange::Kind::kMove)) {
      const std::string host = shell_word(change.address.host);
      write_done(
          fmt::format("it needs certificates that name {0}; in a cluster of kv_r.sh:\n"
                      "  kv_r.sh certificate --replica {0}\n",
                      host));
    }
  }
  flush_output();
}

// Until when to wait for the change. A new replica is started by a person meanwhile.
TimePoint deadline_of(const MemberChange& change, const Options& options) {
  const TimePoint now = net::EventLoop::read_clock();
  if (is_given(options.given, "timeout")) return now + options.timeout;
  return change.kind == MemberChange::Kind::kAdd ? kNever : now + kWaitingTime;
}

ExitStatus run_change(const std::string& name, const MemberChange& change, const Options& options,
                      Session& session) {
  const Result<const Cluster*> cluster = session.cluster();
  if (!cluster.ok()) return report_not_tried(name, cluster.status());
  ClusterWatch watch(*cluster.value(), options);
  watch.set_deadline(deadline_of(change, options));
  Result<client::Members> before = watch.ask();
  // A single replica restarts after its first change.
  for (int i = 0; i < kRestartPauses && !before.ok() && watch.pause(); ++i) before = watch.ask();
  if (!before.ok()) return report_not_tried(name, before.status());

  // Before the change, after which a single replica restarts.
  const bool names_host =
      change.kind == MemberChange::Kind::kAdd || change.kind == MemberChange::Kind::kMove;
  const bool advises = names_host && options.format != OutputFormat::kJson;
  const SharedOptions shared = advises ? shared_options(watch) : SharedOptions();

  // Unlike that of the session, this client goes on while an earlier change is not finished.
  client::Client client(watch.target(), {.timeout = options.timeout, .discover = false});
  const Result<client::ChangedMembers> changed = client.call(client::ChangeMembers{change});
  if (!changed.ok()) return report(name, changed.status());
  print_accepted(change, changed.value(), before.value(), shared, options.format);
  if (options.no_wait) return kExitOk;
  if (change.kind == MemberChange::Kind::kMove) watch.also_ask(change.address);
  const Status finished = wait_for_change(change, changed.value(), watch);
  return finished.ok() ? kExitOk : report(name, finished);
}

}  // namespace

ExitStatus run_member(const Options& options, Session& session) {
  const std::vector<std::string>& arguments = options.arguments;
  if (arguments.size() == 1 && arguments[0] == "list") {
    if (!options.no_wait && !options.lost) return run_member_list(options, session);
    const std::string option = options.no_wait ? "--no-wait" : "--lost";
    return report("member list", Status::invalid(option + " is for changes only"));
  }
  Result<MemberChange> change = parse_change(arguments);
  if (!change.ok()) return report("member", change.status());
  const bool leaves = arguments[0] == "remove" || arguments[0] == "replace";
  if (options.lost && !leaves) {
    return report("member " + arguments[0],
                  Status::invalid("--lost is for remove and replace only"));
  }
  change.value().is_lost = options.lost;
  return run_change("member " + arguments[0], change.value(), options, session);
}

}  // namespace rkv::cli
