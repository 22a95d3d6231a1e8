#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace rkv::redis {

// Redis Cluster divides keys among this many slots.
inline constexpr std::uint32_t kSlots = 16'384;

// The slot of a key: of the part within its first braces, if there is something in them.
std::uint32_t slot_of(std::string_view key);

// A text in braces that brings any key which has it at its end, and no other braces, to this slot.
const std::string& tag_of(std::uint32_t slot);

}  // namespace rkv::redis
