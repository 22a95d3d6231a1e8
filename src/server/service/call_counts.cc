#include "server/service/call_counts.h"

namespace rkv::service {
namespace {

// By their numbers in kv.x. A client never gets the statuses without a name.
constexpr auto kStatusNames = std::to_array<std::string_view>(
    {"ok", "not_found", "invalid", "unavailable", "unknown", "denied", "over_limit", "error",
     "partly_applied", "busy", "", "", "", "use_tcp", "expired", "revision_gone"});

}  // namespace

CallCounts::CallCounts(rpc::Server& server, Metrics& metrics) : server_(server) {
  static_assert(kStatusNames.size() == kStatuses);
  server_.set_observer(this);
  metrics.add_family({"rkv_calls_ended_total",
                      Metric::Kind::kCounter,
                      "calls of clients that have ended",
                      {"procedure", "status"},
                      [this](MetricFamily::Add add) {
                        for (const auto& [name, by_status] : counts_) {
                          for (std::size_t status = 0; status < kStatuses; ++status) {
                            if (name.empty() || kStatusNames[status].empty()) continue;
                            add({name, kStatusNames[status]},
                                static_cast<double>(by_status[status]));
                          }
                        }
                      }});
}

void CallCounts::add_procedure(std::uint32_t number, std::string_view name) {
  if (number >= counts_.size()) counts_.resize(number + 1);
  counts_[number].name = name;
}

// Every result of kv.x begins with its status. An overloaded server also answers procedures that do
// not exist.
void CallCounts::call_ended(std::uint32_t procedure, rpc::Server::CallEnd end,
                            const void* results) {
  kv_status status = end == rpc::Server::CallEnd::kOverloaded ? KV_BUSY : KV_UNKNOWN;
  if (results != nullptr) status = *static_cast<const kv_status*>(results);
  if (procedure < counts_.size() && status < kStatuses) ++counts_[procedure].by_status[status];
}

}  // namespace rkv::service
