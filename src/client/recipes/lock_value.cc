#include "client/recipes/lock_value.h"

#include <utility>

#include "base/limits.h"
#include "client/recipes/listing.h"
#include "client/recipes/lock.h"
#include "model/kv/lease.h"
#include "os/net/event_loop.h"

namespace rkv::client {
namespace {

constexpr char kValueMark = '@';
// A slash, a lease, the mark and a cluster.
constexpr std::size_t kValueSuffixSizeMax = 1 + 16 + 1 + 32;

Status check_name_with_value(std::string_view name) {
  if (name.size() <= kKeySizeMax - kValueSuffixSizeMax) return Lock::check_name(name);
  return {StatusCode::kOverLimit, "the name of a lock with a value has at most " +
                                      std::to_string(kKeySizeMax - kValueSuffixSizeMax) + " bytes"};
}

std::string value_key_of(const std::string& holder_key, const ClusterId& cluster) {
  return holder_key + kValueMark + cluster.to_string();
}

Status cluster_not_named() {
  return Status::unavailable(
      "the server has not named its cluster; the value of a lock needs that, and so TCP");
}

// Reads both keys of a holder at one moment.
LockValueOutcome read_holder(Client& client, const std::string& holder_key,
                             const RangeEntry& value) {
  const Transaction both{{}, {Step::get(holder_key), Step::get(value.key)}, {}};
  const TransactOutcome read =
      client.call(Transact{both}, {.wants_leases = true, .wants_cluster = true});
  LockValueOutcome outcome;
  static_cast<Outcome&>(outcome) = read;
  if (read.status.ok() && read.cluster == ClusterId()) outcome.status = cluster_not_named();
  if (outcome.status.ok() && value.key == value_key_of(holder_key, read.cluster)) {
    outcome.leader =
        lock_value_in(value.entry.lease, read.results.front().entry, read.results.back().entry);
  }
  return outcome;
}

}  // namespace

Result<bool> set_lock_value(Client& client, const LeaseHolder& holder, const std::string& key,
                            Position fence, std::string_view value) {
  const Status status = check_name_with_value(std::string_view(key).substr(0, key.rfind('/')));
  if (!status.ok()) return status;
  if (holder.has_ended()) return false;
  if (holder.granted_by() == ClusterId()) return cluster_not_named();
  Step put = Step::put(value_key_of(key, holder.granted_by()), std::string(value));
  put.lease = holder.id();
  const Transaction transaction{
      {{key, Compare::Target::kCreated, Compare::Relation::kEqual, fence, {}},
       {key, Compare::Target::kLease, Compare::Relation::kEqual, holder.id(), {}}},
      {std::move(put)},
      {}};
  const TransactOutcome outcome = client.call(Transact{transaction}, {.wants_cluster = true});
  if (outcome.status.code() == StatusCode::kNotFound) return false;
  if (!outcome.status.ok()) return outcome.status;
  return outcome.succeeded && !outcome.is_of_other_cluster(holder.granted_by());
}

std::optional<LockValue> lock_value_in(LeaseId lease, const std::optional<Entry>& of_holder,
                                       const std::optional<Entry>& of_value) {
  if (!of_holder || !of_value || of_holder->lease != lease || of_value->lease != lease ||
      of_holder->created >= of_value->created) {
    return std::nullopt;
  }
  return LockValue{of_value->value, of_holder->created};
}

LockValueOutcome LockValueWatcher::next(Client& client, Duration wait) {
  const TimePoint end = net::EventLoop::read_clock() + wait;
  LockValueOutcome outcome;
  outcome.status = check_name_with_value(name_);
  if (outcome.status.ok() && !watcher_) static_cast<Outcome&>(outcome) = await_change(client, {});
  // Each round waits, or finds that a key of the lock has changed.
  while (outcome.status.ok()) {
    outcome = read(client);
    if (!outcome.status.ok()) break;
    outcome.has_changed = !has_reported_ || outcome.leader != reported_;
    const Duration left = end - net::EventLoop::read_clock();
    if (outcome.has_changed || left <= Duration()) {
      reported_ = outcome.leader;
      has_reported_ = true;
      break;
    }
    outcome = {await_change(client, left), {}};
  }
  return outcome;
}

Outcome LockValueWatcher::await_change(Client& client, Duration wait) {
  if (watcher_) {
    const ChangesOutcome changes = watcher_->next(client, wait);
    if (changes.status.code() != StatusCode::kRevisionGone) return changes;
    watcher_.reset();
  }
  Watcher watcher(Range::of_prefix(name_ + '/'), {});
  const ChangesOutcome begun = watcher.next(client, {});
  if (begun.status.ok()) watcher_.emplace(std::move(watcher));
  return begun;
}

// A leader that goes between the listing and its read leaves a moment without one. So "nothing" is
// a true answer then.
LockValueOutcome LockValueWatcher::read(Client& client) const {
  const std::string prefix = name_ + '/';
  ListingOptions options;
  options.keys_only = true;
  options.call.wants_leases = true;
  Listing listing(client, Range::of_prefix(prefix), options);
  while (listing.next()) {
    const auto& [key, entry] = listing.entry();
    const std::string holder_key = prefix + kv::lease_name(entry.lease);
    if (entry.lease == 0 || !key.starts_with(holder_key + kValueMark)) continue;
    LockValueOutcome outcome = read_holder(client, holder_key, listing.entry());
    if (!outcome.status.ok() || outcome.leader) return outcome;
  }
  LockValueOutcome outcome;
  // The replica of the listing has failed. The next call begins again.
  const bool is_passing = listing.status().code() == StatusCode::kRevisionGone;
  outcome.status = is_passing ? Status::unavailable(listing.status().reason()) : listing.status();
  outcome.position = listing.revision();
  return outcome;
}

}  // namespace rkv::client
