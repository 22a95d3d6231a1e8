#include "server/redis/slots.h"

#include <array>
#include <boost/crc.hpp>
#include <cstddef>

#include "base/check.h"

namespace rkv::redis {
namespace {

// CRC-16/XMODEM, as the specification of Redis Cluster has it.
std::uint32_t crc16(std::string_view bytes) {
  return boost::crc<16, 0x1021, 0, 0, false, false>(bytes.data(), bytes.size());
}

using Tags = std::array<std::string, kSlots>;

// Tries the numbers in order until every slot has one.
Tags make_tags() {
  Tags tags;
  std::size_t missing = tags.size();
  for (std::uint32_t number = 0; missing > 0; ++number) {
    const std::string text = std::to_string(number);
    std::string& tag = tags[crc16(text) % kSlots];
    if (!tag.empty()) continue;
    tag = "{" + text + "}";
    --missing;
  }
  return tags;
}

}  // namespace

std::uint32_t slot_of(std::string_view key) {
  const std::size_t open = key.find('{');
  if (open != std::string_view::npos) {
    const std::size_t close = key.find('}', open + 1);
    const bool has_tag = close != std::string_view::npos && close > open + 1;
    if (has_tag) key = key.substr(open + 1, close - open - 1);
  }
  return crc16(key) % kSlots;
}

const std::string& tag_of(std::uint32_t slot) {
  static const Tags kTags = make_tags();
  RKV_CHECK(slot < kSlots, "a slot is below 16384");
  return kTags[slot];
}

}  // namespace rkv::redis
