#include "server/transfer/state_sender.h"

#include <algorithm>
#include <utility>

namespace rkv::transfer {

StateSender::StateSender(env::StateSource& source, KeepLog keep_log, env::Timers& timers,
                         Logger& logger, const Options& options)
    : source_(source),
      keep_log_(std::move(keep_log)),
      timers_(timers),
      logger_(logger),
      options_(options) {}

StateSender::~StateSender() { timers_.cancel(idle_timer_); }

void StateSender::files(ReplicaId to, const env::StateWanted& wanted, FilesDone done) {
  const bool is_in_use =
      is_copying_ || (has_copy_ && timers_.now() < used_at_ + options_.turn_idle_max);
  if (is_in_use && receiver_ != to) {
    return done(Status(StatusCode::kBusy, "it sends its state to replica " +
                                              std::to_string(receiver_.value) + " now"));
  }
  used_by(to);
  above_ = wanted.above;
  FilesDone earlier = std::exchange(waiting_, std::move(done));
  if (is_copying_) return earlier(Status(StatusCode::kBusy, "it still hashes its files"));
  has_copy_ = false;
  is_copying_ = true;
  ++copies_;
  source_.make_copy(
      [this, alive = std::weak_ptr<bool>(alive_)](const Result<env::StateFiles>& copy) {
        if (!alive.expired()) copied(copy);
      });
}

void StateSender::copied(const Result<env::StateFiles>& copy) {
  FilesDone done = std::exchange(waiting_, FilesDone());
  is_copying_ = false;
  used_by(receiver_);
  if (!copy.ok()) {
    logger_.error("cannot send the state to replica {}: {}", receiver_.value,
                  copy.status().reason());
    return done(Status::unavailable(copy.status().reason()));
  }
  if (copy.value().position <= above_) {
    source_.drop_copy();
    return done(Status::unavailable("its own state is not newer"));
  }
  has_copy_ = true;
  env::StateFiles files = copy.value();
  files.copy = copies_;
  logger_.info("sending the state at position {} to replica {}: {} files", files.position,
               receiver_.value, files.files.size());
  done(std::move(files));
}

void StateSender::done_with(ReplicaId receiver) {
  if (receiver_ == receiver) used_at_ = kLongAgo;
}

// Keeps the copy, and the writes after it.
void StateSender::used_by(ReplicaId receiver) {
  receiver_ = receiver;
  used_at_ = timers_.now();
  keep_log_(used_at_ + options_.log_kept);
  if (idle_timer_ == 0) look_for_idle();
}

void StateSender::look_for_idle() {
  const TimePoint idle_at = used_at_ + options_.copy_idle_max;
  idle_timer_ = 0;
  if (is_copying_) keep_log_(timers_.now() + options_.log_kept);
  if (timers_.now() < idle_at || is_copying_) {
    idle_timer_ = timers_.after(std::max(idle_at - timers_.now(), options_.turn_idle_max),
                                [this] { look_for_idle(); });
  } else if (std::exchange(has_copy_, false)) {
    source_.drop_copy();
  }
}

void StateSender::part(ReplicaId to, const env::StatePartWanted& wanted, PartDone done) {
  if (!has_copy_ || wanted.copy != copies_ || to != receiver_) {
    // The caller may have all files of an earlier copy, and still check them.
    keep_log_(timers_.now() + options_.log_kept);
    return done(Status::unavailable("this copy of the state is gone"));
  }
  if (wanted.size == 0 || wanted.size > env::kStatePartMax) {
    return done(
        Status::invalid("a part has 1 to " + std::to_string(env::kStatePartMax) + " bytes"));
  }
  used_by(to);
  const TimePoint when = time_for(wanted.size);
  if (when <= timers_.now()) return read(wanted, std::move(done));
  timers_.after(when - timers_.now(), [this, alive = std::weak_ptr<bool>(alive_), wanted,
                                       waiting = std::make_shared<PartDone>(std::move(done))] {
    if (!alive.expired()) read(wanted, std::move(*waiting));
  });
}

// When the next part of this size may be sent.
TimePoint StateSender::time_for(std::uint64_t bytes) {
  if (options_.bytes_per_second == 0) return timers_.now();
  constexpr std::uint64_t kMicrosecond = 1000000;
  const TimePoint when = std::max(next_part_at_, timers_.now());
  next_part_at_ =
      when +
      microseconds(static_cast<std::int64_t>(bytes * kMicrosecond / options_.bytes_per_second));
  return when;
}

void StateSender::read(const env::StatePartWanted& wanted, PartDone done) {
  source_.read(wanted.file, wanted.offset, wanted.size,
               [this, alive = std::weak_ptr<bool>(alive_),
                waiting = std::make_shared<PartDone>(std::move(done))](Result<std::string> part) {
                 if (alive.expired()) return;
                 if (!part.ok()) return (*waiting)(part.status());
                 sent_bytes_ += part.value().size();
                 (*waiting)(env::StatePart{std::move(part).value()});
               });
}

}  // namespace rkv::transfer
