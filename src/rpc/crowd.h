#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace rkv::rpc {

// Connections that a server may close to make room. It finds the next one in logarithmic time. A
// value.
class Crowd {
 public:
  struct Member {
    std::uint64_t arrival;  // a later connection has a larger number
    std::uint32_t slot;
    auto operator<=>(const Member&) const = default;
  };

  // A member is added once, and removed only if it is there.
  void add(const std::string& host, Member member);
  void remove(const std::string& host, Member member);
  std::size_t size() const { return size_; }

  // The slot of the oldest connection of this host.
  std::optional<std::uint32_t> oldest_of(const std::string& host) const;
  // The same for the host that has the most. So a flood from one host displaces only itself.
  std::optional<std::uint32_t> oldest_of_largest() const;

 private:
  std::map<std::string, std::set<Member>> by_host_;
  std::set<std::pair<std::size_t, std::string>> hosts_by_size_;
  std::size_t size_ = 0;
};

}  // namespace rkv::rpc
