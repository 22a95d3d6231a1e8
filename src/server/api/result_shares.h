#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "server/replica/write_queue.h"
#include "store/machine/session_table.h"

namespace rkv::api {

// Divides the table of results (kv::SessionTable) among the callers of this replica, so that the
// caller that fills it is the one that is refused. It counts clients, replies and bytes of results,
// each by itself, and only those of the writes that this replica takes. For one thread.
//
// A caller may hold twice the room that is still free below three quarters of the table. So a
// single caller gets half of the table, and less when others need room. The free room is that of
// the replicated table. So a caller that writes at all replicas stays below three quarters too,
// where a leader would end the epoch. Every caller may hold a 64th of the table in any case.
//
// Writes under way count with the expected size of their results. The other replicas are assumed to
// have as many under way as this one.
class ResultShares {
 public:
  // A write under way; 0 for one that is not counted.
  using Ticket = std::uint32_t;
  struct Write {
    OperationId operation;
    std::size_t result_bytes = 0;  // expected
    std::size_t replicas = 1;      // of the cluster
  };

  explicit ResultShares(const kv::SessionLimits& limits = {}) : limits_(limits) {}

  // kBusy, with a reason, if the write would take more than its caller's share. A retry whose
  // result is in the table always passes. `caller` is asked only for a new client, so the first
  // caller of a client pays for all its writes.
  Result<Ticket> begin(const Write& write, absl::FunctionRef<std::string()> caller,
                       const kv::SessionTable& table, TimePoint now);
  // Must be called once for each ticket.
  void end(Ticket ticket, const replica::WriteResult& result);

  // Whether to propose the next epoch now: the last write has found room to be scarce, and the
  // epoch has lasted for `age_min`. True at most once a second.
  bool take_wish_for_epoch(Duration age_min, TimePoint now);

 private:
  struct Use {
    std::size_t kept = 0;
    std::size_t under_way = 0;
  };
  struct Account {
    Use clients;
    std::size_t replies = 0;           // see Client::replies
    std::size_t writes_under_way = 0;  // of its clients
    Use bytes;
    std::size_t users = 0;  // entries of clients_, and writes under way without a client
  };
  using Accounts = std::map<std::string, Account>;
  struct Client {
    Accounts::iterator account;
    std::uint64_t first_outstanding = 0;
    std::uint64_t last = 0;  // the highest sequence that has a reply
    Use writes;              // `kept` may be too high
    // Both together, but at most what the table keeps of one client.
    std::size_t replies = 0;
    std::map<std::uint64_t, std::size_t> result_bytes;  // by sequence; only those that are not 0
  };
  struct UnderWay {
    Accounts::iterator account;
    Client* client = nullptr;  // null: the write has no operation id
    OperationId operation;
    std::size_t result_bytes = 0;
  };

  void follow_epoch(std::uint64_t epoch, TimePoint now);
  // What the caller has too much of; null if the write may begin. `client` is null for a new one.
  const char* find_excess(const Write& write, const Account& account, const Client* client,
                          const kv::SessionTable& table);
  bool is_over(std::size_t own, std::size_t used, std::size_t limit, std::size_t own_under_way,
               std::size_t all_under_way);
  Ticket add(const Write& write, Accounts::iterator account, Client* client);
  void keep(Client& client, const OperationId& operation, std::size_t bytes) const;
  static void drop_results_below(Client& client, std::uint64_t sequence);
  void set_writes(Client& client, Use writes);
  void leave(Accounts::iterator account);

  const kv::SessionLimits limits_;
  Accounts accounts_;
  // Those with a write under way, or with a reply of this epoch or the one before.
  std::unordered_map<std::uint64_t, Client> clients_;
  std::vector<UnderWay> under_way_;  // by ticket, from 1; limited by the calls of the server
  std::vector<Ticket> free_tickets_;
  std::size_t clients_under_way_ = 0;  // of all accounts
  std::size_t bytes_under_way_ = 0;
  std::uint64_t epoch_ = 0;
  TimePoint epoch_seen_at_ = kNever;
  TimePoint next_wish_ = kLongAgo;
  bool is_scarce_ = false;
};

}  // namespace rkv::api
