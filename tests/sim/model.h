#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "model/kv/command.h"
#include "model/kv/lease.h"
#include "model/kv/scan.h"
#include "model/kv/transaction.h"
#include "store/cache/store.h"

namespace rkv::sim {

// ---- A model of the state machine ----
//
// Written a second time, as simply as possible, from what kv.x says about commands.

// The entry under a key.
struct KeyState {
  bool present = false;
  std::uint64_t version = 0;
  std::string value;
  // Revisions of the write that created the key, and of the last one. 0: not checked, because
  // positions differ between replicas.
  Position created = 0;
  Position modified = 0;
  kv::LeaseId lease = 0;
};
// Keys that are not in it do not exist.
using KeyStates = std::map<std::string, KeyState, std::less<>>;
using LeaseStates = std::map<kv::LeaseId, kv::Lease>;

// The effect of a command.
struct Effect {
  KeyStates changes;  // every key that has changed
  kv::Applied::Outcome outcome = kv::Applied::Outcome::kApplied;
  std::uint64_t version = 0;            // that the client must get
  std::optional<kv::StepsResult> told;  // results that the client must get, for a transaction that
                                        // was executed
  std::optional<kv::Renewed> renewed = {};                      // the same for a renewal
  bool has_reason = false;                                      // the client must get a text
  std::map<kv::LeaseId, std::optional<kv::Lease>> leases = {};  // that have changed or ended
};

// The effect of a command that changes nothing, and tells why.
Effect refusal(kv::Applied::Outcome outcome);

// The effect of a command at a position (0: positions are not checked) on this state. The state has
// all keys; if the command removes no range, the keys of the command are enough.
Effect effect_of(const kv::Command& command, const KeyStates& before, Position position,
                 const LeaseStates& leases = {});
// The same for a transaction that only reads, on the state at a position.
Effect effect_of(const kv::Transaction& transaction, const KeyStates& before, Position position,
                 const LeaseStates& leases = {});

// Whether this result matches the effect.
bool tells(const kv::Applied& applied, const Effect& effect);
// Whether a read that returned `entry` found this state; null: there was no entry.
bool is_so(const kv::Entry* entry, const KeyState& state);
// Whether these changes of a store at a position match the effect.
bool is_so(const std::vector<kv::Change>& changes, const Effect& expected, Position position);
bool is_so(const std::vector<kv::LeaseChange>& changes, const Effect& expected);
// The error in a page of these states; empty if it is right.
std::string flaw_of(const kv::ScanPage& page, const kv::Scan& scan, const KeyStates& states);

}  // namespace rkv::sim
