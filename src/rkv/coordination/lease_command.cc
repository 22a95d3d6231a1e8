#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "client/recipes/lease_holder.h"
#include "model/kv/lease.h"
#include "os/net/event_loop.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

constexpr std::chrono::milliseconds kKeepLookStep{100};

double lease_seconds(Duration duration) { return static_cast<double>(duration.ms()) / 1000; }

Json lease_json(const kv::LeaseState& lease) {
  return {{"lease", kv::lease_name(lease.id)},
          {"ttl", lease_seconds(lease.ttl)},
          {"left", lease_seconds(lease.left)},
          {"count", lease.keys}};
}

// Prints `line`, or the lease, these fields and the revision as JSON.
ExitStatus show_done(const Options& options, kv::LeaseId id, const client::Outcome& outcome,
                     const std::string& line, const Json& fields) {
  Json object{{"lease", kv::lease_name(id)}};
  object.update(fields);
  object["position"] = outcome.position;
  object["server"] = outcome.server;
  write_done(options.format == OutputFormat::kJson ? to_text(object) : line + "\n");
  return kExitOk;
}

ExitStatus grant_lease(const Options& options, client::Client& client) {
  const Result<Duration> ttl = parse_ttl("the time to live", options.arguments[1]);
  if (!ttl.ok()) return report_not_tried("lease grant", ttl.status());
  const client::NumberOutcome granted = client.call(client::Grant{ttl.value()}, options.call());
  if (!granted.status.ok()) return report("lease grant", granted.status);
  return show_done(options, granted.number, granted, kv::lease_name(granted.number),
                   {{"ttl", lease_seconds(ttl.value())}});
}

// It goes on through an outage of the cluster, since the time of a lease stands still then.
ExitStatus keep_lease(const Options& options, kv::LeaseId id, Session& session) {
  const Result<std::unique_ptr<client::Client>> client = session.lasting_client();
  if (!client.ok()) return report("lease renew", client.status());
  const Result<std::unique_ptr<client::LeaseHolder>> holder =
      client::LeaseHolder::take_over(*client.value(), id, options.call());
  if (!holder.ok()) return report("lease renew", holder.status());
  for (bool was_safe = true;; std::this_thread::sleep_for(kKeepLookStep)) {
    const client::LeaseHolder::State state = holder.value()->state();
    if (!state.ended.ok()) return report("lease renew", state.ended);
    const bool is_safe = net::EventLoop::read_clock() < state.safe_until;
    if (is_safe == was_safe) continue;
    was_safe = is_safe;
    write_error(is_safe ? "lease renew: it works again"
                        : "lease renew: the lease may end; still trying");
  }
}

ExitStatus renew_lease(const Options& options, kv::LeaseId id, client::Client& client) {
  const client::RenewOutcome renewed = client.renew(id, options.call());
  if (!renewed.status.ok()) return report("lease renew", renewed.status);
  const double ttl_s = lease_seconds(renewed.ttls.front());
  return show_done(options, id, renewed, fmt::format("ok, {} s", ttl_s), {{"ttl", ttl_s}});
}

ExitStatus revoke_lease(const Options& options, kv::LeaseId id, client::Client& client) {
  const client::NumberOutcome revoked = client.call(client::Revoke{id}, options.call());
  if (!revoked.status.ok()) return report("lease revoke", revoked.status);
  return show_done(options, id, revoked,
                   fmt::format("ok, {} removed", counted(revoked.number, "key")),
                   {{"removed", revoked.number}});
}

ExitStatus show_lease(const Options& options, kv::LeaseId id, client::Client& client) {
  const client::LeasesOutcome read = client.read_leases({id, false, true}, options.call());
  if (!read.status.ok()) return report("lease show", read.status);
  const kv::LeaseState& lease = read.page.leases.front();
  if (options.format != OutputFormat::kJson) {
    write_output(fmt::format("lease {}: {:.1f} of {} s left, {}\n", kv::lease_name(id),
                             lease_seconds(lease.left), lease_seconds(lease.ttl),
                             counted(lease.keys, "key")));
    for (const std::string& key : read.page.keys) write_output(on_one_line(key) + "\n");
    return kExitOk;
  }
  Json object = lease_json(lease);
  Json& keys = object["keys"] = Json::array();
  for (const std::string& key : read.page.keys) add_bytes(keys.emplace_back(), "key", key);
  write_output(to_text(object));
  return kExitOk;
}

ExitStatus list_leases(const Options& options, client::Client& client) {
  const client::LeasesOutcome read = client.read_leases({.all = true}, options.call());
  if (!read.status.ok()) return report("lease list", read.status);
  if (options.format == OutputFormat::kJson) {
    Json leases = Json::array();
    for (const kv::LeaseState& each : read.page.leases) leases.push_back(lease_json(each));
    write_output(to_text(Json{{"leases", std::move(leases)}}));
    return kExitOk;
  }
  std::vector<std::vector<std::string>> rows = {{"lease", "ttl", "left", "keys"}};
  for (const kv::LeaseState& each : read.page.leases) {
    rows.push_back({kv::lease_name(each.id), fmt::format("{}", lease_seconds(each.ttl)),
                    fmt::format("{:.1f}", lease_seconds(each.left)), std::to_string(each.keys)});
  }
  write_output(render_table(rows, options.format));
  return kExitOk;
}

Status check_lease_arguments(const Options& options) {
  const std::string& what = options.arguments[0];
  const bool takes_id = what == "renew" || what == "revoke" || what == "show";
  if (!takes_id && what != "grant" && what != "list") {
    return Status::invalid(
        fmt::format("{} is none of grant, renew, revoke, show and list", printable(what)));
  }
  if ((options.arguments.size() == 1) != (what == "list")) {
    return Status::invalid(fmt::format("it should be: lease {}{}", what,
                                       takes_id          ? " ID"
                                       : what == "grant" ? " SECONDS"
                                                         : ""));
  }
  return options.keep && what != "renew" ? Status::invalid("--keep is for renew only") : Status();
}

}  // namespace

ExitStatus run_lease(const Options& options, Session& session) {
  if (const Status status = check_lease_arguments(options); !status.ok())
    return report("lease", status);
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report("lease", client.status());
  const std::string& what = options.arguments[0];
  if (what == "list") return list_leases(options, *client.value());
  if (what == "grant") return grant_lease(options, *client.value());
  const Result<kv::LeaseId> id = parse_lease("the lease", options.arguments[1]);
  if (!id.ok()) return report("lease " + what, id.status());
  if (what == "show") return show_lease(options, id.value(), *client.value());
  if (what == "revoke") return revoke_lease(options, id.value(), *client.value());
  return options.keep ? keep_lease(options, id.value(), session)
                      : renew_lease(options, id.value(), *client.value());
}

}  // namespace rkv::cli
