#pragma once

#include <kv.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/results.h"
#include "model/kv/range.h"
#include "model/kv/read_options.h"
#include "rpc/xdr_stream.h"

namespace rkv::client {

// Conversions between the types of kv.x and those of this library that several procedures need.

// ---- arguments ----------------------------------------------------------------------------------

// Opaque data of kv.x that refers to `bytes`. Its pointer is not const, but encoding does not write
// through it.
template <typename Opaque>
Opaque refer(std::string_view bytes) {
  return {static_cast<u_int>(bytes.size()), const_cast<char*>(bytes.data())};
}

inline kv_operation_id wire_operation(const OperationId& operation) {
  return {operation.client, operation.sequence, operation.first_outstanding};
}

kv_read_options wire_read_options(const kv::ReadOptions& options);

// kOverLimit, with the limit and the size, if a bound would not decode at the server.
Status check_bounds(const kv::Range& range, const Bounds& bounds);

// ---- results ------------------------------------------------------------------------------------

using rpc::number_of;

// The items of a decoded list.
template <typename List>
auto items_of(const List& list) {
  const auto& [count, items] = list;
  return std::span(items, count);
}

// Decoded opaque data.
template <typename Opaque>
std::string bytes_of(const Opaque& opaque) {
  const std::span<char> bytes = items_of(opaque);
  return {bytes.data(), bytes.size()};
}

// Makes a text from a server printable: one line without control characters.
std::string one_line(std::string_view text);

// Cut to what a Duration holds.
Duration duration_of_ms(std::uint64_t ms);

Entry entry_of(const kv_entry& entry);

// The failure in a server's answer: its status, and its reason together with the server's name.
Status failure_of_answer(int status, const kv_failure& failure, const std::string& server);
// The same in an outcome that names its server, with the replica and the failure's position.
void take_failure(int status, const kv_failure& failure, Outcome& outcome);
void take_failure(int status, const kv_failure& failure, EventsOutcome& outcome);
void take_partly(const kv_partly_applied& partly, WriteOutcome& outcome);

// A result of kv.x whose arm of success is not rpcgen's, because it has a type that lists its own
// fields (base/xdr.h). `Ok` needs a static function `bool_t xdr(XDR*, Ok*)`.
template <typename Ok>
struct OwnResult {
  kv_status status = KV_OK;
  struct {
    Ok ok;
    kv_failure failure{};
  } arms;

  static bool_t xdr(XDR* stream, OwnResult* result) {
    if (xdr_kv_status(stream, &result->status) == FALSE) return FALSE;
    return number_of(result->status) == KV_OK ? Ok::xdr(stream, &result->arms.ok)
                                              : xdr_kv_failure(stream, &result->arms.failure);
  }
};

}  // namespace rkv::client
