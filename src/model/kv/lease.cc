#include "model/kv/lease.h"

#include <fmt/format.h>

#include <charconv>
#include <system_error>

namespace rkv::kv {

std::string lease_name(LeaseId id) { return fmt::format("{:x}", id); }

std::optional<LeaseId> parse_lease_name(std::string_view text) {
  LeaseId id = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result read = std::from_chars(text.data(), end, id, 16);
  if (read.ec != std::errc() || read.ptr != end || id == 0) return std::nullopt;
  return id;
}

Status no_such_lease(LeaseId id) {
  return {StatusCode::kNotFound,
          fmt::format("there is no lease {:x}: it has ended, or was never granted", id)};
}

Status lease_of_another(LeaseId id, std::string_view caller) {
  return {StatusCode::kDenied,
          fmt::format("lease {:x} belongs to another caller, and {} lacks the right admin", id,
                      caller)};
}

Status validate_ttl(std::uint64_t ttl_ms) {
  if (ttl_ms >= kTtlMsMin && ttl_ms <= kTtlMsMax) return {};
  return Status::invalid("the time to live of a lease must be from a second to ten years");
}

}  // namespace rkv::kv
