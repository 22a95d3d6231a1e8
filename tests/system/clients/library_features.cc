// library_features SERVERS REPLICAS_FILE: calls what librkv has gained since release 0.1.0, at an
// empty cluster of three replicas, and says what was not as it should be.

#include <librkv.h>

#include <chrono>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "library_expect.h"

namespace {

using librkv::Compare;
using librkv::Range;
using librkv::Relation;
using librkv::Step;

bool holds(librkv::Client& client, const Compare& compare) {
  const librkv::TransactResult result = client.transact({{compare}, {Step::get("c")}, {}});
  expect(result, Code::kOk, "a transaction with a compare");
  return result.succeeded;
}

void check_compares(librkv::Client& client) {
  const std::uint64_t created = client.put("c", "a").revision;
  const std::uint64_t modified = client.put("c", "m").revision;
  const librkv::ReadResult read = client.get("c");
  expect(created > 0 && modified > created && read.revision >= modified, "revisions grow");
  expect(read.entry.created == created && read.entry.modified == modified, "an entry has them");
  for (const int distance : {-1, 0, 1}) {
    const auto operand = [distance](std::uint64_t actual) {
      return actual + static_cast<std::uint64_t>(distance);
    };
    const std::vector<std::pair<Relation, bool>> relations = {{Relation::kEqual, distance == 0},
                                                              {Relation::kNotEqual, distance != 0},
                                                              {Relation::kLess, distance > 0},
                                                              {Relation::kGreater, distance < 0}};
    for (const auto& [relation, wanted] : relations) {
      const std::string value(1, static_cast<char>('m' + distance));
      for (const Compare& compare : {Compare::version_is("c", relation, operand(2)),
                                     Compare::created_is("c", relation, operand(created)),
                                     Compare::modified_is("c", relation, operand(modified)),
                                     Compare::value_is("c", relation, value)}) {
        expect(holds(client, compare) == wanted, "a compare has its relation");
      }
    }
  }
}

void check_batches(librkv::Client& client) {
  librkv::Transaction too_long;
  too_long.then = {Step::put(std::string(1025, 'k'), "v")};
  expect(client.transact(too_long), Code::kOverLimit, "a transaction with a key that is too long");
  std::vector<Step> writes;
  writes.reserve(12'000);
  for (int i = 0; i < 12'000; ++i) writes.push_back(Step::put("b/" + std::to_string(i), "v"));
  for (const char* letter : {"a", "b", "c", "d"}) writes.push_back(Step::append("order", letter));
  writes.push_back(Step::del("missing"));
  writes.push_back(Step::del("order"));
  writes.back().wants_previous = true;
  const librkv::BatchResult done = client.batch(writes, std::chrono::seconds(60));
  expect(done, Code::kOk, "a batch");
  expect(done.writes.size() == writes.size(), "it has a result for each write");
  expect(done.writes.at(12'004), Code::kNotFound, "its del of no key");
  expect(done.writes.back().previous.value().value == "abcd", "writes of one key keep their order");
  expect(done.revision == done.writes.back().revision, "it has the revision of its last write");

  const librkv::BatchResult partly = client.batch({Step::incr("c", 1), Step::put("after", "1")});
  expect(partly, Code::kInvalid, "a batch with a wrong write");
  expect(partly.writes.at(1), Code::kOk, "the write behind it");
  expect(client.batch({Step::put("never", "1"), Step::get("c")}), Code::kInvalid, "a batched get");
  expect(client.get("never"), Code::kNotFound, "the write in front of it");
  expect(client.batch({}), Code::kOk, "an empty batch");

  librkv::Client alone("127.0.0.1:1");  // nobody listens there
  const librkv::BatchResult failed = alone.batch(writes, std::chrono::milliseconds(50));
  expect(failed, Code::kUnavailable, "a batch without a replica");
  expect(failed.writes.back().reason.find("not sent, since") == 0, "it stops sending");
}

// Needs the keys of check_batches().
void check_ranges(librkv::Client& client) {
  const Range all = Range::of_prefix("b/");
  expect(client.count(all).count == 12'000, "count() counts over pages");
  librkv::Scan scan = client.scan(all);
  std::string last;
  int count = 0;
  for (const auto& [key, entry] : scan) {
    expect(key > last && entry.value == "v" && entry.modified > 0, "a scan is in order");
    last = key;
    ++count;
  }
  expect(scan.result(), Code::kOk, "a scan");
  expect(count == 12'000, "it has all keys");
  librkv::Scan empty = client.scan(Range::of_prefix("nothing"));
  expect(empty.begin() == empty.end() && empty.result().ok(), "a scan of no key");
  librkv::Client wrong("host:port");
  librkv::Scan failed = wrong.scan(all);
  expect(failed.begin() == failed.end() && !failed.result().ok(), "a scan says that it failed");

  const librkv::ReadManyResult many = client.get_many({"b/1", "missing", "c"});
  expect(many.at_once && !many.entries.at(1) && many.entries.at(2).value().value == "m",
         "get_many() has the entries in order");
  expect(!client.get_many(std::vector<std::string>(65, "c")).at_once, "65 keys take two reads");

  const librkv::TransactResult one = client.transact({{}, {Step::del_range({"b/0", "b/1"})}, {}});
  expect(one.steps.at(0).removed == 1 && !one.steps.at(0).more, "a step removes a range");
  const librkv::CountResult removed = client.del_range(all);
  expect(removed, Code::kOk, "del_range()");
  expect(removed.count == 11'999 && !removed.at_once, "it removes all keys in two rounds");
  expect(client.count(all).count == 0 && client.get("c").ok(), "and no other key");
}

void check_large_limits(librkv::Client& plain, const char* servers) {
  const std::string key(librkv::kLargeKeySizeMax, 'k');
  const std::string value(librkv::kLargeValueSizeMax, 'v');
  librkv::Client large(servers);
  expect(large.put("long", value), Code::kOverLimit, "a long value before use_large_limits()");
  large.use_large_limits();
  expect(large.put("long", value), Code::kOk, "a long value after it");
  expect(large.put(key, value), Code::kOk, "a long key");
  expect(large.get(key).entry.value == value, "the value is read");
  expect(plain.get("long"), Code::kOverLimit, "another client's get of a long value");
  expect(plain.list(librkv::Range::of_prefix("kk")), Code::kOverLimit, "its list of a long key");
  expect(plain.del_range({"kk", "m"}).count == 2, "it removes both");
}

void check_cluster(librkv::Client& client, const std::string& file) {
  librkv::ReadOptions fresh;
  fresh.consistency = librkv::Consistency::kEventual;
  fresh.max_staleness = std::chrono::seconds(5);
  expect(client.get("c", fresh), Code::kOk, "a read with bounded staleness");
  librkv::HealthOptions both;
  both.write = true;
  const std::uint64_t keys = client.count({}).count;
  expect(client.health(both), Code::kOk, "health()");
  expect(client.count({}).count == keys, "it leaves no key");
  both.timeout = std::chrono::milliseconds(50);
  expect(librkv::Client("127.0.0.1:1").health(both), Code::kUnavailable, "health() of nobody");
  const librkv::ReplicasResult list = librkv::Client::from_file(file).replicas();
  expect(list.replicas.size() == 3 && list.replicas.at(2).id == 3, "a file names the servers");
  for (const std::string path : {"missing.conf", ".", "/dev/zero", "/dev/null"}) {
    const librkv::ReadResult read = librkv::Client::from_file(path).get("c");
    expect(read, Code::kInvalid, "a client of the file " + path);
    expect(read.reason.find(path) != std::string::npos, "the reason names it: " + read.reason);
  }
  const librkv::Client other = std::move(client);
  expect(client.incr("n"), Code::kInvalid, "a call after a move");  // NOLINT(*-use-after-move)
}

}  // namespace

int main(int argument_count, char** arguments) {
  if (argument_count != 3) return 2;
  librkv::Client client(arguments[1]);
  check_compares(client);
  check_batches(client);
  check_ranges(client);
  check_large_limits(client, arguments[1]);
  check_cluster(client, arguments[2]);
  return failures == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
