#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "client/client_options.h"
#include "client/members.h"
#include "client/range_query.h"
#include "client/results.h"
#include "kv/read_options.h"

// Types of kv.h, which is included where they are used: it defines macros with short names.
struct kv_put_args;
struct kv_get_args;
struct kv_del_args;
struct kv_transact_args;
struct kv_range_args;
struct kv_change_members_args;
struct kv_put_result;
struct kv_get_result;
struct kv_del_result;
struct kv_replicas_result;
struct kv_status_result;
struct kv_transact_result;
struct kv_range_result;
struct kv_session_result;
struct kv_members_result;
struct kv_change_members_result;
struct kv_health_result;
struct kv_whoami_result;
struct kv_watch_result;
struct kv_number_result;
struct kv_lease_renew_result;
struct kv_lease_read_result;

namespace rkv::client {

// Conversions between the types of kv.x and those of this library. `server` is the server that
// answered; reasons and outcomes name it. A reason is always one line of text, even if the server
// sent something else.

using kv::ReadOptions;

// The arguments refer to `key`, `value`, `query` and `change`, which must outlive them. Writes have
// `seen` only where Session::may_lose_writes, else 0.
void fill_put(const OperationId& operation, std::string_view key, std::string_view value,
              Position seen, kv_put_args* args);
void fill_get(std::string_view key, const ReadOptions& options, bool wants_revisions,
              kv_get_args* args);
// For arguments that were filled with `wants_revisions`.
void ask_for_lease(kv_get_args* args);
void fill_del(const OperationId& operation, std::string_view key, Position seen, kv_del_args* args);
void fill_range(const RangeQuery& query, const ReadOptions& options, kv_range_args* args);
void fill_change_members(const MemberChange& change, kv_change_members_args* args);

// The arguments of TXN; they refer to the transaction, which must outlive them.
class TransactArgs {
 public:
  TransactArgs(const OperationId& operation, const Transaction& transaction,
               const ReadOptions& options, bool wants_leases = false);
  ~TransactArgs();
  TransactArgs(const TransactArgs&) = delete;
  TransactArgs& operator=(const TransactArgs&) = delete;
  const kv_transact_args& args() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

WriteOutcome outcome_of(const kv_put_result& result, const std::string& server);
WriteOutcome outcome_of(const kv_del_result& result, const std::string& server);
ReadOutcome outcome_of(const kv_get_result& result, const std::string& server);
TransactOutcome outcome_of(const kv_transact_result& result, const std::string& server);
PageOutcome outcome_of(const kv_range_result& result, const std::string& server);
EventsOutcome outcome_of(const kv_watch_result& result, const std::string& server);
NumberOutcome outcome_of(const kv_number_result& result, const std::string& server);
RenewOutcome outcome_of(const kv_lease_renew_result& result, const std::string& server);
LeasesOutcome outcome_of(const kv_lease_read_result& result, const std::string& server);
Result<ReplicaList> replicas_of(const kv_replicas_result& result, const std::string& server);
Result<ReplicaStatus> status_of(const kv_status_result& result, const std::string& server);
Result<Session> session_of(const kv_session_result& result, const std::string& server);
Result<HealthTrial> trial_of(const kv_health_result& result, const std::string& server);
Result<Identity> identity_of(const kv_whoami_result& result, const std::string& server);
Result<Members> members_of(const kv_members_result& result, const std::string& server);
Result<ChangedMembers> changed_members_of(const kv_change_members_result& result,
                                          const std::string& server);

}  // namespace rkv::client
