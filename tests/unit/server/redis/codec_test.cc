#include "server/redis/codec.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

#include "server/redis/scripts.h"

namespace rkv::redis {
namespace {

// A reply of Redis that is made here.
class Made {
 public:
  static Made number(long long value) {
    Made made;
    made.reply_.type = REDIS_REPLY_INTEGER;
    made.reply_.integer = value;
    return made;
  }
  static Made text(std::string text) {
    Made made;
    made.reply_.type = REDIS_REPLY_STRING;
    made.text_ = std::move(text);
    return made;
  }
  static Made list(std::vector<Made> parts) {
    Made made;
    made.reply_.type = REDIS_REPLY_ARRAY;
    made.parts_ = std::move(parts);
    return made;
  }

  Reply reply() { return Reply(fill()); }

 private:
  redisReply* fill() {
    reply_.str = text_.data();
    reply_.len = text_.size();
    elements_.clear();
    for (Made& part : parts_) elements_.push_back(part.fill());
    reply_.elements = elements_.size();
    reply_.element = elements_.data();
    return &reply_;
  }

  redisReply reply_{};
  std::string text_;
  std::vector<Made> parts_;
  std::vector<redisReply*> elements_;
};

class RedisCodecTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RedisCodecTest);
  CPPUNIT_TEST(data_of_a_key);
  CPPUNIT_TEST(arguments_of_a_put);
  CPPUNIT_TEST(an_outstanding_write_of_an_earlier_session);
  CPPUNIT_TEST(a_client_that_acknowledges_nothing);
  CPPUNIT_TEST(a_page_with_more_after_it_ends_at_a_key);
  CPPUNIT_TEST(a_page_beyond_the_limits_is_refused);
  CPPUNIT_TEST(lost_positions);
  CPPUNIT_TEST(results_of_writes);
  CPPUNIT_TEST(errors);
  CPPUNIT_TEST(targets_of_redirections);
  CPPUNIT_TEST_SUITE_END();

 public:
  void data_of_a_key() {
    const std::optional<kv::Entry> entry = entry_of(std::string("3 7000 7042 a value\0!", 21));
    CPPUNIT_ASSERT(entry.has_value());
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{3}, entry->version);
    CPPUNIT_ASSERT_EQUAL(Position{7000}, entry->created);
    CPPUNIT_ASSERT_EQUAL(Position{7042}, entry->modified);
    CPPUNIT_ASSERT_EQUAL(std::string("a value\0!", 9), entry->value);
    CPPUNIT_ASSERT(entry_of("1 2 3 ").has_value());
    for (const char* const foreign : {"", "text", "1", "1 2", "1 2 3", "1 2 x value", "-1 2 3 x"}) {
      CPPUNIT_ASSERT_MESSAGE(foreign, !entry_of(foreign).has_value());
    }
  }

  void arguments_of_a_put() {
    kv::Command command;
    command.key = "k";
    command.value = "v";
    command.operation = {77, (std::uint64_t{5} << 32) + 9, (std::uint64_t{5} << 32) + 8};
    Arguments arguments;
    append_write(command, 7042, &arguments);
    const Arguments expected = {"8", "7042", "77", "5", "9", "8", "put", "k", "v"};
    CPPUNIT_ASSERT(expected == arguments);
  }

  // Nothing of its own session may be forgotten for it.
  void an_outstanding_write_of_an_earlier_session() {
    kv::Command command;
    command.kind = kv::Command::Kind::kDel;
    command.key = "k";
    command.operation = {77, (std::uint64_t{6} << 32) + 9, (std::uint64_t{5} << 32) + 8};
    Arguments arguments;
    append_write(command, 0, &arguments);
    const Arguments expected = {"7", "0", "77", "6", "9", "1", "del", "k"};
    CPPUNIT_ASSERT(expected == arguments);
  }

  // A client that never says for which writes it waits has its latest replies kept.
  void a_client_that_acknowledges_nothing() {
    kv::Command command;
    command.kind = kv::Command::Kind::kDel;
    command.key = "k";
    command.operation = {77, (std::uint64_t{6} << 32) + 5000, 0};
    Arguments arguments;
    append_write(command, 0, &arguments);
    const Arguments expected = {"7", "0", "77", "6", "5000", "3977", "del", "k"};
    CPPUNIT_ASSERT(expected == arguments);
    CPPUNIT_ASSERT(check_id(command.operation).ok());
    CPPUNIT_ASSERT(check_id({77, 5, 6}).code() == StatusCode::kExpired);
  }

  void a_page_with_more_after_it_ends_at_a_key() {
    const auto page_with = [](std::vector<Made> entries) {
      Made made = Made::list({Made::number(7), Made::text(""), Made::text(""), Made::number(1),
                              Made::number(1), Made::list(std::move(entries))});
      return page_of({}, made.reply());
    };
    const kv::ScanPage page = page_with({Made::text("key"), Made::text("1 2 3 value")}).value();
    CPPUNIT_ASSERT(page.more && page.last == "key");
    CPPUNIT_ASSERT(!page_with({}).ok());
  }

  // The answer to a client could not be encoded.
  void a_page_beyond_the_limits_is_refused() {
    const auto is_taken = [](std::size_t key_size, std::size_t count) {
      std::vector<Made> entries;
      for (std::size_t i = 0; i < count; ++i) {
        entries.push_back(Made::text(std::string(key_size, 'k')));
        entries.push_back(Made::text("1 2 3 value"));
      }
      Made made = Made::list({Made::number(7), Made::text(""), Made::text(""), Made::number(1),
                              Made::number(0), Made::list(std::move(entries))});
      return page_of({}, made.reply()).ok();
    };
    CPPUNIT_ASSERT(is_taken(kLargeBounds.key_size, 1) && !is_taken(kLargeBounds.key_size + 1, 1));
    CPPUNIT_ASSERT(is_taken(1, kEntriesMax) && !is_taken(1, kEntriesMax + 1));
  }

  void lost_positions() {
    Made made =
        Made::list({Made::number(9500), Made::text("9000 abc"), Made::text("0 1000 1500 9000 ")});
    const State state(made.reply());
    CPPUNIT_ASSERT_EQUAL(Position{9500}, state.position);
    for (const Position kept : {1000, 1200, 1500, 9000, 9001}) {
      CPPUNIT_ASSERT(!state.has_lost(kept));
    }
    for (const Position lost : {1, 999, 1501, 8999}) CPPUNIT_ASSERT(state.has_lost(lost));
    Made empty = Made::list({});
    CPPUNIT_ASSERT(!State(empty.reply()).has_lost(5));
  }

  void results_of_writes() {
    Made put = Made::list({Made::number(1), Made::number(2), Made::number(7043)});
    const replica::WriteResult done = write_result_of(put.reply(), false);
    CPPUNIT_ASSERT(done.status.ok());
    CPPUNIT_ASSERT(done.applied.outcome == kv::Applied::Outcome::kApplied);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2}, done.applied.version);
    CPPUNIT_ASSERT_EQUAL(Position{7043}, done.applied.position);

    Made lost = Made::list({Made::number(7), Made::number(0), Made::number(9001)});
    const replica::WriteResult refused = write_result_of(lost.reply(), false);
    CPPUNIT_ASSERT(refused.status.code() == StatusCode::kRevisionGone);
    CPPUNIT_ASSERT_EQUAL(Position{9001}, refused.applied.position);

    Made incr = Made::list(
        {Made::number(1), Made::number(0), Made::number(7044), Made::number(1),
         Made::list({Made::number(4), Made::number(3), Made::text("9223372036854775807")})});
    const replica::WriteResult added = write_result_of(incr.reply(), true);
    const Result<kv::StepsResult> steps = kv::decode_result(*added.applied.result);
    CPPUNIT_ASSERT(steps.ok() && steps.value().succeeded);
    CPPUNIT_ASSERT_EQUAL(std::int64_t{INT64_MAX}, steps.value().results.at(0).number);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{3}, steps.value().results.at(0).version);
  }

  void errors() {
    for (const char* const passing : {"OOM command not allowed", "READONLY You can't write",
                                      "LOADING Redis is loading", "NOREPLICAS Not enough"}) {
      CPPUNIT_ASSERT(status_of_error(passing).code() == StatusCode::kUnavailable);
    }
    CPPUNIT_ASSERT(status_of_error("WRONGTYPE Operation").code() == StatusCode::kInternal);
  }

  void targets_of_redirections() {
    const auto target = [](const char* redirection) {
      const std::optional<net::HostPort> found = target_of(redirection, {"asked", 1});
      return found ? found->host + " " + std::to_string(found->port) : "none";
    };
    CPPUNIT_ASSERT_EQUAL(std::string("10.0.0.1 6381"), target("ASK 3999 10.0.0.1:6381"));
    CPPUNIT_ASSERT_EQUAL(std::string("::1 6381"), target("ASK 3999 ::1:6381"));
    CPPUNIT_ASSERT_EQUAL(std::string("::1 6381"), target("ASK 3999 [::1]:6381"));
    CPPUNIT_ASSERT_EQUAL(std::string("asked 6381"), target("ASK 3999 :6381"));
    for (const char* const wrong : {"ASK ", "ASK 3999 host", "ASK 3999 host:", "ASK 1 h:70000"}) {
      CPPUNIT_ASSERT_EQUAL(std::string("none"), target(wrong));
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(RedisCodecTest);

}  // namespace
}  // namespace rkv::redis
