// library_client SERVERS [udp]: calls every function of librkv 0.1.0 at an empty cluster, and says
// what was not as it should be. library_test builds it with the header of that release too.

namespace librkv {
class Client;  // programs may declare it
}

#include <librkv.h>

#include <chrono>
#include <cstdlib>
#include <string>
#include <utility>

#include "library_expect.h"

namespace {

void check_writes(librkv::Client& client) {
  expect(client.get("a"), Code::kNotFound, "a get of no key");
  expect(client.del("a"), Code::kNotFound, "a del of no key");
  const librkv::WriteResult first = client.put("a", std::string("1\0 2", 4));
  expect(first, Code::kOk, "a put");
  expect(first.version == 1 && !first.server.empty(), "a put has a version and a server");
  const librkv::ReadResult read = client.get("a");
  expect(read, Code::kOk, "a get");
  expect(read.entry.value == std::string("1\0 2", 4) && read.entry.version == 1, "a get gets it");
  const auto& [value, version] = read.entry;
  expect(value.size() == 4 && version == 1, "an entry has two parts");
  expect(client.append("a", "3"), Code::kOk, "an append");
  expect(client.get("a").entry.value.size() == 5, "an append appends");
  expect(client.incr("n", 5).number == 5 && client.incr("n", -7).number == -2, "incr counts");
  expect(client.incr("a", 1), Code::kInvalid, "an incr of a text");
  expect(client.put("", "value"), Code::kInvalid, "a put without a key");
}

void check_conditions(librkv::Client& client) {
  librkv::WriteOptions options;
  options.if_absent = true;
  options.wants_previous = true;
  expect(client.put("c", "one", options), Code::kOk, "a put if absent");
  const librkv::WriteResult refused = client.put("c", "two", options);
  expect(refused, Code::kConditionFailed, "a second put if absent");
  expect(refused.previous && refused.previous->value == "one", "it returns the present entry");
  options = {};
  options.if_version = 1;
  options.if_value = "one";
  options.wants_previous = true;
  const librkv::WriteResult put = client.put("c", "two", options);
  expect(put, Code::kOk, "a put if version and value");
  expect(put.version == 2 && put.previous && put.previous->value == "one", "and its result");
  expect(client.del("c", options), Code::kConditionFailed, "a del if version");
  expect(client.get("c").entry.value == "two", "the key is as it was");
}

void check_transactions(librkv::Client& client) {
  using librkv::Compare;
  using librkv::Step;
  const librkv::Transaction move = {{Compare::exists("c"), Compare::value_is("c", "two"),
                                     Compare::version_is("c", 2), Compare::absent("d")},
                                    {Step::get("c"), Step::put("d", "two"), Step::del("c"),
                                     Step::incr("moves", 1), Step::append("log", "c")},
                                    {Step::get("d"), Step::get("c")}};
  const librkv::TransactResult moved = client.transact(move);
  expect(moved, Code::kOk, "a transaction");
  expect(moved.succeeded && moved.steps.size() == 5 && moved.steps[0].entry &&
             moved.steps[0].entry->value == "two" && moved.steps[3].number == 1,
         "its compares hold, and it has all results");
  auto [entry, version, number] = moved.steps.at(3);
  expect(!entry && version == 1 && number == 1, "the result of a step has three parts");
  const librkv::TransactResult again = client.transact(move);
  expect(again, Code::kOk, "the same again");
  expect(
      !again.succeeded && again.steps.size() == 2 && again.steps[0].entry && !again.steps[1].entry,
      "its compares do not hold any more");
  expect(client.transact({}), Code::kInvalid, "a transaction without steps");
}

void check_ranges(librkv::Client& client) {
  for (int i = 0; i < 10; ++i) {
    expect(client.put("r/" + std::to_string(i), std::to_string(i)), Code::kOk, "a put");
  }
  librkv::ListOptions options;
  options.limit = 4;
  options.reverse = true;
  std::string found;
  std::string next;
  int pages = 0;
  do {
    const librkv::Page page = client.list(librkv::Range::of_prefix("r/"), options, next);
    expect(page, Code::kOk, "a page");
    for (const librkv::ListedEntry& each : page.entries) found += each.entry.value;
    next = page.next;
    ++pages;
  } while (!next.empty() && pages < 10);
  expect(found == "9876543210" && pages == 3, "the pages have all keys once: " + found);
  options = {};
  options.keys_only = true;
  options.consistency = librkv::Consistency::kEventual;
  const librkv::Page keys = client.list({"r/2", "r/4"}, options);
  expect(keys.entries.size() == 2 && keys.entries[1].key == "r/3" &&
             keys.entries[1].entry.value.empty(),
         "a list of keys has no values");
}

void check_failures(librkv::Client& client, bool udp) {
  librkv::Client wrong("host:port");
  const librkv::ReadResult read = wrong.get("a");
  expect(read, Code::kInvalid, "a client whose servers cannot be read");
  expect(read.reason.find("port") != std::string::npos, "the reason quotes it: " + read.reason);
  librkv::ClientOptions options;
  options.timeout = std::chrono::milliseconds(100);
  librkv::Client alone("127.0.0.1:1", options);  // nobody listens there
  expect(alone.put("a", "b"), Code::kUnavailable, "a put without a replica");
  expect(client.put("large", std::string(librkv::kValueSizeMax, 'x')),
         udp ? Code::kOverLimit : Code::kOk, "a put of the largest value");
  expect(client.put("large", std::string(librkv::kValueSizeMax + 1, 'x')), Code::kOverLimit,
         "a put of a larger one");
}

}  // namespace

int main(int argument_count, char** arguments) {
  if (argument_count < 2) return 2;
  expect(librkv::version() == librkv::kHeaderVersion, "the library is that of the header");
  librkv::ClientOptions options;
  options.udp = argument_count == 3;
  librkv::Client first(arguments[1], options);
  librkv::Client client = std::move(first);
  check_writes(client);
  if (!options.udp) {  // what may return long values
    check_conditions(client);
    check_transactions(client);
  }
  check_ranges(client);
  check_failures(client, options.udp);
  return failures == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
