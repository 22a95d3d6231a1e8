#include "server/service/client_metrics.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "base/security_counters.h"
#include "base/version.h"
#include "model/cluster/counter_names.h"
#include "model/cluster/write_counters.h"
#include "os/net/event_loop.h"
#include "store/machine/size_limit.h"

namespace rkv::service {
namespace {

void add_port_metrics(const rpc::Server& server, Metrics& metrics) {
  using Counters = rpc::ServerCounters;
  const auto of = [&server](auto field) {
    return [&server, field] { return server.counters().*field; };
  };
  metrics.add_gauge("connections", "open connections", of(&Counters::connections));
  metrics.add_gauge("calls_waiting", "calls that wait for their answer",
                    of(&Counters::calls_waiting));
  metrics.add_gauge("output_bytes", "bytes of answers that are not sent yet",
                    of(&Counters::output_bytes));
  metrics.add_gauge("input_bytes", "bytes of memory for calls that have arrived in part",
                    of(&Counters::input_bytes));
  metrics.add_counter("client_received_bytes", "bytes of calls over TCP",
                      of(&Counters::bytes_received), Metric::Shown::kNowhere);
  metrics.add_counter("client_sent_bytes", "bytes of answers over TCP", of(&Counters::bytes_sent),
                      Metric::Shown::kNowhere);
  metrics.add_counter("connections_accepted", "connections that were accepted",
                      of(&Counters::accepted));
  metrics.add_counter("connections_refused",
                      "connections that were refused or closed because of a limit",
                      of(&Counters::refused));
  metrics.add_counter("connections_timed_out",
                      "connections that were closed by the idle, record or write timeout",
                      of(&Counters::timed_out));
  metrics.add_counter("connections_malformed",
                      "connections that were closed because of malformed input",
                      of(&Counters::malformed));
  metrics.add_counter("calls", "calls that have arrived, over TCP and UDP", of(&Counters::calls));
  metrics.add_counter("calls_overloaded",
                      "calls that were answered with KV_BUSY, because of a limit or a stop",
                      of(&Counters::overloaded));
  metrics.add_counter("calls_rejected", "calls that were answered with an RPC error",
                      of(&Counters::rejected));
  metrics.add_counter("datagrams_received", "UDP datagrams that have arrived",
                      of(&Counters::datagrams_received));
  metrics.add_counter("datagrams_dropped", "datagrams that were not calls",
                      of(&Counters::datagrams_dropped));
  metrics.add_counter("datagrams_repeated", "copies of remembered calls, which were not run again",
                      of(&Counters::datagrams_repeated));
  metrics.add_counter("datagrams_answered", "answers that were sent over UDP",
                      of(&Counters::datagrams_answered));
  metrics.add_counter("datagrams_not_answered",
                      "answers that were dropped: a queue was full, or the kernel refused",
                      of(&Counters::datagrams_not_answered));
  metrics.add_counter("datagrams_use_tcp", "calls whose arguments or results were too long for UDP",
                      of(&Counters::datagrams_use_tcp));
}

void add_backend_metrics(const api::Backend& backend, Metrics& metrics) {
  using Counters = replica::ManagerCounters;
  const auto of = [&backend](auto field) {
    return [&backend, field] { return backend.counters().*field; };
  };
  metrics.add_counter("writes", "writes that were begun", of(&Counters::writes));
  metrics.add_gauge("writes_waiting", "writes that have not ended", of(&Counters::writes_waiting));
  metrics.add_counter("writes_failed", "writes that ended with an error",
                      of(&Counters::writes_failed));
  metrics.add_counter("reads", "reads that were begun", of(&Counters::reads));
  metrics.add_gauge("reads_waiting", "reads that have not ended", of(&Counters::reads_waiting));
  metrics.add_gauge("epoch", "the epoch of operation ids", [&backend] { return backend.epoch(); });
  metrics.add_counter("peer_requests", "messages of the replication protocol from other replicas",
                      of(&Counters::peer_requests));
  metrics.add_counter("turns", "turns of the event loop in which the replica had work",
                      of(&Counters::turns));
  metrics.add_counter("role_failures", "stops of a role by --fail", of(&Counters::role_failures));
  metrics.add_gauge("roles_stopped", "roles that --fail has stopped", of(&Counters::roles_stopped));
}

void add_write_metrics(const api::WriteWatch& writes, Metrics& metrics) {
  constexpr Metric::Shown kShown = Metric::Shown::kOverTcp;
  const auto ms_of = [&writes](auto age) {
    return [&writes, age] {
      return static_cast<std::uint64_t>((writes.*age)(net::EventLoop::read_clock()).ms());
    };
  };
  metrics.add_counter(
      kWritesWorkedCounter, "writes of clients that have worked",
      [&writes] { return writes.worked(); }, kShown);
  metrics.add_gauge(kWriteWorkedAgeCounter, "milliseconds since the last write that has worked",
                    ms_of(&api::WriteWatch::worked_age), kShown);
  metrics.add_gauge(kWriteTroubleAgeCounter,
                    "milliseconds for which writes have failed or waited; 0: they do not",
                    ms_of(&api::WriteWatch::trouble_age), kShown);
  metrics.add_problem([&writes] { return writes.problem(net::EventLoop::read_clock()); }, kShown);
}

// STATUS has these in fields of their own.
void add_server_metrics(const api::Requests& requests, Metrics& metrics) {
  constexpr Metric::Shown kShown = Metric::Shown::kNowhere;
  const api::Backend& backend = requests.backend();
  metrics.add_family({"rkv_info",
                      Metric::Kind::kGauge,
                      "always 1; its labels describe the server",
                      {"cluster", "replica", "replication", "version"},
                      [&cluster = requests.cluster()](MetricFamily::Add add) {
                        add({cluster.id.to_string(), std::to_string(cluster.self.value),
                             cluster.replication_name, kSoftwareVersion},
                            1);
                      }});
  metrics.add_gauge(
      "keys", "keys in the state", [&backend] { return backend.progress().keys; }, kShown);
  metrics.add_gauge(
      "applied_revision", "the last write that is applied to the state",
      [&backend] { return backend.progress().applied; }, kShown);
  metrics.add_gauge(
      "has_problem", "1 if the server reports a problem; rkv status shows it",
      [&metrics] { return metrics.problems().empty() ? 0 : 1; }, kShown);
  metrics.add_counter(
      "writes_store_full", "writes refused at the limit of size, or of the memory for leases",
      [&requests] { return requests.writer().writes_store_full(); }, kShown);
  metrics.add_histogram("rkv_read_duration_seconds",
                        "time of gets, pages and transactions that only read, unless they fail",
                        [&requests] { return requests.latency().of(api::LatencyMeter::kRead); });
  metrics.add_histogram("rkv_write_duration_seconds",
                        "time of writes, until their answer, unless they fail",
                        [&requests] { return requests.latency().of(api::LatencyMeter::kWrite); });
}

}  // namespace

void add_client_metrics(const rpc::Server& server, const api::Requests& requests,
                        Metrics& metrics) {
  add_port_metrics(server, metrics);
  add_backend_metrics(requests.backend(), metrics);
  metrics.add_problem([&requests] {
    const std::string_view why = requests.why_closed();
    return why.empty() ? requests.backend().role().problem : std::string(why);
  });
  add_write_metrics(requests.writer().writes(), metrics);
  add_server_metrics(requests, metrics);
}

void add_access_metrics(const api::Requests& requests, Metrics& metrics) {
  constexpr Metric::Shown kShown = Metric::Shown::kOverTcp;
  const bool has_rules = requests.authorizer().has_rules();
  metrics.add_counter(
      "calls_denied", "calls that were refused for the caller's address, or by the access rules",
      [&requests] { return requests.audit().calls_denied(); },
      has_rules ? kShown : Metric::Shown::kNowhere);
  if (!has_rules) return;
  metrics.add_gauge(
      kAccessRulesCounter, "a hash of the access rules",
      [&requests] { return requests.authorizer().rules()->hash(); }, kShown);
}

void add_coordination_metrics(const replica::Manager& manager, Metrics& metrics) {
  constexpr Metric::Shown kShown = Metric::Shown::kOverTcp;
  using Counters = replica::ManagerCounters;
  const auto of = [&manager](auto field) {
    return [&manager, field] { return manager.counters().*field; };
  };
  metrics.add_gauge("watches", "calls of WATCH that wait", of(&Counters::watches), kShown);
  metrics.add_gauge("leases", "leases in the state", of(&Counters::leases), kShown);
  const kv::Store& store = manager.store();
  metrics.add_gauge(
      kSizeCounter, "the size of the data, as rkv limit counts it",
      [&store] { return kv::size_of_data(store); }, kShown);
  metrics.add_gauge(
      kSizeLimitCounter, "the limit of rkv_size_bytes; 0: none",
      [&store] { return store.coordination().marks().size_limit; }, kShown);
  metrics.add_counter("leases_expired", "leases that this replica has ended as the leader",
                      of(&Counters::leases_expired), kShown);
  metrics.add_gauge("history_oldest", "the first revision that a watch can begin with",
                    of(&Counters::history_oldest), kShown);
  metrics.add_gauge("history_bytes", "bytes of memory for the history",
                    of(&Counters::history_bytes), kShown);
  const auto age_ms = [&manager](bool reads_compacted) {
    return [&manager, reads_compacted] {
      const Duration age = manager.history_age(net::EventLoop::read_clock(), reads_compacted);
      return static_cast<std::uint64_t>(age.ms());
    };
  };
  metrics.add_gauge("history_age_ms", "milliseconds that the history reaches back", age_ms(false),
                    kShown);
  metrics.add_gauge(
      kKeptOldestCounter, "the first revision in the history, compacted or not",
      [&store] { return store.coordination().oldest(true); }, kShown);
  metrics.add_gauge(kKeptAgeCounter, "milliseconds that rkv undo reaches back", age_ms(true),
                    kShown);
}

}  // namespace rkv::service
