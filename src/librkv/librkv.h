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
// With CMake: find_package(librkv), and link the target librkv::librkv.
//
// Programs that were linked with one release go on with later ones as long as the soname is the
// same. Build a program anew when the soname changes.
//
// librkv_coordination.h adds watchers, leases, locks and elections.
//
// Two things may surprise: ok() of a transaction does not say that its compares held, and a timeout
// of 0 in ClientOptions makes every call fail.

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace librkv {

inline constexpr std::string_view kHeaderVersion = "0.6.0";
std::string_view version();  // of the library that the program runs with

inline constexpr std::size_t kKeySizeMax = 1024;           // bytes; a key has at least one
inline constexpr std::size_t kValueSizeMax = 1024 * 1024;  // bytes
inline constexpr std::size_t kStepsMax = 64;               // of each branch of a transaction
// The same after Client::use_large_limits().
inline constexpr std::size_t kLargeKeySizeMax = 4096;
inline constexpr std::size_t kLargeValueSizeMax = 3 * kValueSizeMax;
inline constexpr std::size_t kLargeStepsMax = 128;

// Why a call failed. A later release may add codes: take an unknown one for kUnknown.
enum class Code {
  kOk = 0,
  kNotFound = 1,         // there is no such key, or no such lease
  kConditionFailed = 2,  // a condition of a put or del did not hold; nothing happened
  kInvalid = 3,          // the call makes no sense; nothing happened
  kUnavailable = 4,      // no replica could do it in time; nothing happened
  kUnknown = 5,          // it may have happened, or may still happen
  kDenied = 6,           // this client may not do this; nothing happened
  kOverLimit = 7,        // over a limit that the reason names; nothing happened
  kInternal = 8,         // a replica is at fault, or memory is short; it may have happened
  kPartlyApplied = 9,    // replication forward: done, but perhaps not at all replicas
  kBusy = 10,            // too much to do; nothing happened
  kExpired = 11,         // not done now; it is not known whether an earlier try did it
  kRevisionGone = 12,    // a listing took too long, or the history or its cluster is gone
  kCanceled = 13,        // cancel() has ended a wait (librkv_coordination.h)
};
// The name of a code: "not found", "outcome unknown", ...
std::string_view to_string(Code code);

// Which writes a read must see.
enum class Consistency {
  kLinearizable = 0,  // every write that was acknowledged before the call
  kSequential = 1,    // every write that this client has seen; needs replication paxos
  kEventual = 2,      // those that the asked replica has; the quickest
};

// The keys from `first` on, in bytewise order, up to but not including `end`.
struct Range {
  std::string first;  // empty: from the first key on
  std::string end;    // empty: to the last key

  // Every key that begins with `prefix`; if it is empty, all keys.
  static Range of_prefix(std::string_view prefix);
};

struct ClientOptions {
  // For calls without a timeout of their own. Here 0 is no default and not "for ever": it leaves no
  // time, so every such call fails.
  std::chrono::milliseconds timeout{10'000};
  // A call or answer that may be too long for a datagram is kOverLimit: a large value, a
  // transaction with a get, a write that returns an entry.
  bool udp = false;
};

// The paths of PEM files. With `ca` a client requires TLS, and never falls back.
struct TlsFiles {
  std::string ca;    // the roots of the servers' certificates
  std::string cert;  // the client's own certificate and its key; both empty: it has none
  std::string key;
};

// How the version, revision or value of a key must relate to the operand of a compare.
enum class Relation { kEqual = 0, kNotEqual = 1, kLess = 2, kGreater = 3 };

// Room for the fields of later releases, in which 0 means "as before". Leave it alone.
struct Spare {
  std::array<std::uint64_t, 4> words{};
};

// What every result has.
struct [[nodiscard]] Result {
  Code code = Code::kOk;
  std::string reason;  // for people, in one line; empty on success
  std::string server;  // "host:port" of the replica that answered; empty if none did
  // A revision numbers a write. Under replication paxos it is the same at all replicas, and
  // grows. This is the revision of the write, or that of the state that was read.
  std::uint64_t revision = 0;
  Spare spare{};

  bool ok() const { return code == Code::kOk; }
};

struct Entry {
  std::string value;
  std::uint64_t version = 0;   // how often the key was changed since it was created, from 1
  std::uint64_t created = 0;   // the revision that created the key; 0: not known
  std::uint64_t modified = 0;  // the revision that changed it last; 0: not known
  std::uint64_t lease = 0;     // the key is removed when this lease ends; 0: none
  Spare spare{};

  // For `auto [value, version] = entry`.
  template <std::size_t kIndex>
  auto& get() {
    return std::get<kIndex>(std::tie(value, version));
  }
  template <std::size_t kIndex>
  auto& get() const {
    return std::get<kIndex>(std::tie(value, version));
  }
};

struct ReadResult : Result {
  Entry entry;  // on success
};

struct ReadManyResult : Result {
  std::vector<std::optional<Entry>> entries;  // on success: in the order of the keys
  bool at_once = true;  // false: there were over kStepsMax keys, read at several moments
};

// The result of count() and del_range().
struct CountResult : Result {
  std::uint64_t count = 0;  // of keys; del_range(): also after a failure
  bool at_once = true;      // false: del_range() took several transactions
};

struct WriteResult : Result {
  // On success: the version after a put, incr or append, and before a del.
  std::uint64_t version = 0;
  // The entry before the write, if it was wanted and there was one. With kConditionFailed: the
  // present entry, with its value only if it was wanted.
  std::optional<Entry> previous;
  std::int64_t number = 0;  // incr: the new number
};

// Not ok() if a write failed: then it has the code and the reason of the first one. A del that
// found no key does not count as failed here.
struct BatchResult : Result {
  std::vector<WriteResult> writes;  // one for each write; empty if the batch could not be run
};

struct ReadOptions {
  std::chrono::milliseconds timeout{0};  // 0: that of the client
  Consistency consistency = Consistency::kLinearizable;
  // With kEventual: the read sees every write that was acknowledged this long ago. 0: no bound.
  std::chrono::milliseconds max_staleness{0};
  Spare spare{};
  // Not 0: read the state at this revision. kRevisionGone if no replica has it any more. Not for
  // get_many().
  std::uint64_t revision = 0;
};

// Conditions, which must all hold, and what else a put or del may have.
struct WriteOptions {
  std::chrono::milliseconds timeout{0};     // 0: that of the client
  bool if_absent = false;                   // there is no such key
  std::optional<std::uint64_t> if_version;  // 0: there is no such key
  std::optional<std::string> if_value;
  bool wants_previous = false;  // return the entry before the write
  std::uint64_t lease = 0;      // put: the key ends with this lease; kNotFound if there is none
  Spare spare{};
};

// A condition of a transaction.
struct Compare {
  enum class Kind {
    kExists = 0,
    kAbsent = 1,
    kVersion = 2,
    kValue = 3,
    kCreated = 4,
    kModified = 5,
    kLease = 6
  };
  Kind kind = Kind::kExists;
  std::string key;
  std::uint64_t version = 0;             // the operand of kVersion to kLease, but for kValue
  std::string value;                     // the operand of kValue
  Relation relation = Relation::kEqual;  // not for kExists and kAbsent
  Spare spare{};

  static Compare exists(std::string key) { return {Kind::kExists, std::move(key), 0, {}}; }
  static Compare absent(std::string key) { return {Kind::kAbsent, std::move(key), 0, {}}; }
  static Compare version_is(std::string key, std::uint64_t version) {
    return {Kind::kVersion, std::move(key), version, {}};
  }
  static Compare value_is(std::string key, std::string value) {
    return {Kind::kValue, std::move(key), 0, std::move(value)};
  }
  // The version and the revisions of a missing key are 0. Revisions need replication paxos or
  // redis.
  static Compare version_is(std::string key, Relation relation, std::uint64_t version) {
    return {Kind::kVersion, std::move(key), version, {}, relation};
  }
  static Compare created_is(std::string key, Relation relation, std::uint64_t revision) {
    return {Kind::kCreated, std::move(key), revision, {}, relation};
  }
  static Compare modified_is(std::string key, Relation relation, std::uint64_t revision) {
    return {Kind::kModified, std::move(key), revision, {}, relation};
  }
  // A missing key, and one without a lease, has the lease 0.
  static Compare lease_is(std::string key, Relation relation, std::uint64_t lease) {
    return {Kind::kLease, std::move(key), lease, {}, relation};
  }
  // Values are compared bytewise. For a missing key only kNotEqual holds.
  static Compare value_is(std::string key, Relation relation, std::string value) {
    return {Kind::kValue, std::move(key), 0, std::move(value), relation};
  }
};

// A step of a transaction, or a write of a batch.
struct Step {
  enum class Kind { kGet = 0, kPut = 1, kDel = 2, kIncr = 3, kAppend = 4, kDelRange = 5 };
  Kind kind = Kind::kGet;
  std::string key;              // kDelRange: `first` of the range
  std::string value;            // kPut, kAppend; kDelRange: `end` of the range
  std::int64_t amount = 0;      // kIncr
  bool wants_previous = false;  // kPut, kDel: return the entry before
  std::uint64_t lease = 0;      // kPut: as in WriteOptions
  Spare spare{};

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
  // One in each branch at most. Needs replication paxos or redis.
  static Step del_range(Range range) {
    return {Kind::kDelRange, std::move(range.first), std::move(range.end), 0};
  }
};

// Does the steps of `then` if every compare holds, or else those of `otherwise`: all at one
// moment, or none.
struct Transaction {
  std::vector<Compare> compares;
  std::vector<Step> then;
  std::vector<Step> otherwise;
};

struct StepResult {
  // kGet: the entry. kPut and kDel: the entry before, if it was wanted. Nothing: there was no
  // key.
  std::optional<Entry> entry;
  std::uint64_t version = 0;  // the new one; kDel: the removed one, 0 if there was no such key
  std::int64_t number = 0;    // kIncr: the new number
  std::uint64_t removed = 0;  // kDelRange: the number of keys, at most 10,000
  bool more = false;          // kDelRange: the range has more keys than that
  Spare spare{};

  // For `auto [entry, version, number] = step`.
  template <std::size_t kIndex>
  auto& get() {
    return std::get<kIndex>(std::tie(entry, version, number));
  }
  template <std::size_t kIndex>
  auto& get() const {
    return std::get<kIndex>(std::tie(entry, version, number));
  }
};

// ok() says that the transaction ran, even if a compare failed: look at `succeeded`. A put or del
// whose condition fails is not ok().
struct TransactResult : Result {
  bool succeeded = false;         // every compare held, so the steps of `then` were done
  std::vector<StepResult> steps;  // the results of the branch that was done, in its order
};

struct ListOptions {
  std::chrono::milliseconds timeout{0};  // 0: that of the client
  Consistency consistency = Consistency::kLinearizable;
  bool reverse = false;     // from the last key to the first
  bool keys_only = false;   // the values are empty
  std::uint32_t limit = 0;  // entries of a page; 0: as many as fit, at most 10,000
  std::chrono::milliseconds max_staleness{0};  // as in ReadOptions
  std::uint64_t revision = 0;                  // the same
  Spare spare{};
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

struct HealthOptions {
  std::chrono::milliseconds timeout{0};  // for each trial; 0: that of the client
  // Try a write too; it changes no key. It fails if the replicas have no room for puts.
  bool write = false;
  Spare spare{};
};

struct Replica {
  std::uint32_t id = 0;
  std::string host;
  std::uint16_t port = 0;  // for clients
  Spare spare{};
};

struct ReplicasResult : Result {
  std::vector<Replica> replicas;
};

class Scan;

// Calls a cluster. Each call returns when it has ended, within its timeout. For one thread at a
// time; several threads take a client each. Nothing runs between two calls.
//
// A call throws nothing. Without descriptors it is kUnavailable, and without memory kInternal; the
// next call tries again. Only the making of a client may throw, std::bad_alloc.
//
// After fork() both processes may use the client, or destroy it. The child makes connections of its
// own, and never touches those that it has inherited.
//
// A call that a replica does not answer is tried again, there and at the others, until its timeout
// is over. Each write has an operation id, so it happens once however often it is tried (under
// replication paxos, 2pc and redis). Only when the timeout ends first may the outcome be kUnknown:
// give a write more time than the cluster needs to replace a leader.
class Client {
 public:
  // `servers` is HOST[:PORT],... with some replicas of the cluster; the client learns of the
  // others. The port is 7411 by default. Nothing is connected yet. If the text cannot be read,
  // every call returns kInvalid, and the reason quotes the wrong part. After its first calls, the
  // client sends writes and linearizable reads to the leader, if it can reach that. If a server's
  // address is not in the member list, as that of a proxy, the leader must be one of `servers`.
  explicit Client(std::string_view servers, const ClientOptions& options = {});
  // The servers are those of a replicas file, which is read now. If that fails, every call returns
  // kInvalid with the reason.
  static Client from_file(const std::string& path, const ClientOptions& options = {});
  // The two above take their TlsFiles from the environment: RKV_TLS_CA, RKV_TLS_CERT, RKV_TLS_KEY.
  // These two do not. The files are read now; if one is wrong, every call returns kInvalid. If no
  // server accepts this client's TLS, or the reverse, calls return kDenied.
  Client(std::string_view servers, const ClientOptions& options, const TlsFiles& tls);
  static Client from_file(const std::string& path, const ClientOptions& options,
                          const TlsFiles& tls);
  ~Client();
  // Calls of `other` return kInvalid afterwards.
  Client(Client&& other) noexcept;
  Client& operator=(Client&& other) noexcept;
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // From now on this client and its watchers have the limits kLarge*, under replication paxos.
  // Without this, a call that would send or return a longer key or value is kOverLimit; a watcher
  // ends with kInvalid.
  void use_large_limits() noexcept;

  // kNotFound: there is no such key.
  ReadResult get(std::string_view key, const ReadOptions& options = {});
  // Reads several keys at one moment; a missing key is no failure. Not under replication forward.
  ReadManyResult get_many(const std::vector<std::string>& keys, const ReadOptions& options = {});

  // On success the write is durable.
  WriteResult put(std::string_view key, std::string_view value, const WriteOptions& options = {});
  // kNotFound: there was nothing to remove.
  WriteResult del(std::string_view key, const WriteOptions& options = {});
  // Adds to a decimal number of 64 bits; a missing key counts as 0. Takes no conditions.
  WriteResult incr(std::string_view key, std::int64_t amount = 1,
                   std::chrono::milliseconds timeout = {});
  // Appends to a value; a missing key is created. Takes no conditions.
  WriteResult append(std::string_view key, std::string_view value,
                     std::chrono::milliseconds timeout = {});
  // Conditions, incr, append and transactions need replication paxos, 2pc or redis.
  TransactResult transact(const Transaction& transaction, std::chrono::milliseconds timeout = {});
  // Sends many puts, dels, incrs and appends at once, which is much faster than one by one. A batch
  // is not a transaction, but the writes of one key keep their order. Each write has the whole
  // timeout. When the cluster fails to answer one, those that are not sent yet are kUnavailable.
  BatchResult batch(const std::vector<Step>& writes, std::chrono::milliseconds timeout = {});
  // Removes every key of a range, 10,000 in each transaction. Each has the whole timeout. kUnknown
  // also if it fails after some keys were removed. Needs replication paxos or redis.
  CountResult del_range(const Range& range, std::chrono::milliseconds timeout = {});

  // A page of a range. Pass `next` of a page to get the one behind it, with the same range and
  // options. Under replication paxos all pages show the moment of the first one.
  Page list(const Range& range, const ListOptions& options = {}, std::string_view next = {});
  // All entries of a range, for a loop; see Scan.
  Scan scan(Range range, const ListOptions& options = {});
  // The number of keys in a range.
  CountResult count(const Range& range, const ReadOptions& options = {});

  // ok() if the cluster answers a linearizable read now.
  Result health(const HealthOptions& options = {});
  // The replicas of the cluster, as the first one that answers knows them.
  ReplicasResult replicas(std::chrono::milliseconds timeout = {});

 private:
  friend class LeaderWatcher;  // librkv_coordination.h
  friend class Lease;
  friend class Lock;
  friend class Watcher;
  class State;
  explicit Client(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

// Goes through a range once, with one page in memory. The client must outlive it.
//
//   librkv::Scan scan = client.scan(librkv::Range::of_prefix("user/"));
//   for (const auto& [key, entry] : scan) std::cout << key << ' ' << entry.value << '\n';
//   if (!scan.result().ok()) std::cerr << "that is not all: " << scan.result().reason << '\n';
class Scan {
 public:
  class Iterator {
   public:
    // NOLINTBEGIN(readability-identifier-naming): the standard names them
    using iterator_category = std::input_iterator_tag;
    using value_type = ListedEntry;
    using difference_type = std::ptrdiff_t;
    using pointer = const ListedEntry*;
    using reference = const ListedEntry&;
    // NOLINTEND(readability-identifier-naming)

    explicit Iterator(Scan* scan = nullptr) : scan_(scan) {}
    reference operator*() const { return scan_->page_.entries[scan_->index_]; }
    pointer operator->() const { return &**this; }
    Iterator& operator++() {
      ++scan_->index_;
      return *this = scan_->begin();
    }
    void operator++(int) { ++*this; }
    bool operator==(const Iterator& other) const { return scan_ == other.scan_; }
    bool operator!=(const Iterator& other) const { return scan_ != other.scan_; }

   private:
    Scan* scan_;  // null: the end
  };

  Scan(Client& client, Range range, const ListOptions& options)
      : client_(&client),
        range_(std::move(range)),
        options_(options),
        page_(client.list(range_, options)) {}

  // At the first entry that has not been passed.
  Iterator begin() {
    while (index_ >= page_.entries.size()) {
      if (!page_.ok() || page_.next.empty()) return end();
      page_ = client_->list(range_, options_, page_.next);
      index_ = 0;
    }
    return Iterator(this);
  }
  static Iterator end() { return Iterator(); }
  // That of the latest page. A failure ends the loop early, so check this after it.
  const Result& result() const { return page_; }

 private:
  Client* client_;
  Range range_;
  ListOptions options_;
  Page page_;
  std::size_t index_ = 0;
};

inline Scan Client::scan(Range range, const ListOptions& options) {
  return {*this, std::move(range), options};
}

}  // namespace librkv

// Structured bindings see only the first fields, so that a new field breaks no program.
template <>
struct std::tuple_size<librkv::Entry> : std::integral_constant<std::size_t, 2> {};
template <std::size_t kIndex>
struct std::tuple_element<kIndex, librkv::Entry>
    : std::tuple_element<kIndex, std::tuple<std::string, std::uint64_t>> {};
template <>
struct std::tuple_size<librkv::StepResult> : std::integral_constant<std::size_t, 3> {};
template <std::size_t kIndex>
struct std::tuple_element<kIndex, librkv::StepResult>
    : std::tuple_element<kIndex,
                         std::tuple<std::optional<librkv::Entry>, std::uint64_t, std::int64_t>> {};
