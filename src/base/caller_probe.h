#pragma once

#include <cstdint>

namespace rkv {

// Tells whether the caller of a request has left, so that its work can be dropped. Every read
// carries one, so it is a plain value. For the thread of its server, which must outlive it.
class CallerProbe {
 public:
  using Check = bool (*)(const void* server, std::uint64_t caller);

  // Of a caller that never leaves.
  CallerProbe() = default;
  CallerProbe(Check check, const void* server, std::uint64_t caller)
      : check_(check), server_(server), caller_(caller) {}

  // Once this is true, it stays so.
  bool has_left() const { return check_ != nullptr && check_(server_, caller_); }

  // Probes of one kind are equal if they are for the same connection.
  bool operator==(const CallerProbe&) const = default;

 private:
  Check check_ = nullptr;
  const void* server_ = nullptr;
  std::uint64_t caller_ = 0;
};

}  // namespace rkv
