#include "server/api/result_shares.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace rkv::api {
namespace {

// A caller may always hold one of this many parts of the table.
constexpr std::size_t kSmallestShares = 64;
// Writes without an operation id are all of one client, the replica, and each frees the results of
// those that have ended. So they count only while they are under way, and only above this size.
constexpr std::size_t kUncountedBytesMax = 1024;
constexpr Duration kWishInterval = seconds(1);

}  // namespace

Result<ResultShares::Ticket> ResultShares::begin(const Write& write,
                                                 absl::FunctionRef<std::string()> caller,
                                                 const kv::SessionTable& table, TimePoint now) {
  is_scarce_ = false;
  const std::uint64_t id = write.operation.client;
  if (id == 0 && write.result_bytes <= kUncountedBytesMax) return Ticket{0};
  if (table.epoch() != epoch_ || epoch_seen_at_ == kNever) follow_epoch(table.epoch(), now);
  const auto found = clients_.find(id);
  Client* client = found == clients_.end() ? nullptr : &found->second;
  const auto account = client != nullptr ? client->account : accounts_.try_emplace(caller()).first;
  if (const char* const excess = find_excess(write, account->second, client, table)) {
    const Status busy(StatusCode::kBusy,
                      fmt::format("{} has used up its share of the memory for retries with too "
                                  "many {}; try again in a few seconds",
                                  account->first, excess));
    if (account->second.users == 0) accounts_.erase(account);
    if (id != 0 && table.known(write.operation, 0)) return Ticket{0};
    return busy;
  }
  if (client == nullptr) ++account->second.users;
  if (client == nullptr && id != 0) {
    client = &clients_[id];
    client->account = account;
  }
  return add(write, account, client);
}

const char* ResultShares::find_excess(const Write& write, const Account& account,
                                      const Client* client, const kv::SessionTable& table) {
  const bool has_id = write.operation.client != 0;
  if (has_id && client == nullptr &&
      is_over(account.clients.kept, table.sessions(), limits_.sessions_max,
              account.clients.under_way, clients_under_way_ * write.replicas)) {
    return "client numbers";
  }
  // A client's write mostly takes the place of an earlier one, so the table's count is enough. The
  // account's count is too high after its clients have gone on at another replica.
  const std::size_t replies = std::min(account.replies, table.replies() + account.writes_under_way);
  const bool adds_reply = client == nullptr || client->replies < limits_.replies_per_client_max;
  if (has_id && adds_reply &&
      is_over(replies, std::max(table.replies(), replies), limits_.replies_max, 0, 0)) {
    return "writes whose answers it may still ask for";
  }
  if (write.result_bytes == 0) return nullptr;
  const auto has_too_many_bytes = [&](std::size_t freed) {
    const std::size_t used = table.result_bytes() - std::min(freed, table.result_bytes());
    return is_over(account.bytes.kept - freed, used, limits_.result_bytes_max,
                   account.bytes.under_way, bytes_under_way_ * write.replicas);
  };
  const bool was_scarce = is_scarce_;
  if (!has_too_many_bytes(0)) return nullptr;
  is_scarce_ = was_scarce;
  std::size_t freed = 0;  // by this write
  if (client != nullptr) {
    const auto& results = client->result_bytes;
    std::for_each(results.begin(), results.lower_bound(write.operation.first_outstanding),
                  [&freed](const auto& each) { freed += each.second; });
  }
  return has_too_many_bytes(freed) ? "bytes of results" : nullptr;
}

// Room is scarce long before a refusal, because it takes up to two epochs to free it.
bool ResultShares::is_over(std::size_t own, std::size_t used, std::size_t limit,
                           std::size_t own_under_way, std::size_t all_under_way) {
  // A client that has gone on at another replica has freed its results unseen.
  own = std::min(own, used);
  const std::size_t shared = limit / 4 * 3;
  is_scarce_ |= 2 * own + used >= shared || 2 * used >= limit;
  const std::size_t room = shared - std::min(shared, used + all_under_way);
  return own + own_under_way > std::max(2 * room, limit / kSmallestShares);
}

ResultShares::Ticket ResultShares::add(const Write& write, Accounts::iterator account,
                                       Client* client) {
  account->second.bytes.under_way += write.result_bytes;
  bytes_under_way_ += write.result_bytes;
  if (client != nullptr) set_writes(*client, {client->writes.kept, client->writes.under_way + 1});
  if (free_tickets_.empty()) {
    under_way_.emplace_back();
    free_tickets_.push_back(static_cast<Ticket>(under_way_.size()));
  }
  const Ticket ticket = free_tickets_.back();
  free_tickets_.pop_back();
  under_way_[ticket - 1] = {account, client, write.operation, write.result_bytes};
  return ticket;
}

void ResultShares::end(Ticket ticket, const replica::WriteResult& result) {
  if (ticket == 0) return;
  const auto& [account, client, operation, expected] = under_way_[ticket - 1];
  free_tickets_.push_back(ticket);
  account->second.bytes.under_way -= expected;
  bytes_under_way_ -= expected;
  if (client == nullptr) return leave(account);

  using enum kv::Applied::Outcome;
  const kv::Applied& applied = result.applied;
  const bool is_answered =
      result.status.ok() && applied.outcome != kExpired && applied.outcome != kFull;
  // Unknown outcomes leave no trace in the table if there is no majority, so they need a limit.
  const bool is_in_doubt =
      result.status.code() == StatusCode::kUnknown && clients_.size() <= 2 * limits_.sessions_max;
  const bool is_kept =
      (is_answered || is_in_doubt) && kv::epoch_of(operation.sequence) <= epoch_ + 1;
  Use writes{client->writes.kept, client->writes.under_way - 1};
  if (is_kept) {
    if (is_answered) {
      client->first_outstanding = std::max(client->first_outstanding, operation.first_outstanding);
    }
    const std::size_t size = applied.result == nullptr ? 0 : applied.result->size();
    keep(*client, operation, is_answered ? size : expected);
    const std::uint64_t span = client->last - std::min(client->last, client->first_outstanding);
    writes.kept = std::min({writes.kept, span, limits_.replies_per_client_max - 1}) + 1;
  }
  set_writes(*client, writes);
  if (client->replies != 0) return;
  clients_.erase(operation.client);
  leave(account);
}

void ResultShares::keep(Client& client, const OperationId& operation, std::size_t bytes) const {
  client.last = std::max(client.last, operation.sequence);
  auto& results = client.result_bytes;
  if (bytes > 0 && results.emplace(operation.sequence, bytes).second) {
    client.account->second.bytes.kept += bytes;
  }
  drop_results_below(client, client.first_outstanding);
  if (results.size() > limits_.replies_per_client_max) {
    drop_results_below(client, results.begin()->first + 1);
  }
}

void ResultShares::drop_results_below(Client& client, std::uint64_t sequence) {
  auto& results = client.result_bytes;
  while (!results.empty() && results.begin()->first < sequence) {
    client.account->second.bytes.kept -= results.begin()->second;
    results.erase(results.begin());
  }
}

// Keeps the sums of the account in step. A client is under way until it has its first reply.
void ResultShares::set_writes(Client& client, Use writes) {
  const auto as_client = [](const Use& of) {
    return Use{of.kept > 0 ? 1U : 0U, of.kept == 0 && of.under_way > 0 ? 1U : 0U};
  };
  const Use before = as_client(client.writes);
  const Use after = as_client(writes);
  const std::size_t replies =
      std::min(writes.kept + writes.under_way, limits_.replies_per_client_max);
  Account& account = client.account->second;
  account.clients.kept = account.clients.kept + after.kept - before.kept;
  account.clients.under_way = account.clients.under_way + after.under_way - before.under_way;
  clients_under_way_ = clients_under_way_ + after.under_way - before.under_way;
  account.replies = account.replies + replies - client.replies;
  account.writes_under_way = account.writes_under_way + writes.under_way - client.writes.under_way;
  client.writes = writes;
  client.replies = replies;
}

void ResultShares::leave(Accounts::iterator account) {
  if (--account->second.users == 0) accounts_.erase(account);
}

void ResultShares::follow_epoch(std::uint64_t epoch, TimePoint now) {
  epoch_ = epoch;
  epoch_seen_at_ = now;
  const std::uint64_t kept_from = epoch == 0 ? 0 : (epoch - 1) << kv::kEpochShift;
  for (auto each = clients_.begin(); each != clients_.end();) {
    Client& client = each->second;
    drop_results_below(client, kept_from);
    if (client.last < kept_from) set_writes(client, {0, client.writes.under_way});
    if (client.replies == 0) leave(client.account);
    each = client.replies == 0 ? clients_.erase(each) : std::next(each);
  }
}

bool ResultShares::take_wish_for_epoch(Duration age_min, TimePoint now) {
  if (!is_scarce_ || now < next_wish_ || now - epoch_seen_at_ < age_min) return false;
  next_wish_ = now + kWishInterval;
  return true;
}

}  // namespace rkv::api
