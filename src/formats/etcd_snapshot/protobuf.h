#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rkv::snapshot {

// As much of protobuf as the records of etcd need: fields of numbers and of bytes. Pure.

// These leave out a field that is 0 or empty.
void append_field(std::string& out, std::uint64_t field, std::uint64_t number);
void append_field(std::string& out, std::uint64_t field, std::string_view bytes);

struct Field {
  std::uint64_t id = 0;
  bool is_number = false;
  std::uint64_t number = 0;
  std::string_view bytes;  // refers to the message
};

// Takes the first field off a message. Nothing: it is cut off, or of another type.
std::optional<Field> take_field(std::string_view& message);

}  // namespace rkv::snapshot
