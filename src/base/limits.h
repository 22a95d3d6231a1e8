#pragma once

#include <cstddef>
#include <cstdint>

namespace rkv {

// The limits of the data model. kv.x has the same numbers; src/server/wire asserts that they are
// equal. These hold in every release and under every replication. kLargeBounds below has higher
// ones.
constexpr std::size_t kKeySizeMax = 1024;                           // bytes; a key has at least one
constexpr std::size_t kValueSizeMax = 1024 * 1024;                  // bytes
constexpr std::size_t kCommandSizeMax = kValueSizeMax + 64 * 1024;  // bytes, encoded

// A client's transaction, and a page of a listing.
constexpr std::size_t kComparesMax = 64;                      // of one transaction
constexpr std::size_t kStepsMax = 64;                         // of one branch of it
constexpr std::size_t kStepsResultSizeMax = kCommandSizeMax;  // bytes of the results of its steps
constexpr std::size_t kTxnValuesSizeMax = 16 * 1024 * 1024;   // bytes of values that it reads
constexpr std::size_t kDelRangeMax = 10'000;                  // keys that its ranges lose
constexpr std::size_t kEntriesMax = 10'000;                   // entries of one page
constexpr std::size_t kPageSizeMax = 1024 * 1024;             // bytes of their keys and values
constexpr std::size_t kTokenSizeMax = 1280;                   // bytes of a token
constexpr std::size_t kReplicasMax = 16;                      // replicas in one cluster
constexpr std::size_t kReasonSizeMax = 511;                   // bytes of a reason on the wire
constexpr std::size_t kNameSizeMax = 63;   // bytes of a role's, protocol's, counter's name
constexpr std::size_t kHostSizeMax = 255;  // bytes of a host name or address
constexpr std::size_t kCountersMax = 64;   // counters in one STATUS

// The limits that depend on the version of KV_PROG, in the units of the constants above.
struct Bounds {
  std::size_t key_size = 0;
  std::size_t value_size = 0;
  std::size_t command_size = 0;  // also of the results of a transaction's steps
  std::size_t compares = 0;
  std::size_t steps = 0;
  std::size_t del_ranges = 0;  // steps of one branch that remove a range
  std::size_t token_size = 0;
};
// Version 1. A program that chooses the size of its own calls keeps to these.
inline constexpr Bounds kPlainBounds{
    kKeySizeMax, kValueSizeMax, kCommandSizeMax, kComparesMax, kStepsMax, 1, kTokenSizeMax};
// Version 2, under paxos. The first write over kPlainBounds raises the level of the cluster.
inline constexpr Bounds kLargeBounds{.key_size = 4096,
                                     .value_size = std::size_t{3} << 20U,
                                     .command_size = (std::size_t{3} << 20U) + 65'536,
                                     .compares = 256,
                                     .steps = 128,
                                     .del_ranges = 128,
                                     .token_size = 4352};
constexpr const Bounds& bounds_of(bool is_large) { return is_large ? kLargeBounds : kPlainBounds; }

// The size of the data counts this many bytes for each key and each lease: LIMIT in kv.x.
constexpr std::uint64_t kSizeOverhead = 64;
// Status, page and alerts warn from this share of the limit of size on.
constexpr std::uint64_t kSizeWarningPercent = 80;
// Longer values may exceed that limit by this part: Kubernetes updates an object to delete it.
constexpr std::uint64_t kPartOverSizeLimit = 20;

// Messages between replicas.
constexpr std::size_t kBatchCommandsMax = 512;               // commands in one message
constexpr std::size_t kVotesMax = 8192;                      // votes in one promise
constexpr std::size_t kFetchedMax = 4096;                    // values in one answer to a fetch
constexpr std::size_t kTxnKeysMax = 64;                      // keys that one transaction locks
constexpr std::size_t kBatchBytesMax = 2 * kCommandSizeMax;  // bytes of commands in one message

// Free bytes that the disk of a log needs for writes. Deletes, which make room, are accepted down
// to half of this.
constexpr std::uint64_t kDiskReserve = std::uint64_t{64} << 20;

// A call with more bytes of keys and values is long. It gets no second copy while its server lives,
// and short writes may pass it.
constexpr std::size_t kShortCallSizeMax = std::size_t{16} << 10;

}  // namespace rkv
