#include "formats/etcd_snapshot/protobuf.h"

namespace rkv::snapshot {
namespace {

constexpr std::uint64_t kNumberType = 0;
constexpr std::uint64_t kBytesType = 2;
constexpr unsigned kTypeBits = 3;
constexpr unsigned kMoreBit = 0x80;

void append_varint(std::string& out, std::uint64_t number) {
  for (; number >= kMoreBit; number >>= 7U) out += static_cast<char>(number | kMoreBit);
  out += static_cast<char>(number);
}

bool take_varint(std::string_view& bytes, std::uint64_t& number) {
  number = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const std::uint64_t byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= (byte & (kMoreBit - 1)) << shift;
    if (byte < kMoreBit) return true;
  }
  return false;
}

}  // namespace

void append_field(std::string& out, std::uint64_t field, std::uint64_t number) {
  if (number == 0) return;
  append_varint(out, field << kTypeBits | kNumberType);
  append_varint(out, number);
}

void append_field(std::string& out, std::uint64_t field, std::string_view bytes) {
  if (bytes.empty()) return;
  append_varint(out, field << kTypeBits | kBytesType);
  append_varint(out, bytes.size());
  out += bytes;
}

std::optional<Field> take_field(std::string_view& message) {
  std::uint64_t tag = 0;
  std::uint64_t number = 0;
  if (!take_varint(message, tag) || !take_varint(message, number)) return std::nullopt;
  const std::uint64_t id = tag >> kTypeBits;
  const std::uint64_t type = tag - (id << kTypeBits);
  if (type == kNumberType) return Field{id, true, number, {}};
  if (type != kBytesType || number > message.size()) return std::nullopt;
  const std::string_view bytes = message.substr(0, number);
  message.remove_prefix(number);
  return Field{id, false, 0, bytes};
}

}  // namespace rkv::snapshot
