#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/key_hash.h"
#include "base/lookup_table.h"
#include "replication/twopc/twopc_transaction.h"

namespace rkv::twopc {

// A request for the locks of some keys. If the others have not heard yet of a write of this
// replica's own clients, its `id` has a meaning only here.
struct Claim {
  Timestamp timestamp;
  TxnId id;
  auto operator<=>(const Claim&) const = default;  // older ones are lower
};
struct ClaimHash {
  std::size_t operator()(const Claim& claim) const {
    // The numbers of one coordinator differ. Between coordinators, mostly the clocks differ.
    constexpr std::uint64_t kSpread = 0x9E3779B97F4A7C15U;
    const std::uint64_t numbers = claim.id.number * kSpread + claim.timestamp.clock;
    return numbers * kSpread + claim.id.coordinator.value;
  }
};

// The locks of one replica: each key has one holder, and claims that wait for it.
//
// Wait-die prevents deadlocks between replicas. A transaction that has locks elsewhere, or has
// asked for some, waits only for younger ones, so all waiting goes from older to younger. If it
// would have to wait for an older one, it dies: it gives up all its locks, and is tried again with
// its old timestamp. There are two exceptions. A transaction that holds nothing anywhere may wait
// for any other. And any transaction may wait for a holder that is about to end without help from
// others.
class LockTable {
 public:
  enum class Result { kGranted, kWaits, kDies };

  // `hash_seed` is that of KeyHash.
  explicit LockTable(std::uint64_t hash_seed = 0) : locks_(KeyHash{hash_seed}) {}

  // Claims that waited and do not wait any more.
  struct Woken {
    std::vector<Claim> granted;
    std::vector<Claim> died;
  };

  // Claims all of these keys, or none yet. `keys` must stay in memory until the claim ends.
  // `holds_nothing`: the transaction has no locks at other replicas and has not asked for any. Call
  // this once for each claim.
  Result acquire(const Claim& claim, const std::vector<std::string>& keys, bool holds_nothing,
                 Woken& woken);
  // Takes the keys without any check: after a restart, for a transaction that had them.
  void take(const Claim& claim, const std::vector<std::string>& keys);

  // From now on the claim refers to these keys, which equal its own.
  void move_keys(const Claim& claim, const std::vector<std::string>& keys);

  // The holder's outcome is decided: it ends as soon as this replica's disk has the decision.
  void is_ending(const Claim& claim);

  // A claim ends, whether it holds its keys or waits for them.
  void release(const Claim& claim, Woken& woken);

  // Whether a claim holds its keys or waits for them.
  bool knows(const Claim& claim) const { return claims_.contains(claim); }
  // The claim that holds a key; null: none.
  const Claim* holder(const std::string& key) const;

  std::size_t keys() const { return locks_.size(); }
  void clear();

 private:
  struct Lock {
    bool is_held = false;
    Claim holder;
    std::set<Claim> waiting;
  };
  struct Waiter {
    const std::vector<std::string>* keys = nullptr;
    bool holds_nothing = false;
    bool is_holder = false;
    bool ending = false;
  };

  Result look(const Claim& claim, const Waiter& waiter) const;
  Waiter& add(const Claim& claim, const Waiter& waiter);
  bool grant(const Claim& claim, Waiter& waiter);
  void give_back(const Claim& claim, const Waiter& waiter, std::set<std::string>& changed);
  void settle(std::set<std::string> changed, Woken& woken);
  void kill_younger(const Claim& claim, const Waiter& waiter, std::set<std::string>& changed,
                    Woken& woken);
  void die(const Claim& claim, std::set<std::string>& changed, Woken& woken);

  LookupTable<std::string, Lock, KeyHash> locks_;  // keys that are held or waited for
  LookupTable<Claim, Waiter, ClaimHash> claims_;
};

}  // namespace rkv::twopc
