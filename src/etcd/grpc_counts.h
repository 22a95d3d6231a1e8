#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "base/metrics.h"
#include "etcd/proto/errors.h"
#include "etcd/proto/methods.h"

namespace rkv::etcd {

// Counts calls as etcd does, for its stock alerts and dashboards. Each call that has started is
// handled once, also if its client gives up. Calls over JSON count too, but no GET of HTTP. The
// methods and the codes bound the number of series. Pure.
class GrpcCounts {
 public:
  void started(const Method& method) { ++started_[&method]; }
  void handled(const Method& method, Code code) { ++handled_[{&method, static_cast<int>(code)}]; }
  // The client has gone before the end of its call. `is_late`: its deadline has passed.
  void abandoned(const Method& method, bool is_late);
  // The object must outlive the use of the registry.
  void add_to(Metrics& metrics) const;

 private:
  std::uint64_t failed_writes() const;

  std::map<const Method*, std::uint64_t> started_;
  std::map<std::pair<const Method*, int>, std::uint64_t> handled_;  // with the code of gRPC
};

}  // namespace rkv::etcd
