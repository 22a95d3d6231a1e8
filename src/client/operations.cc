#include "client/operations.h"

#include <fmt/format.h>
#include <kv.h>

#include <optional>
#include <utility>

#include "client/client_wire.h"
#include "client/history_recorder.h"
#include "client/outcome_operation.h"

namespace rkv::client {
namespace {

constexpr Routine<kv_put_args, kv_put_result> kPut = {KV_PROG, KV_V1, PUT, xdr_kv_put_args,
                                                      xdr_kv_put_result};
constexpr Routine<kv_get_args, kv_get_result> kGet = {KV_PROG, KV_V1, GET, xdr_kv_get_args,
                                                      xdr_kv_get_result};
constexpr Routine<kv_del_args, kv_del_result> kDel = {KV_PROG, KV_V1, DEL, xdr_kv_del_args,
                                                      xdr_kv_del_result};
constexpr Routine<kv_replicas_args, kv_replicas_result> kReplicas = {
    KV_PROG, KV_V1, REPLICAS, xdr_kv_replicas_args, xdr_kv_replicas_result};
constexpr Routine<kv_status_args, kv_status_result> kStatus = {
    KV_PROG, KV_V1, STATUS, xdr_kv_status_args, xdr_kv_status_result};
constexpr Routine<kv_transact_args, kv_transact_result> kTransact = {
    KV_PROG, KV_V1, TXN, xdr_kv_transact_args, xdr_kv_transact_result};
constexpr Routine<kv_range_args, kv_range_result> kRange = {KV_PROG, KV_V1, RANGE,
                                                            xdr_kv_range_args, xdr_kv_range_result};
constexpr Routine<kv_health_args, kv_health_result> kHealth = {
    KV_PROG, KV_V1, HEALTH, xdr_kv_health_args, xdr_kv_health_result};
constexpr Routine<kv_whoami_args, kv_whoami_result> kWhoami = {
    KV_PROG, KV_V1, WHOAMI, xdr_kv_whoami_args, xdr_kv_whoami_result};
constexpr Routine<kv_members_args, kv_members_result> kMembers = {
    KV_PROG, KV_V1, MEMBERS, xdr_kv_members_args, xdr_kv_members_result};
constexpr Routine<kv_change_members_args, kv_change_members_result> kChangeMembers = {
    KV_PROG, KV_V1, CHANGE_MEMBERS, xdr_kv_change_members_args, xdr_kv_change_members_result};
constexpr Routine<kv_session_args, kv_session_result> kSession = {
    KV_PROG, KV_V1, SESSION, xdr_kv_session_args, xdr_kv_session_result};

class PutOperation final : public OutcomeOperation<WriteOutcome> {
 public:
  PutOperation(std::string key, std::string value, const CallOptions& how, Done done)
      : OutcomeOperation(Effect::kWrites, key.size() + value.size(), how, std::move(done)),
        key_(std::move(key)),
        value_(std::move(value)) {}

  void send(rpc::CallChannel& channel, const OperationId& id, Position seen, TimePoint until,
            CopyDone done) override {
    kv_put_args args;
    fill_put(id, key_, value_, seen, &args);
    send_call(channel, kPut, args, until, std::move(done));
  }
  void record(HistoryRecorder& recorder, const HistoryRecorder::Call& call) const override {
    recorder.put(call, key_, value_, answer());
  }

 private:
  const std::string key_;
  const std::string value_;
};

class DelOperation final : public OutcomeOperation<WriteOutcome> {
 public:
  DelOperation(std::string key, const CallOptions& how, Done done)
      : OutcomeOperation(Effect::kWrites, key.size(), how, std::move(done)), key_(std::move(key)) {}

  void send(rpc::CallChannel& channel, const OperationId& id, Position seen, TimePoint until,
            CopyDone done) override {
    kv_del_args args;
    fill_del(id, key_, seen, &args);
    send_call(channel, kDel, args, until, std::move(done));
  }
  void record(HistoryRecorder& recorder, const HistoryRecorder::Call& call) const override {
    recorder.del(call, key_, answer());
  }

 private:
  const std::string key_;
};

class GetOperation final : public OutcomeOperation<ReadOutcome> {
 public:
  GetOperation(std::string key, const CallOptions& how, Done done)
      : OutcomeOperation(Effect::kReads, key.size(), how, std::move(done)), key_(std::move(key)) {
    reads_keys = true;
  }

  void send(rpc::CallChannel& channel, const OperationId&, Position seen, TimePoint until,
            CopyDone done) override {
    kv_get_args args;
    fill_get(key_, read_options(seen), options.wants_revisions || options.wants_leases, &args);
    if (asks_for_leases()) ask_for_lease(&args);
    send_call(channel, kGet, args, until, std::move(done));
  }
  void record(HistoryRecorder& recorder, const HistoryRecorder::Call& call) const override {
    recorder.get(call, key_, options.consistency, answer());
  }
  bool can_forgo_leases() const override { return options.wants_leases; }

 private:
  const std::string key_;
};

// Of its keys and values. It may be over every limit, and then has no encoding.
std::size_t bytes_of(const Transaction& transaction) {
  std::size_t bytes = 0;
  for (const Compare& each : transaction.compares) bytes += each.key.size() + each.value.size();
  for (const Step& each : transaction.then) bytes += each.key.size() + each.value.size();
  for (const Step& each : transaction.otherwise) bytes += each.key.size() + each.value.size();
  return bytes;
}

class TransactOperation final : public OutcomeOperation<TransactOutcome> {
 public:
  TransactOperation(Transaction transaction, const CallOptions& how, Done done)
      : OutcomeOperation(kv::only_reads(transaction) ? Effect::kReads : Effect::kWrites,
                         bytes_of(transaction), how, std::move(done)),
        transaction_(std::move(transaction)) {
    needs_features = kv::uses_leases(transaction_);
    reads_keys = true;
  }

  void send(rpc::CallChannel& channel, const OperationId& id, Position seen, TimePoint until,
            CopyDone done) override {
    const TransactArgs args(effect == Effect::kReads ? OperationId{} : id, transaction_,
                            read_options(seen), asks_for_leases() || needs_features);
    send_call(channel, kTransact, args.args(), until, std::move(done));
  }
  void record(HistoryRecorder& recorder, const HistoryRecorder::Call& call) const override {
    // The format of a history has no leases.
    if (!needs_features) recorder.transact(call, transaction_, options.consistency, answer());
  }
  bool can_forgo_leases() const override { return options.wants_leases && !needs_features; }

 private:
  void complete(TransactOutcome& outcome) const override {
    outcome.reads_only = effect == Effect::kReads;
  }
  void check(TransactOutcome& outcome) const override {
    if (!outcome.status.ok()) return;
    const std::vector<Step>& steps = outcome.succeeded ? transaction_.then : transaction_.otherwise;
    bool fits = outcome.results.size() == steps.size();
    for (std::size_t i = 0; fits && i < steps.size(); ++i) {
      fits = outcome.results[i].kind == steps[i].kind;
    }
    if (fits) return;
    outcome.status = Status::internal(
        fmt::format("the results are not those of the steps that were sent ({})", outcome.server));
  }

  const Transaction transaction_;
};

class RangeOperation final : public OutcomeOperation<PageOutcome> {
 public:
  RangeOperation(RangeQuery query, const CallOptions& how, Done done)
      : OutcomeOperation(Effect::kReads,
                         query.range.first.size() + query.range.end.size() + query.token.size(),
                         how, std::move(done)),
        query_(std::move(query)) {
    needs_features = reads_history = query_.revision != 0;
    if (query_.token.empty() || reads_history) return;
    first_server = query_.server;
    is_of_first_server = true;
  }

  void send(rpc::CallChannel& channel, const OperationId&, Position seen, TimePoint until,
            CopyDone done) override {
    kv_range_args args;
    fill_range(query_, read_options(seen), &args);
    if (asks_for_leases() && !reads_history) args.extension.revision = 1;
    send_call(channel, kRange, args, until, std::move(done));
  }
  void record(HistoryRecorder& recorder, const HistoryRecorder::Call& call) const override {
    if (!reads_history) recorder.list(call, query_, options.consistency, answer());
  }
  bool can_forgo_leases() const override { return options.wants_leases && !needs_features; }

 private:
  const RangeQuery query_;
};

// An operation whose result is converted by a function: to a value, or to the reason why there is
// none.
template <typename Args, typename Results, typename T>
class QueryOperation final : public Operation {
 public:
  using Done = UniqueFunction<void(Result<T>)>;
  using Read = Result<T> (*)(const Results& result, const std::string& server);

  QueryOperation(const Routine<Args, Results>& routine, const Args& args, Read read,
                 const CallOptions& how, Done done)
      : Operation(Effect::kReads, 0, how),
        routine_(routine),
        args_(args),
        read_(read),
        done_(std::move(done)) {}

  void send(rpc::CallChannel& channel, const OperationId&, Position, TimePoint until,
            CopyDone done) override {
    channel.call<Args, Results>(
        routine_, args_, until,
        [this, server = &channel.name(), done = std::move(done)](const rpc::CallOutcome& outcome,
                                                                 Results& result) {
          if (of_older_server && outcome.error.re_status == RPC_PROCUNAVAIL) {
            answer_ = of_older_server(*server);
            return done({rpc::CallOutcome::Kind::kAnswered, {}}, {});
          }
          if (!outcome.answered()) return done(outcome, {});
          answer_ = read_(result, *server);
          done(outcome, {answer_->status(), 0});
        });
  }
  void end(const Status& status, const Answerer&) override {
    done_(status.ok() ? std::move(*answer_) : Result<T>(status));
  }

  // If it is set: the result for a server that lacks the procedure.
  T (*of_older_server)(const std::string& server) = nullptr;

 private:
  const Routine<Args, Results> routine_;
  const Args args_;  // owns no memory
  const Read read_;
  Done done_;
  std::optional<Result<T>> answer_;
};

// It may be sent again without an operation id, because a change that is in force already succeeds.
// So it counts as a read, but for its end: without a clear answer the outcome is unknown.
class ChangeMembersOperation final : public Operation {
 public:
  ChangeMembersOperation(MemberChange change, const CallOptions& how,
                         AsyncClient::ChangeMembersDone done)
      : Operation(Effect::kReads, 0, how), change_(std::move(change)), done_(std::move(done)) {}

  void send(rpc::CallChannel& channel, const OperationId&, Position, TimePoint until,
            CopyDone done) override {
    kv_change_members_args args;
    fill_change_members(change_, &args);
    channel.call<kv_change_members_args, kv_change_members_result>(
        kChangeMembers, args, until,
        [this, server = &channel.name(), done = std::move(done)](const rpc::CallOutcome& outcome,
                                                                 kv_change_members_result& result) {
          if (!outcome.answered()) {
            may_have_run |= outcome.kind == rpc::CallOutcome::Kind::kUnknown;
            done(outcome, {});
            return;
          }
          answer_ = changed_members_of(result, *server);
          may_have_run |= answer_.status().code() == StatusCode::kUnknown;
          done(outcome, {answer_.status(), 0});
        });
  }
  void end(const Status& status, const Answerer&) override {
    if (status.ok()) {
      done_(std::move(answer_));
    } else if (may_have_run && certainty_of(status.code()) == Certainty::kNothingHappened) {
      done_(Status::unknown(status.reason()));
    } else {
      done_(status);
    }
  }
  bool can_end_in_doubt() const override { return true; }

 private:
  const MemberChange change_;
  AsyncClient::ChangeMembersDone done_;
  Result<ChangedMembers> answer_{ChangedMembers{}};
};

}  // namespace

std::unique_ptr<Operation> make_put(std::string key, std::string value, const CallOptions& options,
                                    AsyncClient::WriteDone done) {
  return std::make_unique<PutOperation>(std::move(key), std::move(value), options, std::move(done));
}
std::unique_ptr<Operation> make_del(std::string key, const CallOptions& options,
                                    AsyncClient::WriteDone done) {
  return std::make_unique<DelOperation>(std::move(key), options, std::move(done));
}
std::unique_ptr<Operation> make_get(std::string key, const CallOptions& options,
                                    AsyncClient::ReadDone done) {
  return std::make_unique<GetOperation>(std::move(key), options, std::move(done));
}
std::unique_ptr<Operation> make_transact(Transaction transaction, const CallOptions& options,
                                         AsyncClient::TransactDone done) {
  return std::make_unique<TransactOperation>(std::move(transaction), options, std::move(done));
}
std::unique_ptr<Operation> make_range(RangeQuery query, const CallOptions& options,
                                      AsyncClient::PageDone done) {
  return std::make_unique<RangeOperation>(std::move(query), options, std::move(done));
}
std::unique_ptr<Operation> make_replicas(const CallOptions& options,
                                         AsyncClient::ReplicasDone done) {
  return std::make_unique<QueryOperation<kv_replicas_args, kv_replicas_result, ReplicaList>>(
      kReplicas, kv_replicas_args{}, replicas_of, options, std::move(done));
}
std::unique_ptr<Operation> make_status(bool state_hash, const CallOptions& options,
                                       AsyncClient::StatusDone done) {
  kv_status_args args{};
  args.state_hash = state_hash ? TRUE : FALSE;
  auto operation =
      std::make_unique<QueryOperation<kv_status_args, kv_status_result, ReplicaStatus>>(
          kStatus, args, status_of, options, std::move(done));
  operation->is_slow = state_hash;
  return operation;
}
std::unique_ptr<Operation> make_health(bool writes, const CallOptions& options,
                                       AsyncClient::HealthDone done) {
  auto operation = std::make_unique<QueryOperation<kv_health_args, kv_health_result, HealthTrial>>(
      kHealth, kv_health_args{writes ? TRUE : FALSE, {}}, trial_of, options, std::move(done));
  operation->of_older_server = [](const std::string& /*server*/) { return HealthTrial(); };
  return operation;
}
std::unique_ptr<Operation> make_whoami(const CallOptions& options, AsyncClient::WhoamiDone done) {
  auto operation = std::make_unique<QueryOperation<kv_whoami_args, kv_whoami_result, Identity>>(
      kWhoami, kv_whoami_args{}, identity_of, options, std::move(done));
  operation->of_older_server = [](const std::string& server) { return Identity{server, {}}; };
  return operation;
}
std::unique_ptr<Operation> make_members(const CallOptions& options, AsyncClient::MembersDone done) {
  return std::make_unique<QueryOperation<kv_members_args, kv_members_result, Members>>(
      kMembers, kv_members_args{}, members_of, options, std::move(done));
}
std::unique_ptr<Operation> make_change_members(MemberChange change, const CallOptions& options,
                                               AsyncClient::ChangeMembersDone done) {
  return std::make_unique<ChangeMembersOperation>(std::move(change), options, std::move(done));
}
std::unique_ptr<Operation> make_session(const CallOptions& options,
                                        UniqueFunction<void(Result<Session>)> done) {
  return std::make_unique<QueryOperation<kv_session_args, kv_session_result, Session>>(
      kSession, kv_session_args{}, session_of, options, std::move(done));
}

}  // namespace rkv::client
