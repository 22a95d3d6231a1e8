#pragma once

#include <absl/functional/function_ref.h>
#include <rpc/rpc.h>

#include <cstddef>
#include <cstring>
#include <string_view>

#include "base/xdr.h"
#include "rpc/record.h"

namespace rkv::rpc {

// A routine made by rpcgen for a type T, with its type kept.
template <typename T>
using XdrRoutine = bool_t (*)(XDR*, T*);

// The same without its type, as libtirpc wants it.
template <typename T>
xdrproc_t untyped(XdrRoutine<T> routine) {
  return reinterpret_cast<xdrproc_t>(routine);
}

// A decoded value that is freed at the end of its scope.
template <typename T>
class Decoded {
 public:
  explicit Decoded(XdrRoutine<T> routine) : routine_(routine) {}
  ~Decoded() { xdr_free(untyped(routine_), &value_); }
  Decoded(const Decoded&) = delete;
  Decoded& operator=(const Decoded&) = delete;
  T* get() { return &value_; }
  T& operator*() { return value_; }
  T* operator->() { return &value_; }

 private:
  const XdrRoutine<T> routine_;
  T value_{};
};

// A decoded enum as a plain number. Another release may send a number that the enum does not have.
template <typename WireEnum>
int number_of(const WireEnum& value) {
  int number = 0;
  static_assert(sizeof number == sizeof value);
  std::memcpy(&number, &value, sizeof number);
  return number;
}

// An XdrRoutine for a type that lists its fields (base/xdr.h), instead of one made by rpcgen. For
// streams in memory only. XDR_FREE clears the value.
template <typename T>
bool_t xdr_fields(XDR* stream, T* value);

// The encoding half of xdr_fields(). `size` is xdr::size_of(each...).
bool_t encode_fields(XDR* stream, std::size_t size, const auto&... each) {
  if (size > stream->x_handy) return FALSE;
  xdr::write_to(static_cast<char*>(stream->x_private), each...);
  return XDR_SETPOS(stream, XDR_GETPOS(stream) + static_cast<u_int>(size));
}

// Decodes a whole value. True if it was decoded and no byte is left over. On failure, the decoded
// parts have been freed.
bool decode_all(std::string_view bytes, xdrproc_t routine, void* value);
// The same; on failure the value is reset to T().
template <typename T>
bool decode_all(std::string_view bytes, XdrRoutine<T> routine, T* value) {
  if (decode_all(bytes, untyped(routine), static_cast<void*>(value))) return true;
  *value = T();
  return false;
}

// Appends one record of one fragment to `out`: its mark and the bytes that `encode` writes. If
// `encode` fails, it is called again with more room, up to `size_max` bytes of record. If it still
// fails, returns false and leaves `out` unchanged.
bool append_record(OutputBuffer& out, std::size_t size_hint, std::size_t size_max,
                   absl::FunctionRef<bool(XDR*)> encode);

template <typename T>
bool_t xdr_fields(XDR* stream, T* value) {
  switch (stream->x_op) {
    case XDR_ENCODE:
      return encode_fields(stream, xdr::size_of(*value), *value);
    case XDR_DECODE: {
      xdr::Reader reader({static_cast<const char*>(stream->x_private), stream->x_handy});
      reader(*value);
      return reader.ok() &&
             XDR_SETPOS(stream, XDR_GETPOS(stream) + static_cast<u_int>(reader.position()));
    }
    case XDR_FREE:
      *value = T();
      return TRUE;
  }
  return FALSE;
}

}  // namespace rkv::rpc
