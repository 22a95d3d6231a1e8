// The functions that programs call if they were compiled with the header of release 0.1.0. Its
// structs were smaller. They are repeated here, and must never change.

#include <chrono>
#include <cstdint>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "librkv/librkv.h"

namespace rkv::library::release_0_1 {

using librkv::Client;
using std::string_view;
using std::chrono::milliseconds;

struct Result {
  librkv::Code code = librkv::Code::kOk;
  std::string reason;
  std::string server;
};
struct Entry {
  std::string value;
  std::uint64_t version = 0;
};
struct ReadResult : Result {
  Entry entry;
};
struct WriteResult : Result {
  std::uint64_t version = 0;
  std::optional<Entry> previous;
  std::int64_t number = 0;
};
struct ReadOptions {
  milliseconds timeout;
  librkv::Consistency consistency;
};
struct WriteOptions {
  milliseconds timeout;
  bool if_absent;
  std::optional<std::uint64_t> if_version;
  std::optional<std::string> if_value;
  bool wants_previous;
};
struct Compare {
  librkv::Compare::Kind kind;
  std::string key;
  std::uint64_t version;
  std::string value;
};
struct Step {
  librkv::Step::Kind kind;
  std::string key;
  std::string value;
  std::int64_t amount;
};
struct Transaction {
  std::vector<Compare> compares;
  std::vector<Step> then;
  std::vector<Step> otherwise;
};
struct StepResult {
  std::optional<Entry> entry;
  std::uint64_t version = 0;
  std::int64_t number = 0;
};
struct TransactResult : Result {
  bool succeeded = false;
  std::vector<StepResult> steps;
};
struct ListOptions {
  milliseconds timeout;
  librkv::Consistency consistency;
  bool reverse;
  bool keys_only;
  std::uint32_t limit;
};
struct ListedEntry {
  std::string key;
  Entry entry;
};
struct Page : Result {
  std::vector<ListedEntry> entries;
  std::string next;
};

// These were members of librkv::Client, whose names the present header has taken. So they get their
// symbols by hand. The Itanium C++ ABI passes `this` as a first parameter, and spells std::int64_t
// as the type that it is.
#if __SIZEOF_LONG__ == 8
#define RKV_INT64 "l"
#else
#define RKV_INT64 "x"
#endif
#define RKV_VIEW "St17basic_string_viewIcSt11char_traitsIcEE"
#define RKV_TIME "NSt6chrono8durationI" RKV_INT64 "St5ratioIL" RKV_INT64 "1EL" RKV_INT64 "1000EEEE"
#define RKV_MEMBER(name) __asm__("_ZN6librkv6Client" name)

ReadResult get(Client& client, string_view key, const ReadOptions& options)
    RKV_MEMBER("3getE" RKV_VIEW "RKNS_11ReadOptionsE");
WriteResult put(Client& client, string_view key, string_view value, const WriteOptions& options)
    RKV_MEMBER("3putE" RKV_VIEW "S4_RKNS_12WriteOptionsE");
WriteResult del(Client& client, string_view key, const WriteOptions& options)
    RKV_MEMBER("3delE" RKV_VIEW "RKNS_12WriteOptionsE");
WriteResult incr(Client& client, string_view key, std::int64_t amount, milliseconds timeout)
    RKV_MEMBER("4incrE" RKV_VIEW RKV_INT64 RKV_TIME);
WriteResult append(Client& client, string_view key, string_view value, milliseconds timeout)
    RKV_MEMBER("6appendE" RKV_VIEW "S4_" RKV_TIME);
TransactResult transact(Client& client, const Transaction& transaction, milliseconds timeout)
    RKV_MEMBER("8transactERKNS_11TransactionE" RKV_TIME);
Page list(Client& client, const librkv::Range& range, const ListOptions& options, string_view next)
    RKV_MEMBER("4listERKNS_5RangeERKNS_11ListOptionsE" RKV_VIEW);

namespace {

// Returns what `call` does, or a failure if the conversions in it lack memory.
template <typename Call>
auto guarded(const Call& call) {
  decltype(call()) result;
  try {
    result = call();
  } catch (const std::bad_alloc&) {
    result.code = librkv::Code::kInternal;
    result.reason = "out of memory";
  }
  return result;
}

Result common_part(librkv::Result& result) {
  return {result.code, std::move(result.reason), std::move(result.server)};
}

Entry old_form(librkv::Entry& entry) { return {std::move(entry.value), entry.version}; }

std::optional<Entry> old_form(std::optional<librkv::Entry>& entry) {
  return entry ? std::optional(old_form(*entry)) : std::nullopt;
}

WriteResult old_form(librkv::WriteResult result) {
  return {common_part(result), result.version, old_form(result.previous), result.number};
}

librkv::WriteOptions new_form(const WriteOptions& options) {
  return {options.timeout, options.if_absent, options.if_version, options.if_value,
          options.wants_previous};
}

std::vector<librkv::Step> new_form(const std::vector<Step>& steps) {
  std::vector<librkv::Step> made;
  made.reserve(steps.size());
  for (const Step& step : steps) made.push_back({step.kind, step.key, step.value, step.amount});
  return made;
}

}  // namespace

ReadResult get(Client& client, string_view key, const ReadOptions& options) {
  librkv::ReadResult result = client.get(key, {options.timeout, options.consistency});
  return {common_part(result), old_form(result.entry)};
}

WriteResult put(Client& client, string_view key, string_view value, const WriteOptions& options) {
  return guarded([&] { return old_form(client.put(key, value, new_form(options))); });
}

WriteResult del(Client& client, string_view key, const WriteOptions& options) {
  return guarded([&] { return old_form(client.del(key, new_form(options))); });
}

WriteResult incr(Client& client, string_view key, std::int64_t amount, milliseconds timeout) {
  return old_form(client.incr(key, amount, timeout));
}

WriteResult append(Client& client, string_view key, string_view value, milliseconds timeout) {
  return old_form(client.append(key, value, timeout));
}

TransactResult transact(Client& client, const Transaction& transaction, milliseconds timeout) {
  return guarded([&] {
    librkv::Transaction made{{}, new_form(transaction.then), new_form(transaction.otherwise)};
    for (const Compare& each : transaction.compares) {
      made.compares.push_back({each.kind, each.key, each.version, each.value});
    }
    librkv::TransactResult result = client.transact(made, timeout);
    TransactResult old{common_part(result), result.succeeded, {}};
    for (librkv::StepResult& step : result.steps) {
      old.steps.push_back({old_form(step.entry), step.version, step.number});
    }
    return old;
  });
}

Page list(Client& client, const librkv::Range& range, const ListOptions& options,
          string_view next) {
  return guarded([&] {
    librkv::Page page = client.list(
        range,
        {options.timeout, options.consistency, options.reverse, options.keys_only, options.limit},
        next);
    Page old{common_part(page), {}, std::move(page.next)};
    for (librkv::ListedEntry& each : page.entries) {
      old.entries.push_back({std::move(each.key), old_form(each.entry)});
    }
    return old;
  });
}

}  // namespace rkv::library::release_0_1
