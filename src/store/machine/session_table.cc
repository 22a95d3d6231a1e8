#include "store/machine/session_table.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/check.h"
#include "model/kv/state_hash.h"

namespace rkv::kv {
namespace {

constexpr const char* kFullReason =
    "there is no room to remember one more write until the next epoch begins; try again";

constexpr const char* kNotNearReason =
    "the operation's sequence is of an epoch too far ahead; SESSION returns the current one";

std::size_t result_size(const Applied& applied) {
  return applied.result == nullptr ? 0 : applied.result->size();
}

}  // namespace

SessionTable::SessionTable(const SessionLimits& limits) : limits_(limits) {
  RKV_CHECK(limits.sessions_max > 0 && limits.replies_per_client_max > 0,
            "a session table has room for a reply");
  RKV_CHECK(limits.replies_max >= limits.replies_per_client_max,
            "one client's replies fit into the table");
}

void SessionTable::load_epoch(std::uint64_t epoch) {
  RKV_CHECK(epoch_ == 0 && replies_ == 0, "an epoch is loaded first");
  epoch_ = epoch;
}

// The reply at a session's last position has the first_outstanding that held from there on. Only a
// write changes it, and the reply to the last write is not dropped before the next write. The only
// exception is a reply whose epoch is over, and then everything below is refused anyway.
void SessionTable::load(const ReplyId& id, const Reply& reply) {
  RKV_CHECK(id.client != 0, "only clients with an identity have sessions");
  RKV_CHECK(reply.applied.position != 0, "only applied writes are remembered");
  Session& session = sessions_[id.client];
  const bool added = session.replies.emplace(id.sequence, reply.applied).second;
  RKV_CHECK(added, "a store keeps one reply for each id");
  ++replies_;
  result_bytes_ += result_size(reply.applied);
  session.first_outstanding = std::max(session.first_outstanding, reply.first_outstanding);
}

// The first sequence of the epoch before the current one.
std::uint64_t SessionTable::kept_from() const {
  return epoch_ == 0 ? 0 : (epoch_ - 1) << kEpochShift;
}

// Whether there is room for an operation's reply after those replies of its client are dropped that
// the operation ends. The size of the new reply is not known yet. So operations in progress may
// exceed the limit (SessionLimits), but no later one may, even if each is the only one of its
// client.
bool SessionTable::has_room_for(const OperationId& operation) const {
  const auto found = sessions_.find(operation.client);
  if (found == sessions_.end()) {
    return replies_ < limits_.replies_max && result_bytes_ < limits_.result_bytes_max &&
           sessions_.size() < limits_.sessions_max;
  }
  const std::map<std::uint64_t, Applied>& replies = found->second.replies;
  std::size_t going = 0;
  std::size_t going_bytes = 0;
  const bool has_most = replies.size() >= limits_.replies_per_client_max;
  for (auto reply = replies.begin(); reply != replies.end(); ++reply) {
    const bool is_lowest_of_most = has_most && going == 0;
    if (reply->first >= operation.first_outstanding && !is_lowest_of_most) break;
    ++going;
    going_bytes += result_size(reply->second);
  }
  return (replies_ < limits_.replies_max || going > 0) &&
         result_bytes_ - going_bytes < limits_.result_bytes_max;
}

bool SessionTable::wants_epoch() const {
  const auto is_near = [](std::size_t count, std::size_t max) { return count * 4 >= max * 3; };
  return is_near(replies_, limits_.replies_max) ||
         is_near(result_bytes_, limits_.result_bytes_max) ||
         is_near(sessions_.size(), limits_.sessions_max);
}

std::optional<Applied> SessionTable::known(const OperationId& operation, Position position) const {
  const Applied expired{Applied::Outcome::kExpired, 0, position};
  const bool is_over = operation.sequence < kept_from();
  if (operation.sequence < operation.first_outstanding || is_over) return expired;
  const auto found = sessions_.find(operation.client);
  if (found == sessions_.end()) return std::nullopt;
  const Session& session = found->second;
  if (operation.sequence < session.first_outstanding) return expired;
  const auto reply = session.replies.find(operation.sequence);
  if (reply != session.replies.end()) return reply->second;
  // Its reply would be the lowest one, and so the first to be dropped to make room for it.
  const bool has_most = session.replies.size() >= limits_.replies_per_client_max;
  if (has_most && operation.sequence < session.replies.begin()->first) return expired;
  return std::nullopt;
}

std::optional<Applied> SessionTable::answer(const OperationId& operation, Position position) const {
  if (std::optional<Applied> reply = known(operation, position)) return reply;
  const auto refused = [position](Applied::Outcome outcome, const char* reason) {
    return Applied{outcome, 0, position, std::make_shared<const std::string>(reason)};
  };
  if (epoch_of(operation.sequence) > epoch_ + 1) {
    return refused(Applied::Outcome::kInvalid, kNotNearReason);
  }
  if (has_room_for(operation)) return std::nullopt;
  return refused(Applied::Outcome::kFull, kFullReason);
}

std::vector<ReplyChange> SessionTable::remember(const OperationId& operation,
                                                const Applied& applied) {
  RKV_CHECK(operation.client != 0, "only clients with an identity have sessions");
  std::vector<ReplyChange> changes;
  Session& session = sessions_[operation.client];
  session.first_outstanding = std::max(session.first_outstanding, operation.first_outstanding);
  drop_below(session, operation.client, session.first_outstanding, changes);
  if (session.replies.size() >= limits_.replies_per_client_max) {
    session.first_outstanding = session.replies.begin()->first + 1;
    drop_below(session, operation.client, session.first_outstanding, changes);
  }
  RKV_CHECK(operation.sequence >= session.first_outstanding, "an expired operation is not applied");
  const bool added = session.replies.emplace(operation.sequence, applied).second;
  RKV_CHECK(added, "a remembered operation is not applied again");
  ++replies_;
  result_bytes_ += result_size(applied);
  const Reply reply{applied, session.first_outstanding};
  changes.push_back({{operation.client, operation.sequence}, reply});
  return changes;
}

OtherChanges SessionTable::begin_epoch(std::uint64_t epoch) {
  OtherChanges changes;
  if (epoch != epoch_ + 1) return changes;
  epoch_ = epoch;
  changes.epoch = epoch;
  for (auto session = sessions_.begin(); session != sessions_.end();) {
    drop_below(session->second, session->first, kept_from(), changes.replies);
    session = session->second.replies.empty() ? sessions_.erase(session) : std::next(session);
  }
  return changes;
}

void SessionTable::drop_below(Session& session, std::uint64_t client, std::uint64_t sequence,
                              std::vector<ReplyChange>& changes) {
  auto reply = session.replies.begin();
  while (reply != session.replies.end() && reply->first < sequence) {
    changes.push_back({{client, reply->first}, std::nullopt});
    result_bytes_ -= result_size(reply->second);
    reply = session.replies.erase(reply);
    --replies_;
  }
}

std::array<std::uint8_t, 16> SessionTable::digest() const {
  StateHasher hasher;
  hasher.add({}, epoch_, {});
  std::string key;
  std::string record;
  for (const auto& [client, session] : sessions_) {
    key.clear();
    append_uint64(key, client);
    record.clear();
    for (const auto& [sequence, applied] : session.replies) {
      append_uint64(record, sequence);
      append_uint32(record, static_cast<std::uint32_t>(applied.outcome));
      append_uint64(record, applied.version);
      append_uint64(record, applied.position);
      append_opaque(record, applied.result == nullptr ? std::string_view() : *applied.result);
    }
    // Ignores differences below the current epochs: a table that was loaded from a store may know
    // less about those that are over.
    hasher.add(key, std::max(session.first_outstanding, kept_from()), record);
  }
  return hasher.finish(0).hash;
}

}  // namespace rkv::kv
