#include "formats/etcd_snapshot/protobuf.h"

#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

namespace rkv::snapshot {

void append_field(std::string& out, std::uint32_t field, std::uint64_t number) {
  if (number != 0) protozero::pbf_writer(out).add_uint64(field, number);
}

void append_field(std::string& out, std::uint32_t field, std::string_view bytes) {
  if (!bytes.empty()) protozero::pbf_writer(out).add_bytes(field, bytes.data(), bytes.size());
}

bool take_fields(std::string_view message, absl::FunctionRef<bool(const Field&)> take) try {
  for (protozero::pbf_reader reader(message.data(), message.size()); reader.next();) {
    Field field{reader.tag(), reader.wire_type() == protozero::pbf_wire_type::varint};
    if (field.is_number) {
      field.number = reader.get_uint64();
    } else if (reader.wire_type() == protozero::pbf_wire_type::length_delimited) {
      const protozero::data_view bytes = reader.get_view();
      field.bytes = {bytes.data(), bytes.size()};
    } else {
      return false;
    }
    if (!take(field)) return false;
  }
  return true;
} catch (const protozero::exception&) {
  return false;
}

}  // namespace rkv::snapshot
