#pragma once

#include <kv.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/entry.h"
#include "model/kv/read_options.h"
#include "rpc/xdr_stream.h"

namespace rkv::wire {

// Converts between the types of kv.x and those of the domain. The wire types refer to memory of the
// caller, which must exist until they are encoded. Do not xdr_free() them.

kv_status to_wire(StatusCode code);

// `reason` must outlive the result, and is truncated to the limit of the wire.
kv_failure failure_to_wire(std::string& reason, ReplicaId replica);

// A string as the type that XDR strings have in C. `text` must outlive the result.
char* string_to_wire(const std::string& text);

inline std::string_view view_of(const kv_key& key) { return {key.kv_key_val, key.kv_key_len}; }
inline std::string_view view_of(const kv_value& value) {
  return {value.kv_value_val, value.kv_value_len};
}
inline std::string_view view_of(const kv_bound& bound) {
  return {bound.kv_bound_val, bound.kv_bound_len};
}
inline std::string_view view_of(const kv_token& token) {
  return {token.kv_token_val, token.kv_token_len};
}
inline std::string_view view_of(const kv_command& command) {
  return {command.kv_command_val, command.kv_command_len};
}

kv_key key_to_wire(std::string_view key);
kv_value value_to_wire(std::string_view value);
kv_entry_if_there to_wire(const std::optional<kv::Entry>& entry);

OperationId from_wire(const kv_operation_id& operation);
// As they were sent: the consistency may be an unknown one.
kv::ReadOptions from_wire(const kv_read_options& options);

using rpc::number_of;

}  // namespace rkv::wire
