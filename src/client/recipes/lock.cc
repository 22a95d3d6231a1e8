#include "client/recipes/lock.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "client/recipes/listing.h"
#include "client/recipes/watcher.h"
#include "model/kv/lease.h"

namespace rkv::client {
namespace {

constexpr std::size_t kLockSuffixSizeMax = 1 + 16;  // a slash and a lease
// Nearly every lease that a cluster draws is at least this. A date or a time in digits is less.
constexpr LeaseId kDrawnLeaseMin = LeaseId{1} << 56U;

}  // namespace

Status Lock::check_name(std::string_view name) {
  if (name.empty()) return Status::invalid("the name of the lock is empty");
  if (name.size() <= kKeySizeMax - kLockSuffixSizeMax) return {};
  return {StatusCode::kOverLimit, "the name of a lock has at most " +
                                      std::to_string(kKeySizeMax - kLockSuffixSizeMax) + " bytes"};
}

Lock::Lock(std::string_view name, LeaseHolder& holder, const CallOptions& options)
    : prefix_(std::string(name) + '/'),
      key_(prefix_ + kv::lease_name(holder.id())),
      holder_(holder),
      options_{.timeout = options.timeout, .wants_leases = true} {}

Result<bool> Lock::acquire(Client& client, Duration wait) {
  const TimePoint end = net::EventLoop::read_clock() + wait;
  // Each round waits, or finds that a waiter before this one has left.
  while (true) {
    Status status = holder_.state().ended;
    if (status.ok() && created_ == 0) status = join_queue(client);
    if (status.ok() && !is_held_ && !before_) status = look(client);
    if (!status.ok()) return status;
    if (is_held_) return true;
    const Duration left = end - net::EventLoop::read_clock();
    const Result<bool> has_left = await_release(client, std::min(left, Watcher::kPollMax));
    if (!has_left.ok()) return has_left;
    if (has_left.value()) before_.reset();
    if (before_ && net::EventLoop::read_clock() >= end) return false;
  }
}

// An earlier try may have created the key. A put leaves its revision as it is.
Status Lock::join_queue(Client& client) {
  Transaction transaction{{}, {Step::put(key_, ""), Step::get(key_)}, {}};
  transaction.then.front().lease = holder_.id();
  const TransactOutcome outcome = client.call(Transact{transaction}, options_);
  if (outcome.status.ok()) created_ = outcome.results.back().entry.value_or(Entry()).created;
  return outcome.status;
}

// The key of a waiter is named after its own lease. A restore or a load gives it another lease. It
// must still count, because its holder may work until a TTL has passed. It is then known by its
// long name and its empty value.
Result<bool> Lock::is_waiter(Client& client, const RangeEntry& found) const {
  const std::string_view name = std::string_view(found.key).substr(prefix_.size());
  const LeaseId named = kv::parse_lease_name(name).value_or(0);
  if (found.entry.lease == 0 || name != kv::lease_name(named)) return false;
  if (named == found.entry.lease || named < kDrawnLeaseMin) return named == found.entry.lease;
  const ReadOutcome read = client.get(found.key, options_);
  if (read.status.code() == StatusCode::kNotFound) return false;
  if (!read.status.ok()) return read.status;
  return read.entry.value.empty();
}

// The own key is checked each time: its lease may have ended during the wait.
Status Lock::look(Client& client) {
  ListingOptions options;
  options.keys_only = true;
  options.call = options_;
  Listing listing(client, Range::of_prefix(prefix_), options);
  bool has_own = false;
  RangeEntry before;
  while (listing.next()) {
    const auto& [key, entry] = listing.entry();
    const Result<bool> counts = is_waiter(client, listing.entry());
    if (!counts.ok()) return counts.status();
    if (!counts.value()) continue;
    has_own |= key == key_ && entry.created == created_ && entry.lease == holder_.id();
    if (entry.created < created_ && (before.key.empty() || entry.created > before.entry.created)) {
      before = listing.entry();
    }
  }
  if (!listing.status().ok()) return listing.status();
  if (!has_own) return {StatusCode::kNotFound, "its place in the queue is gone"};
  is_held_ = before.key.empty();
  if (is_held_) {
    holder_.guard(key_, created_, listing.revision());
  } else {
    before_ = EventQuery{Range::of_key(before.key), listing.revision() + 1};
  }
  return {};
}

Result<bool> Lock::await_release(Client& client, Duration wait) {
  const EventsOutcome outcome = client.call(Watch{*before_, wait}, options_);
  if (outcome.status.code() == StatusCode::kRevisionGone) return true;
  if (!outcome.status.ok()) return outcome.status;
  before_->from = outcome.next;
  return !outcome.events.empty();
}

}  // namespace rkv::client
