#include "etcd/call_counts.h"

#include <string>
#include <string_view>

namespace rkv::etcd {

// Lives as long as its call. A call whose client has gone is destroyed without an end.
class CallCounts::Counted {
 public:
  Counted(CallCounts& counts, const Method& method, TimePoint deadline)
      : counts_(counts), method_(method), deadline_(deadline) {}
  ~Counted() {
    if (has_ended_ || alive_.expired()) return;
    counts_.grpc_.abandoned(method_, deadline_ <= counts_.timers_.now());
  }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

  void end(Code code) {
    has_ended_ = true;
    counts_.ended(method_, code, counts_.timers_.now() - begun_);
  }

 private:
  CallCounts& counts_;
  const Method& method_;
  const TimePoint deadline_;
  const TimePoint begun_ = counts_.timers_.now();
  const std::weak_ptr<bool> alive_ = counts_.alive_;
  bool has_ended_ = false;
};

void CallCounts::count(const Method& method, Call& call) {
  grpc_.started(method);
  call.on_end = [counted = std::make_shared<Counted>(*this, method, call.deadline)](Code code) {
    counted->end(code);
  };
}

void CallCounts::ended(const Method& method, Code code, Duration took) {
  using enum Method::Id;
  ++counts_[{&method, code}];
  grpc_.handled(method, code);
  if (method.id == kRange) reads_.add(took);
  if (method.id == kPut || method.id == kDelete || method.id == kTxn) writes_.add(took);
}

CallTotals CallCounts::totals() const {
  CallTotals totals;
  for (const auto& [key, count] : counts_) {
    const Code code = key.second;
    totals.ended += count;
    if (code == Code::kDeadlineExceeded || code == Code::kPermissionDenied ||
        code == Code::kResourceExhausted || code == Code::kInternal || code == Code::kUnavailable ||
        code == Code::kUnauthenticated) {
      totals.failed += count;
    }
  }
  return totals;
}

void CallCounts::add_to(Metrics& metrics) const {
  metrics.add_family({"rkv_etcd_calls_ended_total",
                      Metric::Kind::kCounter,
                      "calls that the gateway has ended; the code is the number of gRPC, 0 is ok",
                      {"method", "code"},
                      [this](MetricFamily::Add add) {
                        for (const auto& [key, count] : counts_) {
                          const auto& [method, code] = key;
                          add({method->name(), std::to_string(static_cast<int>(code))},
                              static_cast<double>(count));
                        }
                      }});
  metrics.add_family({"rkv_etcd_calls_left_out_total",
                      Metric::Kind::kCounter,
                      "calls of etcd's API that the gateway does not have",
                      {"kind"},
                      [this](MetricFamily::Add add) {
                        for (const auto& [kind, count] : left_out_) {
                          add({kind}, static_cast<double>(count));
                        }
                      }});
  metrics.add_histogram("rkv_etcd_read_duration_seconds", "time of Range",
                        [this] { return reads_; });
  metrics.add_histogram("rkv_etcd_write_duration_seconds", "time of Put, DeleteRange and Txn",
                        [this] { return writes_; });
  grpc_.add_to(metrics);
}

}  // namespace rkv::etcd
