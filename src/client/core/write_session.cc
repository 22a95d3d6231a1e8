#include "client/core/write_session.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/core/procedures.h"

namespace rkv::client {
namespace {

// A new session is asked for after this time, before the epoch of the old one can be over.
constexpr Duration kSessionAgeMax = seconds(300);
// Pause before a write gets another id if it has been through all servers before. It is shortened
// at random by up to half.
constexpr Duration kRenewalPause = milliseconds(500);

}  // namespace

WriteSession::WriteSession(env::Timers& timers, const ClientOptions& options,
                           OperationTable& operations, WriteIds& ids, Delivery& delivery,
                           Delivery::Listener& listener)
    : timers_(timers),
      retry_until_deadline_(options.retry_until_deadline),
      operations_(operations),
      ids_(ids),
      delivery_(delivery),
      listener_(listener) {}

void WriteSession::send(Operation& write) {
  if (waiting_.empty() && is_open() && ids_.has_room()) {
    send_with_id(write);
    return;
  }
  waiting_.push_back(&write);
  write.timer = timers_.at(write.deadline, [this, &write] {
    write.timer = 0;
    waiting_.erase(std::ranges::find(waiting_, &write));
    listener_.gave_up(write);
  });
  go_on();
}

void WriteSession::send_again(Operation& write) {
  if (write.session == number_) is_over_ = true;
  ids_.end(std::exchange(write.sequence, 0));
  if (write.rounds == 1) {
    send(write);
    return;
  }
  // The session that a lagging replica opens may be expired from the start.
  const TimePoint until = timers_.now() + delivery_.jittered(kRenewalPause);
  write.timer = timers_.at(std::min(until, write.deadline), [this, &write] {
    write.timer = 0;
    send(write);
  });
}

void WriteSession::go_on() {
  while (!waiting_.empty() && !operations_.is_closed()) {
    if (!is_open()) {
      ask();
      return;
    }
    if (!ids_.has_room()) return;
    const Operation& oldest = *waiting_.front();
    const TimePoint now = timers_.now();
    const bool is_overloaded = now - oldest.begun > oldest.deadline - now;
    const auto next = is_overloaded ? std::prev(waiting_.end()) : waiting_.begin();
    Operation& write = **next;
    waiting_.erase(next);
    timers_.cancel(std::exchange(write.timer, 0));
    send_with_id(write);
  }
}

bool WriteSession::is_open() const {
  return number_ > 0 && !is_over_ && timers_.now() - opened_at_ < kSessionAgeMax;
}

void WriteSession::send_with_id(Operation& write) {
  write.sequence = ids_.begin();
  write.session = number_;
  delivery_.send(write);
}

void WriteSession::ask() {
  if (question_ != nullptr) return;
  CallOptions options;
  if (!waiting_.empty()) {
    TimePoint deadline = timers_.now();
    for (const Operation* each : waiting_) deadline = std::max(deadline, each->deadline);
    options.timeout = std::max(deadline - timers_.now(), milliseconds(1));
  }
  question_ = &operations_.add(Call<OpenSession>::make(
      {}, [this](const Result<Session>& session) { take(session); }, options));
  delivery_.send(*question_);
}

// The question has ended. If there is a session, go_on() sends the writes that wait.
void WriteSession::take(const Result<Session>& session) {
  question_ = nullptr;
  if (operations_.is_closed()) return;
  if (!session.ok()) {
    fail_waiting(session.status());
    return;
  }
  cluster_ = session.value();
  ids_.open(*cluster_);
  ++number_;
  is_over_ = false;
  opened_at_ = timers_.now();
}

// There is no session, for this reason. Writes that came after the call for it have time left, so
// they wait for the next one.
void WriteSession::fail_waiting(const Status& status) {
  const bool is_final = !retry_until_deadline_ || (status.code() != StatusCode::kUnavailable &&
                                                   status.code() != StatusCode::kBusy);
  std::list<Operation*> failed = std::exchange(waiting_, {});
  for (auto each = failed.begin(); each != failed.end();) {
    const auto next = std::next(each);
    const bool has_time = (*each)->deadline > timers_.now();
    if (!is_final && has_time) waiting_.splice(waiting_.end(), failed, each);
    each = next;
  }
  for (Operation* each : failed) listener_.ended(*each, status);
}

}  // namespace rkv::client
