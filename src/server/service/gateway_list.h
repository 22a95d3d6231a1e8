#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/recent.h"
#include "base/time.h"

namespace rkv::service {

// The gateways that have called a server lately. Pure.
class GatewayList {
 public:
  static constexpr Duration kForgottenAfter = seconds(3600);

  // In a full list, a new one takes the place of the most silent one, if there is a silent one.
  void heard(const std::string& address, TimePoint now) {
    if (heard_at_.size() == kGatewaysMax && !heard_at_.contains(address)) {
      const auto oldest =
          std::ranges::min_element(heard_at_, {}, [](const auto& each) { return each.second; });
      if (now - oldest->second <= kGatewaySilence) return;
      heard_at_.erase(oldest);
    }
    heard_at_[address] = now;
  }

  std::vector<SeenGateway> at(TimePoint now) const {
    std::vector<SeenGateway> seen;
    for (const auto& [address, heard] : heard_at_) {
      if (now - heard >= kForgottenAfter) continue;
      seen.push_back({address, static_cast<std::uint64_t>((now - heard).ms())});
    }
    return seen;
  }

 private:
  std::map<std::string, TimePoint> heard_at_;
};

}  // namespace rkv::service
