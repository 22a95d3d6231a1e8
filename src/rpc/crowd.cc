#include "rpc/crowd.h"

namespace rkv::rpc {

void Crowd::add(const std::string& host, Member member) {
  std::set<Member>& members = by_host_[host];
  hosts_by_size_.erase({members.size(), host});
  members.insert(member);
  hosts_by_size_.emplace(members.size(), host);
  ++size_;
}

void Crowd::remove(const std::string& host, Member member) {
  std::set<Member>& members = by_host_.at(host);
  hosts_by_size_.erase({members.size(), host});
  members.erase(member);
  --size_;
  if (members.empty()) {
    by_host_.erase(host);
  } else {
    hosts_by_size_.emplace(members.size(), host);
  }
}

std::optional<std::uint32_t> Crowd::oldest_of(const std::string& host) const {
  const auto found = by_host_.find(host);
  if (found == by_host_.end()) return std::nullopt;
  return found->second.begin()->slot;
}

std::optional<std::uint32_t> Crowd::oldest_of_largest() const {
  if (hosts_by_size_.empty()) return std::nullopt;
  return oldest_of(hosts_by_size_.rbegin()->second);
}

}  // namespace rkv::rpc
