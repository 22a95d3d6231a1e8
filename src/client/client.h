#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "client/async_client.h"
#include "client/client_options.h"
#include "client/members.h"
#include "client/range_query.h"
#include "client/results.h"
#include "client/server.h"

namespace rkv::client {

// The conditions of a put or del, all of which must hold, and whether to return the previous entry.
struct WriteConditions {
  bool if_absent = false;  // the key does not exist
  std::optional<std::uint64_t> if_version;
  std::optional<std::string> if_value;
  bool wants_previous = false;  // return the entry that was there before
  LeaseId lease = 0;  // of a put: the key ends with this lease. kNotFound if there is no such lease

  bool operator==(const WriteConditions&) const = default;
};

// Calls a cluster, one operation at a time. Each call returns when the operation has ended, within
// its timeout. For one thread at a time. It uses an AsyncClient, whose comment describes retries.
// Nothing runs between two operations. After std::bad_alloc the client can only be destroyed.
//
// A put or del without a condition, and every plain get, is one PUT, DEL or GET. A put or del that
// has a condition or returns the previous entry is a transaction, and so are incr and append.
// Replication forward has no transactions.
class Client {
 public:
  // `servers`: at least one.
  explicit Client(std::vector<Server> servers, const ClientOptions& options = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // kUnavailable if the system had no descriptors for the client. Then nothing else may be called.
  Status usable() const;

  WriteOutcome put(std::string_view key, std::string_view value, const CallOptions& options = {});
  WriteOutcome put(std::string_view key, std::string_view value, const WriteConditions& conditions,
                   const CallOptions& options = {});
  // kNotFound: there was nothing to remove, and every condition held.
  WriteOutcome del(std::string_view key, const CallOptions& options = {});
  WriteOutcome del(std::string_view key, const WriteConditions& conditions,
                   const CallOptions& options = {});
  // Adds to a signed 64-bit decimal number; a missing key counts as 0. kInvalid: the value is not a
  // number. kOverLimit or kInvalid: the sum does not fit.
  WriteOutcome incr(std::string_view key, std::int64_t amount, const CallOptions& options = {});
  // Appends to a value; a missing key is created.
  WriteOutcome append(std::string_view key, std::string_view value,
                      const CallOptions& options = {});

  // Sends many writes at once: steps of the kinds put, del, incr and append. Returns an outcome for
  // each. They are not a transaction, but the writes of one key keep their order. Each has the
  // whole timeout. When one ends without a clear answer, those that are not sent yet fail as
  // kUnavailable.
  std::vector<WriteOutcome> write_many(const std::vector<Step>& writes,
                                       const CallOptions& options = {});

  ReadOutcome get(std::string_view key, const CallOptions& options = {});
  // Up to kStepsMax keys are read in one transaction, so all values are of the same moment. More
  // keys need several transactions; then `at_once` is false. kOverLimit: together the values are
  // too long for one answer.
  ReadManyOutcome get_many(const std::vector<std::string>& keys, const CallOptions& options = {});

  TransactOutcome transact(const Transaction& transaction, const CallOptions& options = {});
  PageOutcome range(const RangeQuery& query, const CallOptions& options = {});
  // Removes every key of the range, in transactions of at most kDelRangeMax keys. Each transaction
  // has the whole timeout. After a failure `removed` is the number of keys that were certainly
  // removed.
  RemoveRangeOutcome delete_range(const Range& range, const CallOptions& options = {});

  // See AsyncClient.
  EventsOutcome watch(const EventQuery& query, Duration wait, const CallOptions& options = {});
  NumberOutcome grant(Duration ttl, const CallOptions& options = {});
  // kNotFound: there is no such lease.
  RenewOutcome renew(LeaseId id, const CallOptions& options = {});
  NumberOutcome revoke(LeaseId id, const CallOptions& options = {});
  // All pages: every lease, or every key of one. They need not be of one moment.
  LeasesOutcome read_leases(LeaseQuery query, const CallOptions& options = {});

  // The replicas of the cluster, as the first server that answers knows them.
  Result<ReplicaList> replicas(const CallOptions& options = {});
  Result<ReplicaStatus> status(bool state_hash = false, const CallOptions& options = {});
  // See AsyncClient.
  Result<HealthTrial> health(bool writes, const CallOptions& options = {});
  Result<Identity> whoami(const CallOptions& options = {});
  Result<Members> members(const CallOptions& options = {});
  Result<ChangedMembers> change_members(const MemberChange& change,
                                        const CallOptions& options = {});

  // The token of Consistency::kSequential; see AsyncClient.
  Position seen() const;
  void saw(Position position);
  // The servers in use: those given, then those discovered.
  std::vector<Server> servers() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::client
