#pragma once

#include <cstdint>
#include <string>

#include "base/repeated_lines.h"
#include "etcd/upstream/environment.h"

namespace rkv::etcd {

// Counts the calls and logins that are refused for their rights. Each address gets a line in the
// log at intervals. For the loop's thread.
class DenialLog {
 public:
  // `environment` must outlive the object.
  explicit DenialLog(Environment& environment) : environment_(environment) {}

  void add(const std::string& host, const std::string& line) {
    ++count_;
    if (!hosts_.take(host, environment_.timers().now())) return;
    environment_.logger().warning("denied: {}", line);
  }
  std::uint64_t count() const { return count_; }

 private:
  Environment& environment_;
  RepeatedLines hosts_;
  std::uint64_t count_ = 0;
};

}  // namespace rkv::etcd
