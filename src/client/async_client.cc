#include "client/async_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client/client_id.h"
#include "client/delivery.h"
#include "client/operation_table.h"
#include "client/operations.h"
#include "client/request_check.h"
#include "client/write_ids.h"
#include "client/write_session.h"
#include "kv/command.h"

namespace rkv::client {
namespace {

// Adds to the reason whether the write happened.
Status with_certainty(const Status& status) {
  switch (status.code()) {
    case StatusCode::kOk:
    case StatusCode::kNotFound:
    case StatusCode::kPartlyApplied:
    case StatusCode::kUnknown:  // the names of these say it
    case StatusCode::kExpired:
      return status;
    default:
      break;
  }
  const bool nothing = certainty_of(status.code()) == Certainty::kNothingHappened;
  return {status.code(),
          fmt::format("{}; {}", status.reason(), nothing ? "nothing happened" : "outcome unknown")};
}

}  // namespace

// The way of an operation through the client: the table accepts it, a write gets its id from the
// session, the delivery sends it until it ends, and ended() takes it out of the table.
class AsyncClient::State final : private Delivery::Listener {
 public:
  State(net::EventLoop& loop, std::vector<Server> servers, const ClientOptions& options)
      : records_(options.recorder != nullptr),
        operations_(loop, options),
        delivery_(loop, std::move(servers), options, ids_, *this),
        session_(loop, options, operations_, ids_, delivery_, *this) {}
  ~State() override;
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // `refused`: why the operation may not be sent, if it may not.
  void start(std::unique_ptr<Operation> operation, const Status& refused = Status());

  std::size_t count() const { return operations_.count(); }
  std::size_t bytes() const { return operations_.bytes(); }
  Position seen() const { return delivery_.seen(); }
  void saw(Position position) { delivery_.saw(position); }
  std::vector<Server> servers() const { return delivery_.servers(); }

 private:
  void ended(Operation& operation, const Status& status) override;
  void gave_up(Operation& operation) override;
  void expired(Operation& write) override { session_.send_again(write); }

  Status failure_so_far(const Operation& operation) const;

  const bool records_;
  OperationTable operations_;
  WriteIds ids_{draw_client_id()};
  Delivery delivery_;
  WriteSession session_;
};

AsyncClient::State::~State() {
  operations_.close();
  delivery_.close();
  while (Operation* left = operations_.any()) gave_up(*left);
  operations_.end_refused();
}

void AsyncClient::State::start(std::unique_ptr<Operation> operation, const Status& refused) {
  Operation* accepted = operations_.accept(std::move(operation), refused);
  if (accepted == nullptr) return;
  // Slots are recorded only if the cluster has slots, which its session tells.
  if (records_ && !session_.cluster()) session_.ask();
  if (accepted->effect == Effect::kWrites) {
    session_.send(*accepted);
  } else {
    delivery_.send(*accepted);
  }
}

void AsyncClient::State::gave_up(Operation& operation) {
  if (!operations_.is_closed()) {
    ended(operation, operation.gone.ok() ? failure_so_far(operation) : operation.gone);
    return;
  }
  const bool in_doubt = operation.effect == Effect::kWrites && operation.may_have_run;
  ended(operation, in_doubt ? Status::unknown("the client was closed")
                            : Status::unavailable("the client was closed"));
}

Status AsyncClient::State::failure_so_far(const Operation& operation) const {
  std::string text;
  bool was_answered = false;
  for (const Operation::Reason& reason : operation.reasons) {
    text += (text.empty() ? "" : "; ") + reason.text;
    was_answered |= reason.was_answered;
  }
  if (operation.reasons.size() > 1 && !operation.is_refused_by_tls()) {
    text = (was_answered ? "no server did it: " : "no server answered: ") + text;
  }
  const Operation* question = session_.question();
  if (text.empty() && question != nullptr && question != &operation) {
    text = failure_so_far(*question).reason();
  }
  if (text.empty()) {
    text = fmt::format("{}: not sent within its time", servers().front().name());
  }
  if (operation.effect == Effect::kWrites && operation.may_have_run) return Status::unknown(text);
  if (operation.is_refused_by_tls()) return {StatusCode::kDenied, text};
  if (operation.was_busy) return {StatusCode::kBusy, text};
  return Status::unavailable(text);
}

void AsyncClient::State::ended(Operation& operation, const Status& status) {
  const std::unique_ptr<Operation> removed = operations_.remove(operation);
  const bool is_write = removed->effect == Effect::kWrites;
  if (is_write) ids_.end(removed->sequence);
  const std::optional<Session>& cluster = session_.cluster();
  operations_.end(*removed, is_write ? with_certainty(status) : status,
                  cluster && cluster->has_total_order);
  session_.go_on();
}

AsyncClient::AsyncClient(net::EventLoop& loop, std::vector<Server> servers,
                         const ClientOptions& options)
    : state_(std::make_unique<State>(loop, std::move(servers), options)) {}

AsyncClient::~AsyncClient() = default;

void AsyncClient::put(std::string key, std::string value, WriteDone done,
                      const CallOptions& options) {
  Status status = check_key(key);
  if (status.ok()) status = check_value(value);
  state_->start(make_put(std::move(key), std::move(value), options, std::move(done)), status);
}

void AsyncClient::del(std::string key, WriteDone done, const CallOptions& options) {
  const Status status = check_key(key);
  state_->start(make_del(std::move(key), options, std::move(done)), status);
}

void AsyncClient::get(std::string key, ReadDone done, const CallOptions& options) {
  const Status status = check_key(key);
  state_->start(make_get(std::move(key), options, std::move(done)), status);
}

void AsyncClient::transact(Transaction transaction, TransactDone done, const CallOptions& options) {
  const Status status = check_transaction(transaction);
  state_->start(make_transact(std::move(transaction), options, std::move(done)), status);
}

void AsyncClient::range(RangeQuery query, PageDone done, const CallOptions& options) {
  const Status status = check_range(query);
  state_->start(make_range(std::move(query), options, std::move(done)), status);
}

void AsyncClient::watch(EventQuery query, Duration wait, EventsDone done,
                        const CallOptions& options) {
  const Status status = check_watch(query);
  wait = query.from == 0 ? Duration() : std::clamp(wait, Duration(), kv::kWatchWaitMax);
  state_->start(make_watch(std::move(query), wait, options, std::move(done)), status);
}

void AsyncClient::grant(Duration ttl, LeaseId id, NumberDone done, const CallOptions& options) {
  const Status status = kv::validate_ttl(static_cast<std::uint64_t>(ttl.ms()));
  state_->start(make_grant(ttl, id, options, std::move(done)), status);
}

void AsyncClient::renew(std::vector<LeaseId> ids, RenewDone done, const CallOptions& options) {
  const Status status = kv::validate_lease_order(kv::Command::Kind::kRenew, {ids});
  state_->start(make_renew(std::move(ids), options, std::move(done)), status);
}

void AsyncClient::revoke(LeaseId id, NumberDone done, const CallOptions& options) {
  state_->start(make_revoke(id, options, std::move(done)));
}

void AsyncClient::read_leases(LeaseQuery query, LeasesDone done, const CallOptions& options) {
  state_->start(make_read_leases(std::move(query), options, std::move(done)));
}

void AsyncClient::compact(Position revision, NumberDone done, const CallOptions& options) {
  state_->start(make_compact(revision, options, std::move(done)));
}

void AsyncClient::replicas(ReplicasDone done, const CallOptions& options) {
  state_->start(make_replicas(options, std::move(done)));
}

void AsyncClient::status(bool state_hash, StatusDone done, const CallOptions& options) {
  state_->start(make_status(state_hash, options, std::move(done)));
}

void AsyncClient::health(bool writes, HealthDone done, const CallOptions& options) {
  state_->start(make_health(writes, options, std::move(done)));
}

void AsyncClient::whoami(WhoamiDone done, const CallOptions& options) {
  state_->start(make_whoami(options, std::move(done)));
}

void AsyncClient::members(MembersDone done, const CallOptions& options) {
  state_->start(make_members(options, std::move(done)));
}

void AsyncClient::change_members(MemberChange change, ChangeMembersDone done,
                                 const CallOptions& options) {
  state_->start(make_change_members(std::move(change), options, std::move(done)));
}

std::size_t AsyncClient::operations_under_way() const { return state_->count(); }
std::size_t AsyncClient::bytes_under_way() const { return state_->bytes(); }
Position AsyncClient::seen() const { return state_->seen(); }
void AsyncClient::saw(Position position) { state_->saw(position); }
std::vector<Server> AsyncClient::servers() const { return state_->servers(); }

}  // namespace rkv::client
