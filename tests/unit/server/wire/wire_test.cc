#include <cppunit/extensions/HelperMacros.h>
#include <kv.h>

#include <cstring>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "model/kv/command.h"
#include "rpc/datagram.h"
#include "rpc/rpc_header.h"
#include "server/wire/wire.h"
#include "wire_sizes.h"

namespace rkv::wire {
namespace {

// A value through rpcgen's own routine, as bytes.
template <typename T>
std::string encoded(bool_t (*routine)(XDR*, T*), T value) {
  std::string bytes(kCommandSizeMax + 1024, '\0');
  XDR xdr;
  xdrmem_create(&xdr, bytes.data(), static_cast<u_int>(bytes.size()), XDR_ENCODE);
  CPPUNIT_ASSERT(routine(&xdr, &value) != FALSE);
  bytes.resize(XDR_GETPOS(&xdr));
  return bytes;
}

class WireTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(WireTest);
  CPPUNIT_TEST(c_and_cpp_agree_on_the_generated_types);
  CPPUNIT_TEST(a_command_is_the_xdr_of_kv_x);
  CPPUNIT_TEST(the_largest_command_is_within_its_limit);
  CPPUNIT_TEST(every_result_of_a_write_fits_a_datagram);
  CPPUNIT_TEST(a_long_reason_is_cut_to_the_wire);
  CPPUNIT_TEST_SUITE_END();

 public:
  // An empty union has no size in C and one byte in C++: kv.x must have none.
  void c_and_cpp_agree_on_the_generated_types() {
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_put_args(), sizeof(kv_put_args));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_put_result(), sizeof(kv_put_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_get_result(), sizeof(kv_get_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_replicas_result(), sizeof(kv_replicas_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_status_result(), sizeof(kv_status_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_envelope(), sizeof(kv_envelope));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_rput_args(), sizeof(kv_rput_args));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_rput_result(), sizeof(kv_rput_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_command_body(), sizeof(kv_command_body));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_transact_args(), sizeof(kv_transact_args));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_transact_result(), sizeof(kv_transact_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_range_args(), sizeof(kv_range_args));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_range_result(), sizeof(kv_range_result));
    CPPUNIT_ASSERT_EQUAL(c_size_of_kv_session_result(), sizeof(kv_session_result));
  }

  void a_command_is_the_xdr_of_kv_x() {
    std::string key("k\0ey", 4);
    std::string value("some value");
    kv_command_body body{};
    body.operation = {11, 22, 33};
    body.change.kind = KV_COMMAND_PUT;
    kv_command_put& put = body.change.kv_command_change_u.put;
    put.key = {static_cast<u_int>(key.size()), key.data()};
    put.value = {static_cast<u_int>(value.size()), value.data()};
    CPPUNIT_ASSERT(encoded(xdr_kv_command_body, body) ==
                   kv::encode_command({kv::Command::Kind::kPut, {11, 22, 33}, key, value}));

    kv_command_body del{};
    del.operation = {11, 23, 33};
    del.change.kind = KV_COMMAND_DEL;
    del.change.kv_command_change_u.del.key = put.key;
    CPPUNIT_ASSERT(encoded(xdr_kv_command_body, del) ==
                   kv::encode_command({kv::Command::Kind::kDel, {11, 23, 33}, key, ""}));
  }

  void the_largest_command_is_within_its_limit() {
    const kv::Command largest{kv::Command::Kind::kPut,
                              {1, 2, 3},
                              std::string(kKeySizeMax, 'k'),
                              std::string(kValueSizeMax, 'v')};
    CPPUNIT_ASSERT(kv::encode_command(largest).size() <= kCommandSizeMax);
  }

  // Else a write that was done could not be answered over UDP with what became of it.
  void every_result_of_a_write_fits_a_datagram() {
    const auto fits = [](const std::string& result) {
      return result.size() + rpc::kSuccessHeaderSize <= rpc::kDatagramSizeMax;
    };
    const std::string reason(KV_REASON_MAX, 'r');
    std::vector<u_int> missing(KV_REPLICAS_MAX, UINT32_MAX);
    kv_partly_applied partly{};
    partly.missing.missing_len = static_cast<u_int>(missing.size());
    partly.missing.missing_val = missing.data();
    partly.reason = string_to_wire(reason);
    kv_put_result put{};
    kv_del_result del{};
    put.status = del.status = KV_OK;
    CPPUNIT_ASSERT(fits(encoded(xdr_kv_put_result, put)) && fits(encoded(xdr_kv_del_result, del)));
    put.status = del.status = KV_PARTLY_APPLIED;
    put.kv_put_result_u.partly = del.kv_del_result_u.partly = partly;
    CPPUNIT_ASSERT(fits(encoded(xdr_kv_put_result, put)) && fits(encoded(xdr_kv_del_result, del)));
    put.status = del.status = KV_UNAVAILABLE;
    put.kv_put_result_u.failure = {string_to_wire(reason), UINT32_MAX, {}};
    del.kv_del_result_u.failure = put.kv_put_result_u.failure;
    CPPUNIT_ASSERT(fits(encoded(xdr_kv_put_result, put)) && fits(encoded(xdr_kv_del_result, del)));
  }

  void a_long_reason_is_cut_to_the_wire() {
    std::string reason(kReasonSizeMax + 100, 'r');
    const kv_failure failure = failure_to_wire(reason, ReplicaId{1});
    CPPUNIT_ASSERT_EQUAL(kReasonSizeMax, std::strlen(failure.reason));
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(WireTest);

}  // namespace
}  // namespace rkv::wire
