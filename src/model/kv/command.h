#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "model/cluster/release.h"
#include "model/kv/lease.h"
#include "model/kv/transaction.h"

namespace rkv::kv {

// One write, as the replicated state machine applies it.
struct Command {
  enum class Kind : std::uint32_t {
    kPut = 1,
    kDel = 2,
    kTransaction = 3,
    kEpoch = 4,    // proposed by a replica: begins an epoch of operations, see SessionTable
    kMembers = 5,  // the member list from the next position on
    kLevel = 6,    // proposed by a replica: raises StateMarks::level. All below need that level
    kCompact = 7,
    kGrant = 8,
    kRenew = 9,
    kRevoke = 10,
    kExpire = 11,  // proposed by the leader, see replica::LeaseTimer
    kLimit = 12,   // sets StateMarks::size_limit
  };
  friend constexpr Kind last_of(Kind /*any*/) { return Kind::kLimit; }

  Kind kind = Kind::kPut;
  OperationId operation;
  std::string key;                                           // kPut and kDel
  std::string value;                                         // kPut
  std::shared_ptr<const Transaction> transaction = nullptr;  // kTransaction
  std::uint64_t epoch = 0;                                   // kEpoch
  std::shared_ptr<const MemberList> members = nullptr;       // kMembers
  std::shared_ptr<const LeaseOrder> lease = nullptr;         // kGrant, kRenew, kRevoke and kExpire
  Level level = 0;                                           // kLevel
  Position position = 0;  // kCompact: its revision; kLevel: the slot of the member list
  // Of a kGrant: the owner. Of other commands that use leases: see Lease::is_open_to().
  std::string caller = {};
  // The command and its results have kLargeBounds. The state must have kLevel050.
  bool is_large = false;
  std::uint64_t size_limit = 0;  // kLimit

  static Command of_lease(Kind kind, LeaseOrder order, const OperationId& operation = {}) {
    Command command{kind, operation, {}, {}};
    command.lease = std::make_shared<const LeaseOrder>(std::move(order));
    return command;
  }

  // Encoded as kv_command_body in kv.x.
  static void fields(auto& io, auto& it) {
    io(it.operation, it.kind);
    switch (it.kind) {
      case Kind::kPut:
        io(xdr::bytes(it.key, kLargeBounds.key_size),
           xdr::bytes(it.value, kLargeBounds.value_size));
        break;
      case Kind::kDel:
        io(xdr::bytes(it.key, kLargeBounds.key_size));
        break;
      case Kind::kTransaction:
        io(it.transaction);
        break;
      case Kind::kEpoch:
        io(it.epoch);
        break;
      case Kind::kMembers:
        io(it.members);
        break;
      case Kind::kLevel:
        io(it.level, it.position);
        break;
      case Kind::kCompact:
        io(it.position);
        break;
      case Kind::kGrant:
      case Kind::kRenew:
      case Kind::kRevoke:
      case Kind::kExpire:
        io(it.lease);
        break;
      case Kind::kLimit:
        io(it.size_limit);
        break;
    }
    extension_fields(io, it);
  }
  static void extension_fields(auto& io, auto& it) {
    constexpr std::uint32_t kWithCaller = 1;
    constexpr std::uint32_t kLarge = 2;
    std::uint32_t revision = it.is_large ? kLarge : it.caller.empty() ? 0 : kWithCaller;
    io(revision);
    if (revision > kLarge) return io.fail("it has fields of a later version");
    if constexpr (std::remove_cvref_t<decltype(io)>::kReads) it.is_large = revision == kLarge;
    if (revision != 0) io(xdr::bytes(it.caller, kOwnerSizeMax));
    if (revision == kWithCaller && it.caller.empty()) io.fail("an owner has no name");
  }
};

// The result of a command.
struct Applied {
  enum class Outcome : std::uint32_t {
    kApplied = 1,
    kNotFound = 2,  // nothing was changed: there is no such key for a kDel, or no such lease
    // Nothing was changed: the operation is older than those that are remembered for its client. So
    // it is unknown whether an earlier command with its id was applied.
    kExpired = 3,
    kInvalid = 4,    // nothing was changed: a step of the transaction is impossible
    kOverLimit = 5,  // nothing was changed: a value or the result would become too long
    kFull = 6,       // nothing was changed: no room to remember it; itself never remembered
    kDenied = 7,     // nothing was changed: a lease belongs to another caller
    kOverSize = 8,   // nothing was changed: the data would grow above its limit of size
  };

  Outcome outcome = Outcome::kApplied;
  // kPut: the key's new version; kDel: the version it had; kGrant, kRevoke and kCompact: `number`
  // of kv_number_ok in kv.x; kLimit: the size of the data. Otherwise 0.
  std::uint64_t version = 0;
  Position position = 0;  // of the command; of a retry: of the command that it repeats
  // For a kTransaction: its encoded StepsResult; for a kRenew: its encoded Renewed. For kInvalid,
  // kOverLimit, kFull, kDenied, kOverSize, and a lease that was not found: the reason. Else null.
  SharedBytes result = nullptr;

  // Compares the bytes of the result, not its address.
  bool operator==(const Applied& other) const;
};

// Whether an encoded command adds nothing to the state. False if the bytes are not a command.
bool frees_space(std::string_view command);

// The list of an encoded kMembers; null if the command is of another kind. Quick for those.
std::shared_ptr<const MemberList> members_in(std::string_view command);

// Encodes a command for messages and for the disk. It must be within its bounds: see
// validate_bounds().
std::string encode_command(const Command& command);

// Whether a command of this transaction is within Bounds::command_size; kOverLimit if not.
Status fits_command(const Transaction& transaction, std::string_view caller = {},
                    const Bounds& bounds = kPlainBounds);
// All checks of the key, the value or the transaction of a command. kInvalid or kOverLimit.
Status validate_bounds(const Command& command, const Bounds& bounds);

// Checks that the bytes are exactly one command, with everything within its limits; if not, returns
// the reason. Does not copy keys and values of a kPut or kDel. For bytes that come from outside and
// will be decoded later.
Status validate_command(std::string_view bytes);

// The keys that a protocol must lock for a command, if it locks keys: every key that the command
// names, each once, in bytewise order. For a command of the cluster itself this is
// kEpochKey.
std::vector<std::string> keys_of(const Command& command);
// The same for an encoded command; fails if validate_command() does.
Result<std::vector<std::string>> keys_of_command(std::string_view bytes);

// Only a name for the lock: nothing is stored under it.
inline constexpr std::string_view kEpochKey("\0", 1);

// Decodes a command; fails if validate_command() does.
Result<Command> decode_command(std::string_view bytes);

// Whether the order fits this kind of command; kInvalid or kOverLimit if not.
Status validate_lease_order(Command::Kind kind, const LeaseOrder& order);

// Whether a key may be stored: kInvalid if it is empty, kOverLimit if it is too long.
Status validate_key(std::string_view key, const Bounds& bounds = kPlainBounds);
// Whether a value may be stored: kOverLimit if it is too long.
Status validate_value(std::string_view value, const Bounds& bounds = kPlainBounds);
// Whether a client with kPlainBounds can decode this key and a value of this size. kOverLimit, with
// a reason that names the key, if not.
Status fits_plain_answer(std::string_view key, std::size_t value_size = 0);

}  // namespace rkv::kv
