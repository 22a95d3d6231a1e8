#pragma once

#include <kv.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/results.h"
#include "kv/read_options.h"
#include "rpc/xdr_stream.h"

namespace rkv::client {

// Shared by the sources that convert between kv.x's types and those of this library.

// XDR's pointers are not const, but encoding does not write through them.
template <typename Opaque, typename Length>
void refer(std::string_view bytes, Opaque* data, Length* length) {
  *data = const_cast<char*>(bytes.data());
  *length = static_cast<Length>(bytes.size());
}

// Decoded opaque data; its pointer is null if it is empty.
inline std::string bytes_of(const char* data, u_int size) {
  return size == 0 ? std::string() : std::string(data, size);
}

// Makes a text from a server printable: one line without control characters.
std::string one_line(const char* text);

// Cut to what a Duration holds.
Duration duration_of_ms(std::uint64_t ms);

using rpc::number_of;

inline kv_operation_id wire_operation(const OperationId& operation) {
  return {operation.client, operation.sequence, operation.first_outstanding};
}

kv_read_options wire_read_options(const kv::ReadOptions& options);

// The failure in a server's answer: its status, and its reason together with the server's name.
Status failure_of_answer(int status, const kv_failure& failure, const std::string& server);
// The same as an outcome, with the replica, and the position if the failure has one.
void take_failure(int status, const kv_failure& failure, const std::string& server,
                  Outcome* outcome);

Entry entry_of(const kv_entry& entry);
std::optional<Entry> entry_if_there(const kv_entry_if_there& wire);

}  // namespace rkv::client
