// Replaces libtirpc's xdr_bytes() in the routines that rpcgen makes; the Makefile has the linker do
// that. The only difference is malloc() in the place of calloc().
//
// jemalloc clears a block of over 32 KiB by giving its pages back to the kernel. So each long
// value would cost a system call, and a page fault for each of its pages.

#include <rpc/rpc.h>

#include <cstdlib>
#include <utility>

// No source names this function, so link-time optimization would drop it without gnu::used.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): the linker's name
extern "C" [[gnu::used]] bool_t __wrap_xdr_bytes(XDR* stream, char** bytes, u_int* size,
                                                 u_int size_max) {
  if (stream->x_op == XDR_FREE) {
    std::free(std::exchange(*bytes, nullptr));
    return TRUE;
  }
  if (xdr_u_int(stream, size) == FALSE || *size > size_max) return FALSE;
  if (stream->x_op == XDR_ENCODE || *bytes != nullptr || *size == 0) {
    return xdr_opaque(stream, *bytes, *size);
  }
  *bytes = static_cast<char*>(std::malloc(*size));
  if (*bytes != nullptr && xdr_opaque(stream, *bytes, *size) != FALSE) return TRUE;
  std::free(std::exchange(*bytes, nullptr));
  return FALSE;
}
