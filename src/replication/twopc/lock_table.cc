#include "replication/twopc/lock_table.h"

#include <optional>
#include <utility>

#include "base/check.h"

namespace rkv::twopc {

LockTable::Result LockTable::acquire(const Claim& claim, const std::vector<std::string>& keys,
                                     bool holds_nothing, Woken& woken) {
  Waiter& waiter = add(claim, {&keys, holds_nothing, false, false});
  const Result result = look(claim, waiter);
  std::set<std::string> changed;
  switch (result) {
    case Result::kGranted:
      if (grant(claim, waiter)) kill_younger(claim, waiter, changed, woken);
      break;
    case Result::kWaits:
      for (const std::string& key : keys) {
        Lock& lock = locks_[key];
        lock.waiting.insert(claim);
        if (!lock.is_held) changed.insert(key);  // free, but other keys of this claim are not
      }
      break;
    case Result::kDies:
      claims_.erase(claim);
      break;
  }
  settle(std::move(changed), woken);
  return result;
}

LockTable::Waiter& LockTable::add(const Claim& claim, const Waiter& waiter) {
  Waiter* const added = claims_.add(claim, waiter);
  RKV_CHECK(added != nullptr, "a claim is made once");
  return *added;
}

// No claim overtakes an older one that waits for the same key.
LockTable::Result LockTable::look(const Claim& claim, const Waiter& waiter) const {
  bool must_wait = false;
  for (const std::string& key : *waiter.keys) {
    const Lock* const lock = locks_.find(key);
    if (lock == nullptr) continue;
    if (lock->is_held && lock->holder != claim) {
      must_wait = true;
      if (lock->holder < claim && !claims_.at(lock->holder).ending && !waiter.holds_nothing) {
        return Result::kDies;
      }
    }
    if (!lock->waiting.empty() && *lock->waiting.begin() < claim) {
      must_wait = true;
      if (!waiter.holds_nothing) return Result::kDies;
    }
  }
  return must_wait ? Result::kWaits : Result::kGranted;
}

// Returns whether other claims wait for one of its keys.
bool LockTable::grant(const Claim& claim, Waiter& waiter) {
  waiter.is_holder = true;
  bool has_waiting = false;
  for (const std::string& key : *waiter.keys) {
    Lock& lock = locks_[key];
    RKV_CHECK(!lock.is_held, "a key has one holder");
    lock.waiting.erase(claim);
    lock.is_held = true;
    lock.holder = claim;
    has_waiting |= !lock.waiting.empty();
  }
  return has_waiting;
}

void LockTable::take(const Claim& claim, const std::vector<std::string>& keys) {
  grant(claim, add(claim, {&keys, false, false, false}));
}

void LockTable::move_keys(const Claim& claim, const std::vector<std::string>& keys) {
  claims_.at(claim).keys = &keys;
}

void LockTable::is_ending(const Claim& claim) { claims_.at(claim).ending = true; }

void LockTable::release(const Claim& claim, Woken& woken) {
  const std::optional<Waiter> ended = claims_.take(claim);
  RKV_CHECK(ended.has_value(), "a claim ends once");
  std::set<std::string> changed;
  give_back(claim, *ended, changed);
  settle(std::move(changed), woken);
}

// Mostly no other claim wants a key, and its lock is removed.
void LockTable::give_back(const Claim& claim, const Waiter& waiter,
                          std::set<std::string>& changed) {
  for (const std::string& key : *waiter.keys) {
    locks_.erase_if(key, [&](Lock& lock) {
      if (waiter.is_holder) lock.is_held = false;
      lock.waiting.erase(claim);
      if (!lock.waiting.empty()) changed.insert(key);
      return lock.waiting.empty() && !lock.is_held;
    });
  }
}

// Checks the waiting claims of keys again after a holder or an older waiter has gone.
void LockTable::settle(std::set<std::string> changed, Woken& woken) {
  while (!changed.empty()) {
    std::set<Claim> candidates;
    for (const std::string& key : changed) {
      const Lock* const lock = locks_.find(key);
      if (lock == nullptr) continue;
      candidates.insert(lock->waiting.begin(), lock->waiting.end());
      if (!lock->is_held && lock->waiting.empty()) locks_.erase(key);
    }
    changed.clear();
    // Oldest first: a younger claim then finds the keys of an older one held.
    for (const Claim& each : candidates) {
      Waiter* const waiting = claims_.find(each);
      if (waiting == nullptr) continue;  // it has died meanwhile
      const Result result = look(each, *waiting);
      if (result == Result::kDies) die(each, changed, woken);
      if (result != Result::kGranted) continue;
      woken.granted.push_back(each);
      if (grant(each, *waiting)) kill_younger(each, *waiting, changed, woken);
    }
  }
}

// Claims that wait for one of its keys and hold locks elsewhere die if they are younger than the
// new holder.
void LockTable::kill_younger(const Claim& claim, const Waiter& waiter,
                             std::set<std::string>& changed, Woken& woken) {
  for (const std::string& key : *waiter.keys) {
    std::vector<Claim> dying;
    for (const Claim& each : locks_.at(key).waiting) {
      if (claim < each && !claims_.at(each).holds_nothing) dying.push_back(each);
    }
    for (const Claim& each : dying) die(each, changed, woken);
  }
}

void LockTable::die(const Claim& claim, std::set<std::string>& changed, Woken& woken) {
  for (const std::string& key : *claims_.at(claim).keys) {
    locks_.at(key).waiting.erase(claim);
    changed.insert(key);
  }
  woken.died.push_back(claim);
  claims_.erase(claim);
}

const Claim* LockTable::holder(const std::string& key) const {
  const Lock* const lock = locks_.find(key);
  return lock != nullptr && lock->is_held ? &lock->holder : nullptr;
}

void LockTable::clear() {
  locks_.clear();
  claims_.clear();
}

}  // namespace rkv::twopc
