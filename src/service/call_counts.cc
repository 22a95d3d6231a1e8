#include "service/call_counts.h"

#include <string_view>

namespace rkv::service {
namespace {

// By their numbers in kv.x. A client never gets the statuses without a name.
constexpr auto kProcedureNames = std::to_array<std::string_view>(
    {"",       "put",         "get",         "del",          "replicas",       "status",
     "txn",    "range",       "session",     "members",      "change_members", "join",
     "watch",  "lease_grant", "lease_renew", "lease_revoke", "lease_read",     "compact",
     "whoami", "health"});
constexpr auto kStatusNames = std::to_array<std::string_view>(
    {"ok", "not_found", "invalid", "unavailable", "unknown", "denied", "over_limit", "error",
     "partly_applied", "busy", "", "", "", "use_tcp", "expired", "revision_gone"});

}  // namespace

CallCounts::CallCounts(rpc::Server& server, Metrics& metrics) : server_(server) {
  static_assert(kProcedureNames.size() == kProcedures && kStatusNames.size() == kStatuses);
  server_.set_observer(this);
  metrics.add_family({"rkv_calls_ended_total",
                      Metric::Kind::kCounter,
                      "calls of clients that have ended",
                      {"procedure", "status"},
                      [this](MetricFamily::Add add) {
                        for (std::size_t procedure = 1; procedure < kProcedures; ++procedure) {
                          for (std::size_t status = 0; status < kStatuses; ++status) {
                            if (kStatusNames[status].empty()) continue;
                            add({kProcedureNames[procedure], kStatusNames[status]},
                                static_cast<double>(counts_[procedure][status]));
                          }
                        }
                      }});
}

// Every result of kv.x begins with its status. An overloaded server also answers procedures that do
// not exist.
void CallCounts::call_ended(std::uint32_t procedure, rpc::Server::CallEnd end,
                            const void* results) {
  kv_status status = end == rpc::Server::CallEnd::kOverloaded ? KV_BUSY : KV_UNKNOWN;
  if (results != nullptr) status = *static_cast<const kv_status*>(results);
  if (procedure < kProcedures && status < kStatuses) ++counts_[procedure][status];
}

}  // namespace rkv::service
