#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace rkv::snapshot {

// As much of protobuf as the records of etcd need: fields of numbers and of bytes. Pure.

// These leave out a field that is 0 or empty.
void append_field(std::string& out, std::uint32_t field, std::uint64_t number);
void append_field(std::string& out, std::uint32_t field, std::string_view bytes);

struct Field {
  std::uint32_t id = 0;
  bool is_number = false;
  std::uint64_t number = 0;
  std::string_view bytes = {};  // refers to the message
};

// Gives each field to `take`. False if that says so, or if a field is cut off or of another type.
bool take_fields(std::string_view message, absl::FunctionRef<bool(const Field&)> take);

}  // namespace rkv::snapshot
