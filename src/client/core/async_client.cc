#include "client/core/async_client.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client/core/delivery.h"
#include "client/core/environment.h"
#include "client/core/operation_table.h"
#include "client/core/write_ids.h"
#include "client/core/write_session.h"

namespace rkv::client {

// The way of an operation through the client: the table accepts it, a write gets its id from the
// session, the delivery sends it until it ends, and ended() takes it out of the table.
class AsyncClient::State final : private Delivery::Listener {
 public:
  State(std::unique_ptr<Environment> environment, Target target, const ClientOptions& options)
      : environment_(std::move(environment)),
        options_(options),
        operations_(environment_->timers(), options),
        delivery_(*environment_, std::move(target), options, ids_, *this),
        session_(environment_->timers(), options, operations_, ids_, delivery_, *this) {}
  ~State() override;
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  void start(std::unique_ptr<Operation> operation, const Status& refused);
  void cancel(std::uint64_t tag) {
    if (Operation* const operation = operations_.with_tag(tag)) delivery_.cancel(*operation);
  }
  void abandon_all() {
    session_.forget_waiting();
    while (Operation* const left = operations_.any()) delivery_.abandon(*left);
    operations_.end_refused();
  }

  std::uint64_t id() const { return ids_.client(); }
  std::size_t count() const { return operations_.count(); }
  std::size_t bytes() const { return operations_.bytes(); }
  Position seen() const { return delivery_.seen(); }
  void saw(Position position) { delivery_.saw(position); }
  void forget_seen() { delivery_.forget_seen(); }
  Target target() const { return delivery_.target(); }
  const ClientOptions& options() const { return options_; }

 private:
  void ended(Operation& operation, const Status& status) override;
  void gave_up(Operation& operation) override;
  void expired(Operation& write) override { session_.send_again(write); }

  Status failure_so_far(const Operation& operation);

  const std::unique_ptr<Environment> environment_;
  const ClientOptions options_;
  OperationTable operations_;
  WriteIds ids_{environment_->draw_id()};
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
  if (options_.recorder != nullptr && !session_.cluster()) session_.ask();
  if (accepted->effect == Effect::kWrites) {
    session_.send(*accepted);
  } else {
    delivery_.send(*accepted);
  }
}

void AsyncClient::State::gave_up(Operation& operation) {
  if (!operations_.is_closed()) {
    if (operation.gone.ok()) return ended(operation, failure_so_far(operation));
    // A later server may have failed. The caller must still learn which cluster lacks the history.
    operation.answerer = operation.gone_at;
    return ended(operation, operation.gone);
  }
  const bool in_doubt = operation.effect == Effect::kWrites && operation.may_have_run;
  ended(operation, in_doubt ? Status::unknown("the client was closed")
                            : Status::unavailable("the client was closed"));
}

Status AsyncClient::State::failure_so_far(const Operation& operation) {
  std::string text = delivery_.describe_open(operation);
  bool was_answered = false;
  Cause cause = Cause::kOther;
  for (const Operation::Reason& reason : operation.reasons) {
    text += (text.empty() ? "" : "; ") + reason.text;
    was_answered |= reason.was_answered;
    if (reason.cause != Cause::kOther) cause = reason.cause;
  }
  if (operation.reasons.size() > 1 && !operation.is_refused_by_tls()) {
    text = (was_answered ? "no server did it: " : "no server answered: ") + text;
  }
  const Operation* question = session_.question();
  if (text.empty() && question != nullptr && question != &operation) {
    text = failure_so_far(*question).reason();
  }
  if (text.empty() && operation.is_for_one_replica) text = "no known server is that replica";
  if (text.empty()) {
    text = fmt::format("{}: not sent within its time", target().servers().front().name());
  }
  if (operation.effect == Effect::kWrites && operation.may_have_run) return Status::unknown(text);
  if (operation.is_refused_by_tls()) return {StatusCode::kDenied, text, cause};
  return {operation.was_busy ? StatusCode::kBusy : StatusCode::kUnavailable, text, cause};
}

void AsyncClient::State::ended(Operation& operation, const Status& status) {
  const std::unique_ptr<Operation> removed = operations_.remove(operation);
  if (removed->effect == Effect::kWrites) ids_.end(removed->sequence);
  const std::optional<Session>& cluster = session_.cluster();
  operations_.end(*removed, status, cluster && cluster->has_total_order);
  session_.go_on();
}

AsyncClient::AsyncClient(net::EventLoop& loop, Target target, const ClientOptions& options)
    : AsyncClient(std::make_unique<LoopEnvironment>(loop), std::move(target), options) {}

AsyncClient::AsyncClient(std::unique_ptr<Environment> environment, Target target,
                         const ClientOptions& options)
    : state_(std::make_unique<State>(std::move(environment), std::move(target), options)) {}

AsyncClient::~AsyncClient() = default;

void AsyncClient::start(std::unique_ptr<Operation> operation, const Status& refused) {
  state_->start(std::move(operation), refused);
}

void AsyncClient::cancel(std::uint64_t tag) { state_->cancel(tag); }
void AsyncClient::abandon_all() { state_->abandon_all(); }
std::size_t AsyncClient::operations_under_way() const { return state_->count(); }
std::size_t AsyncClient::bytes_under_way() const { return state_->bytes(); }
std::uint64_t AsyncClient::id() const { return state_->id(); }
Position AsyncClient::seen() const { return state_->seen(); }
void AsyncClient::saw(Position position) { state_->saw(position); }
void AsyncClient::forget_seen() { state_->forget_seen(); }
Target AsyncClient::target() const { return state_->target(); }
const ClientOptions& AsyncClient::options() const { return state_->options(); }

}  // namespace rkv::client
