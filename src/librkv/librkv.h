#pragma once

// librkv: a client of rkv, the replicated key-value store, for programs in C++17 or later.
//
//   #include <librkv.h>
//
//   librkv::Client client("kv1,kv2,kv3");
//   const librkv::WriteResult put = client.put("greeting", "hello");
//   if (!put.ok()) std::cerr << put.reason << '\n';
//
//   c++ program.cc $(pkg-config --cflags --libs librkv)
//
// Programs that were linked with one release go on with later ones as long as the soname is the
// same. Build a program anew when the soname changes.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace librkv {

inline constexpr std::string_view kHeaderVersion = "0.2.0";
std::string_view version();  // of the library that the program runs with

inline constexpr std::size_t kKeySizeMax = 1024;           // bytes; a key has at least one
inline constexpr std::size_t kValueSizeMax = 1024 * 1024;  // bytes
inline constexpr std::size_t kStepsMax = 64;               // of each branch of a transaction

// Why a call failed. A later release may add codes: take an unknown one for kUnknown.
enum class Code {
  kOk = 0,
  kNotFound = 1,         // there is no such key
  kConditionFailed = 2,  // a condition of a put or del did not hold; nothing happened
  kInvalid = 3,          // the call makes no sense; nothing happened
  kUnavailable = 4,      // no replica could do it in time; nothing happened
  kUnknown = 5,          // it may have happened, or may still happen
  kDenied = 6,           // this host may not do this; nothing happened
  kOverLimit = 7,        // over a limit that the reason names; nothing happened
  kInternal = 8,         // a replica or this machine is at fault; it may have happened
  kPartlyApplied = 9,    // replication forward: done, but perhaps not at all replicas
  kBusy = 10,            // too much to do; nothing happened
  kExpired = 11,         // not done now; it is not known whether an earlier try did it
  kRevisionGone = 12,    // a listing took too long: begin it again
};
// The name of a code: "not found", "outcome unknown", ...
std::string_view to_string(Code code);

// What every result has.
struct [[nodiscard]] Result {
  Code code = Code::kOk;
  std::string reason;  // for people, in one line; empty on success
  std::string server;  // "host:port" of the replica that answered; empty if none did

  bool ok() const { return code == Code::kOk; }
};

struct Entry {
  std::string value;
  std::uint64_t version = 0;  // how often the key was changed since it was created, from 1
};

struct ReadResult : Result {
  Entry entry;  // on success
};

struct WriteResult : Result {
  // On success: the version after a put, incr or append, and before a del.
  std::uint64_t version = 0;
  // The entry before the write, if it was wanted and there was one. With kConditionFailed: the
  // present entry, with its value only if it was wanted.
  std::optional<Entry> previous;
  std::int64_t number = 0;  // incr: the new number
};

// Which writes a read must see.
enum class Consistency {
  kLinearizable = 0,  // every write that was acknowledged before the call
  kSequential = 1,    // every write that this client has seen; needs replication paxos
  kEventual = 2,      // those that the asked replica has; the quickest
};

struct ReadOptions {
  std::chrono::milliseconds timeout{0};  // 0: that of the client
  Consistency consistency = Consistency::kLinearizable;
};

// Conditions, which must all hold, and what else a put or del may have.
struct WriteOptions {
  std::chrono::milliseconds timeout{0};     // 0: that of the client
  bool if_absent = false;                   // there is no such key
  std::optional<std::uint64_t> if_version;  // 0: there is no such key
  std::optional<std::string> if_value;
  bool wants_previous = false;  // return the entry before the write
};

// A condition of a transaction.
struct Compare {
  enum class Kind { kExists = 0, kAbsent = 1, kVersion = 2, kValue = 3 };
  Kind kind = Kind::kExists;
  std::string key;
  std::uint64_t version = 0;  // kVersion
  std::string value;          // kValue

  static Compare exists(std::string key) { return {Kind::kExists, std::move(key), 0, {}}; }
  static Compare absent(std::string key) { return {Kind::kAbsent, std::move(key), 0, {}}; }
  static Compare version_is(std::string key, std::uint64_t version) {
    return {Kind::kVersion, std::move(key), version, {}};
  }
  static Compare value_is(std::string key, std::string value) {
    return {Kind::kValue, std::move(key), 0, std::move(value)};
  }
};

// A step of a transaction.
struct Step {
  enum class Kind { kGet = 0, kPut = 1, kDel = 2, kIncr = 3, kAppend = 4 };
  Kind kind = Kind::kGet;
  std::string key;
  std::string value;        // kPut, kAppend
  std::int64_t amount = 0;  // kIncr

  static Step get(std::string key) { return {Kind::kGet, std::move(key), {}, 0}; }
  static Step put(std::string key, std::string value) {
    return {Kind::kPut, std::move(key), std::move(value), 0};
  }
  static Step del(std::string key) { return {Kind::kDel, std::move(key), {}, 0}; }
  static Step incr(std::string key, std::int64_t amount) {
    return {Kind::kIncr, std::move(key), {}, amount};
  }
  static Step append(std::string key, std::string value) {
    return {Kind::kAppend, std::move(key), std::move(value), 0};
  }
};

// Does the steps of `then` if every compare holds, or else those of `otherwise`: all at one moment,
// or none.
struct Transaction {
  std::vector<Compare> compares;
  std::vector<Step> then;
  std::vector<Step> otherwise;
};

struct StepResult {
  std::optional<Entry> entry;  // kGet: nothing if there is no such key
  std::uint64_t version = 0;   // the new one; kDel: the removed one, 0 if there was no such key
  std::int64_t number = 0;     // kIncr: the new number
};

struct TransactResult : Result {
  bool succeeded = false;         // every compare held, so the steps of `then` were done
  std::vector<StepResult> steps;  // the results of the branch that was done, in its order
};

// The keys from `first` on, in bytewise order, up to but not including `end`.
struct Range {
  std::string first;  // empty: from the first key on
  std::string end;    // empty: to the last key

  // Every key that begins with `prefix`; if it is empty, all keys.
  static Range of_prefix(std::string_view prefix);
};

struct ListOptions {
  std::chrono::milliseconds timeout{0};  // 0: that of the client
  Consistency consistency = Consistency::kLinearizable;
  bool reverse = false;     // from the last key to the first
  bool keys_only = false;   // the values are empty
  std::uint32_t limit = 0;  // entries of a page; 0: as many as fit, at most 10,000
};

struct ListedEntry {
  std::string key;
  Entry entry;
};

// A page of a range.
struct Page : Result {
  std::vector<ListedEntry> entries;
  std::string next;  // for the call of the next page; empty: this is the last one
};

struct ClientOptions {
  std::chrono::milliseconds timeout{10'000};  // for calls without a timeout of their own
  // A call or answer that may be too long for a datagram is kOverLimit: a large value, a
  // transaction with a get, a write that returns an entry.
  bool udp = false;
};

// Calls a cluster. Each call returns when it has ended, within its timeout, and throws nothing but
// std::bad_alloc. For one thread at a time; several threads take a client each. Nothing runs
// between two calls.
//
// A call that a replica does not answer is tried again, there and at the others, until its timeout
// is over. Each write has an operation id, so it happens once however often it is tried (under
// replication paxos and 2pc). Only when the timeout ends first may the outcome be kUnknown: give a
// write more time than the cluster needs to replace a leader.
class Client {
 public:
  // `servers` is HOST[:PORT],... with some replicas of the cluster; the client learns of the
  // others. The port is 7411 by default. Nothing is connected yet. If the text cannot be read,
  // every call returns kInvalid, and the reason quotes the wrong part.
  explicit Client(std::string_view servers, const ClientOptions& options = {});
  ~Client();
  Client(Client&& other) noexcept;
  Client& operator=(Client&& other) noexcept;
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // kNotFound: there is no such key.
  ReadResult get(std::string_view key, const ReadOptions& options = {});

  // On success the write is durable.
  WriteResult put(std::string_view key, std::string_view value, const WriteOptions& options = {});
  // kNotFound: there was nothing to remove.
  WriteResult del(std::string_view key, const WriteOptions& options = {});
  // Adds to a decimal number of 64 bits; a missing key counts as 0. Takes no conditions.
  WriteResult incr(std::string_view key, std::int64_t amount,
                   std::chrono::milliseconds timeout = {});
  // Appends to a value; a missing key is created. Takes no conditions.
  WriteResult append(std::string_view key, std::string_view value,
                     std::chrono::milliseconds timeout = {});
  // Conditions, incr, append and transactions need replication paxos or 2pc.
  TransactResult transact(const Transaction& transaction, std::chrono::milliseconds timeout = {});

  // A page of a range. Pass `next` of a page to get the one behind it, with the same range and
  // options. Under replication paxos all pages show the moment of the first one.
  Page list(const Range& range, const ListOptions& options = {}, std::string_view next = {});

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace librkv
