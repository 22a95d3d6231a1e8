// The replacement of xdr_bytes(), beside the function of libtirpc.

#include <cppunit/extensions/HelperMacros.h>
#include <rpc/rpc.h>

#include <string>
#include <tuple>

#include "base/bytes.h"

// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): the linker's name
extern "C" bool_t __real_xdr_bytes(XDR* stream, char** bytes, u_int* size, u_int size_max);

namespace rkv::rpc {

class XdrBytesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(XdrBytesTest);
  CPPUNIT_TEST(it_decodes_encodes_and_frees_as_libtirpc);
  CPPUNIT_TEST_SUITE_END();

  static constexpr u_int kSizeMax = 6;

  // Whether it decodes, where the stream ends, and the value when it is encoded again.
  static std::tuple<bool, u_int, std::string> pass(decltype(&xdr_bytes) routine,
                                                   std::string input) {
    XDR stream;
    xdrmem_create(&stream, input.data(), static_cast<u_int>(input.size()), XDR_DECODE);
    char* bytes = nullptr;
    u_int size = 0;
    const bool is_decoded = routine(&stream, &bytes, &size, kSizeMax) != FALSE;
    const u_int end = XDR_GETPOS(&stream);
    std::string again(input.size(), 'x');
    xdrmem_create(&stream, again.data(), static_cast<u_int>(again.size()), XDR_ENCODE);
    CPPUNIT_ASSERT(!is_decoded || routine(&stream, &bytes, &size, kSizeMax) != FALSE);
    stream.x_op = XDR_FREE;
    CPPUNIT_ASSERT(routine(&stream, &bytes, &size, kSizeMax) != FALSE && bytes == nullptr);
    return {is_decoded, end, again};
  }

  void it_decodes_encodes_and_frees_as_libtirpc() {
    CPPUNIT_ASSERT(&xdr_bytes != &__real_xdr_bytes);
    for (std::size_t size = 0; size <= kSizeMax + 1; ++size) {
      std::string whole;
      append_opaque(whole, std::string("abcdefg", size));
      CPPUNIT_ASSERT_EQUAL(size <= kSizeMax, std::get<bool>(pass(xdr_bytes, whole)));
      for (std::size_t cut = 0; cut <= whole.size(); ++cut) {
        const std::string input = whole.substr(0, cut);
        CPPUNIT_ASSERT(pass(xdr_bytes, input) == pass(__real_xdr_bytes, input));
      }
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(XdrBytesTest);

}  // namespace rkv::rpc
