#include "etcd/grpc_counts.h"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace rkv::etcd {
namespace {

constexpr int kCanceledCode = 1;
// By their numbers, and as Go spells them.
constexpr auto kCodeWords = std::to_array<std::string_view>(
    {"OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound",
     "AlreadyExists", "PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted",
     "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated"});

struct GrpcLabels {
  std::string_view method;
  std::string service;
  std::string_view type;
};

GrpcLabels grpc_labels_of(const Method& method) {
  const std::size_t slash = method.grpc_name.find('/');
  const std::string service(method.grpc_name.substr(0, slash));
  const bool has_package = service.contains('.');
  const bool is_two_way = method.id == Method::Id::kWatch || method.id == Method::Id::kKeepAlive;
  const std::string_view one_way = method.has_many_replies() ? "server_stream" : "unary";
  return {method.grpc_name.substr(slash + 1), has_package ? service : "etcdserverpb." + service,
          is_two_way ? "bidi_stream" : one_way};
}

bool may_propose(const Method& method) {
  using enum Method::Id;
  return method.id == kPut || method.id == kDelete || method.id == kTxn || method.id == kCompact ||
         method.id == kGrant || method.id == kRevoke;
}

}  // namespace

// A watch or a lock that waits until its deadline has not failed.
void GrpcCounts::abandoned(const Method& method, bool is_late) {
  if (is_late && !method.is_stream()) return handled(method, Code::kDeadlineExceeded);
  ++handled_[{&method, kCanceledCode}];
}

std::uint64_t GrpcCounts::failed_writes() const {
  std::uint64_t failed = 0;
  for (const auto& [key, count] : handled_) {
    const auto is = [&key = key](Code code) { return key.second == static_cast<int>(code); };
    const bool has_failed =
        is(Code::kDeadlineExceeded) || is(Code::kInternal) || is(Code::kUnavailable);
    if (has_failed && may_propose(*key.first)) failed += count;
  }
  return failed;
}

void GrpcCounts::add_to(Metrics& metrics) const {
  const auto read_started = [this](MetricFamily::Add add) {
    for (const auto& [method, count] : started_) {
      if (method->grpc_name.empty()) continue;
      const GrpcLabels labels = grpc_labels_of(*method);
      add({labels.method, labels.service, labels.type}, static_cast<double>(count));
    }
  };
  const auto read_handled = [this](MetricFamily::Add add) {
    for (const auto& [key, count] : handled_) {
      if (key.first->grpc_name.empty()) continue;
      const GrpcLabels labels = grpc_labels_of(*key.first);
      add({kCodeWords.at(static_cast<std::size_t>(key.second)), labels.method, labels.service,
           labels.type},
          static_cast<double>(count));
    }
  };
  metrics.add_family({"grpc_server_started_total",
                      Metric::Kind::kCounter,
                      "calls that have begun, over gRPC or JSON",
                      {"grpc_method", "grpc_service", "grpc_type"},
                      read_started});
  metrics.add_family({"grpc_server_handled_total",
                      Metric::Kind::kCounter,
                      "calls that have ended, also those that their clients have given up",
                      {"grpc_code", "grpc_method", "grpc_service", "grpc_type"},
                      read_handled});
  metrics.add_family(
      {"etcd_server_proposals_failed_total",
       Metric::Kind::kCounter,
       "writes and transactions at this gateway that have timed out or found no cluster",
       {},
       [this](MetricFamily::Add add) { add({}, static_cast<double>(failed_writes())); }});
}

}  // namespace rkv::etcd
