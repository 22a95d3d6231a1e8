#include "etcd/transport/request_parser.h"

#include <cppunit/extensions/HelperMacros.h>
#include <etcd.pb.h>

#include <string>
#include <string_view>

namespace rkv::etcd {
namespace {

class EtcdRequestParserTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(EtcdRequestParserTest);
  CPPUNIT_TEST(json_has_many_spellings);
  CPPUNIT_TEST(base64_may_have_line_breaks);
  CPPUNIT_TEST(errors_name_the_field);
  CPPUNIT_TEST(malformed_json_is_refused);
  CPPUNIT_TEST(items_are_counted_behind_any_quotes);
  CPPUNIT_TEST(binary_fields_are_counted_and_unknown_ones_dropped);
  CPPUNIT_TEST_SUITE_END();

  void json_has_many_spellings() {
    const std::string plain = R"(success { request_range { key: "a" limit: 1000 )"
                              R"(sort_order: DESCEND keys_only: true } })";
    for (const char* const range :
         {R"({"key":"YQ==","limit":"1000","sort_order":"DESCEND","keys_only":true})",
          R"({'key':'YQ', limit : 1e3, sortOrder:2, keysOnly:"true", revision:null,})",
          R"({"k\u0065y":"YQ\u003d=","x":[{'"':"}"},-1.5,],"limit":1000.0,
                 "sort_order":"2","keys_only":true})"}) {
      const std::string step = std::string(R"({"request_range":)") + range + "}";
      CPPUNIT_ASSERT_EQUAL(plain, read<pb::TxnRequest>(R"({"success":[)" + step + "]}"));
      CPPUNIT_ASSERT_EQUAL(plain, read<pb::TxnRequest>(R"({"success":)" + step + "}"));
    }
    CPPUNIT_ASSERT_EQUAL(std::string("ID: 9223372036854775807"),
                         read<pb::LeaseRevokeRequest>(R"({"ID":9223372036854775807})"));
  }

  void base64_may_have_line_breaks() {
    CPPUNIT_ASSERT_EQUAL(std::string(R"(key: "abcd" value: "~~~~~~")"),
                         read<pb::PutRequest>(R"({"key":"YWJj\r\nZA=\n=\n","value":"fn5-fn5-"})"));
    for (const std::string text : {"Y", "YQ=", "YQ===", "YQ==YQ==", "Y Q==", "=", "\\u0159Q=="}) {
      const std::string said = read<pb::PutRequest>(R"({"key":")" + text + "\"}");
      CPPUNIT_ASSERT_MESSAGE(said, said.starts_with("the JSON is wrong"));
    }
  }

  void errors_name_the_field() {
    const auto expect = [](std::string_view json, std::string_view field) {
      const std::string said = read<pb::TxnRequest>(json);
      CPPUNIT_ASSERT_MESSAGE(said, said.starts_with("the ") && said.contains(field));
      CPPUNIT_ASSERT_MESSAGE(said, said.find_first_of("%\\\"\n") == said.npos);
    };
    expect(R"({"compare":[{"target":"VERSON"}]})", "target");
    expect(R"({"x":1,"compare":[{"target":"VERSON","y":1}]})", "target");
    expect(R"({"success":{"requestRange":{"sortOrder":"DOWN"}}})", "sort_order");
    expect(R"({"failure":[{"requestPut":{"lease":9223372036854775808}}]})", "lease");
    expect(R"({"failure":[{"requestPut":{"key":"%"}}]})", "key");
    expect(R"({"success":[{"request_put":{"prev_kv":[]}}]})", "prev_kv");
    expect(R"({"success":[7]})", "success");
    expect(R"({"success":[{"request_put":{},"request_range":{}}]})", "request_range");
  }

  void malformed_json_is_refused() {
    for (const char* const json : {"{", "{,}", "{'a", "{'a\\", "{'\\u12", "{a}", "{a:}", "{a:b}",
                                   "{a:1 b:2}", "{a:[1}", "{a:[,]}", "{'a\":1}"}) {
      CPPUNIT_ASSERT_MESSAGE(json, read<pb::Empty>(json).starts_with("the JSON is wrong"));
    }
    CPPUNIT_ASSERT(
        read<pb::Empty>("{a:" + std::string(1000, '[')).starts_with("the JSON is wrong"));
  }

  void items_are_counted_behind_any_quotes() {
    for (const std::string head : {R"({'x':'"',y:[)", R"({"x":"'",y:[)", R"({'x':'\'}',y:[)"}) {
      CPPUNIT_ASSERT_EQUAL(std::string(), read<pb::Empty>(head + times(1000, "[],") + "]}"));
      CPPUNIT_ASSERT_EQUAL(std::string(kTooLarge.text),
                           read<pb::Empty>(head + times(kRequestItemsMax, "1,") + "]}"));
    }
  }

  void binary_fields_are_counted_and_unknown_ones_dropped() {
    pb::TxnRequest txn;
    for (std::size_t i = 0; i < kRequestItemsMax / 2; ++i) txn.add_success()->mutable_request_put();
    pb::TxnRequest parsed;
    CPPUNIT_ASSERT(parse_binary(txn.SerializeAsString(), parsed).ok());
    txn.add_compare();
    parsed.Clear();
    CPPUNIT_ASSERT(parse_binary(txn.SerializeAsString(), parsed) == kTooLarge);

    // Field 15 is unknown, and field 1 has the wrong type.
    for (const char* const unknown : {"\x7a\x01z", "\x0a\x01z"}) {
      pb::LeaseRevokeRequest name;
      CPPUNIT_ASSERT(parse_binary(std::string("\x08\x07") + unknown, name).ok());
      CPPUNIT_ASSERT_EQUAL(std::string("\x08\x07"), name.SerializeAsString());
    }
  }

  // The message as text, or the error.
  template <typename Request>
  static std::string read(std::string_view json) {
    Request request;
    JsonParser parser(json);
    const Error error = parser.next(request);
    return error.ok() ? request.ShortDebugString() : std::string(error.text);
  }

  static std::string times(std::size_t count, std::string_view text) {
    std::string all;
    for (std::size_t i = 0; i < count; ++i) all += text;
    return all;
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(EtcdRequestParserTest);

}  // namespace
}  // namespace rkv::etcd
