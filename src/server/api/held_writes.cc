#include "server/api/held_writes.h"

#include <algorithm>
#include <utility>

namespace rkv::api {

// A lease must not end because others write much, so a renewal never waits here.
bool HeldWrites::must_hold(const kv::Command& command) const {
  if (command.kind == kv::Command::Kind::kRenew) return false;
  if (!held_.empty()) return true;
  if (command.transaction == nullptr || store_.knows_all_keys()) return false;
  return std::ranges::any_of(kv::keys_of_values(*command.transaction),
                             [this](const std::string& key) { return !store_.find(key).is_known; });
}

void HeldWrites::hold(const kv::Transaction* transaction, Go go) {
  std::vector<std::string> keys;
  std::vector<std::string> unknown;
  if (transaction != nullptr) {
    for (const std::string& key : kv::keys_of_values(*transaction)) {
      keys.push_back(key);
      if (!store_.find(key).is_known) unknown.push_back(key);
    }
  }
  if (!unknown.empty() && unknown_keys_ >= kUnknownKeysMax) {
    return go({StatusCode::kBusy, "too many writes wait for the disk of this replica"});
  }
  unknown_keys_ += unknown.size();
  held_.push_back({std::move(keys), unknown.size(), std::move(go)});
  // The writes wait for the disk together.
  if (!unknown.empty()) store_.load({std::move(unknown), 0, true}, [] {});
  release();
}

// A loop and not a recursion: most writes need not wait any more when they are the first.
void HeldWrites::release() {
  if (std::exchange(is_releasing_, true)) return;
  while (!is_waiting_ && !held_.empty()) {
    is_waiting_ = true;
    store_.load({std::move(held_.front().keys), 0, true}, [this] { release_first(); });
  }
  is_releasing_ = false;
}

void HeldWrites::release_first() {
  Held first = std::move(held_.front());
  held_.pop_front();
  unknown_keys_ -= first.unknown;
  first.go(Status());
  is_waiting_ = false;
  release();
}

}  // namespace rkv::api
