#include "server/redis/info.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

namespace rkv::redis {
namespace {

class RedisInfoTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RedisInfoTest);
  CPPUNIT_TEST(redis_and_valkey_tell_their_mode);
  CPPUNIT_TEST(eviction_of_any_key_refuses_writes);
  CPPUNIT_TEST(a_primary_needs_a_file_or_a_copy);
  CPPUNIT_TEST(buffers_for_replicas_do_not_fill_the_memory);
  CPPUNIT_TEST_SUITE_END();

 public:
  void redis_and_valkey_tell_their_mode() {
    Options cluster;
    cluster.is_cluster = true;
    for (const std::string field : {"redis_mode", "server_mode"}) {
      const std::string start = "redis_version:7.2.4\r\n" + field;
      CPPUNIT_ASSERT_EQUAL(std::string(), why_unfit(start + ":cluster\r\n", cluster));
      CPPUNIT_ASSERT_EQUAL(std::string(), why_unfit(start + ":standalone\r\n", {}));
      CPPUNIT_ASSERT(why_unfit(start + ":cluster\r\n", {}).ends_with("use --redis-cluster"));
      CPPUNIT_ASSERT(why_unfit(start + ":standalone\r\n", cluster).ends_with("use --redis"));
      CPPUNIT_ASSERT(why_unfit(start + ":sentinel\r\n", {}).ends_with("--redis-sentinel"));
    }
  }

  void eviction_of_any_key_refuses_writes() {
    const char* const evicting = "maxmemory:100\r\nmaxmemory_policy:allkeys-lfu\r\n";
    CPPUNIT_ASSERT(memory_of(evicting, {}).refuses_writes);
    Options allowing;
    allowing.allows_eviction = true;
    for (const Memory& named : {memory_of(evicting, allowing),
                                memory_of("maxmemory:0\nmaxmemory_policy:allkeys-lfu\n", {})}) {
      CPPUNIT_ASSERT(!named.refuses_writes);
      CPPUNIT_ASSERT(named.problem.contains("maxmemory-policy"));
    }
    CPPUNIT_ASSERT_EQUAL(std::string(),
                         memory_of("maxmemory:100\nmaxmemory_policy:volatile-ttl\n", {}).problem);
  }

  void a_primary_needs_a_file_or_a_copy() {
    const std::string forgetful = "aof_enabled:0\n";
    Options options;
    options.copies = 0;
    CPPUNIT_ASSERT(why_not_durable(forgetful, options, false).contains("appendonly yes"));
    CPPUNIT_ASSERT(why_not_durable(forgetful, options, true).empty());
    CPPUNIT_ASSERT(why_not_durable("aof_enabled:1\n", options, false).empty());
    options.copies = 1;
    CPPUNIT_ASSERT(why_not_durable(forgetful, options, false).empty());
  }

  void buffers_for_replicas_do_not_fill_the_memory() {
    const std::string info = "used_memory:120\nmaxmemory:100\nmaxmemory_policy:noeviction\n";
    CPPUNIT_ASSERT(memory_of(info, {}).problem.ends_with("full (maxmemory)"));
    CPPUNIT_ASSERT(!memory_of(info, {}).refuses_writes);  // Redis takes deletes
    CPPUNIT_ASSERT_EQUAL(std::string(),
                         memory_of(info + "mem_not_counted_for_evict:30\n", {}).problem);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(RedisInfoTest);

}  // namespace
}  // namespace rkv::redis
