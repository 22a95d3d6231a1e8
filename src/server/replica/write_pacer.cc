#include "server/replica/write_pacer.h"

#include <algorithm>
#include <utility>

namespace rkv::replica {
namespace {

constexpr std::size_t kWriteOverheadBytes = 96;  // in a message, about
// A write has met no queue if the cluster has applied at most this much meanwhile.
constexpr std::size_t kQuietBytes = std::size_t{128} << 10;
// The window of a lane that was idle for this long says nothing about the network any more.
constexpr Duration kWindowAgeMax = seconds(1);

double ratio_of(Duration one, Duration other) {
  return static_cast<double>(one.ns) / static_cast<double>(std::max<std::int64_t>(other.ns, 1));
}

}  // namespace

WritePacer::Verdict WritePacer::add(Id id, std::size_t size) {
  Lane& lane = lane_of(size);
  const std::size_t bytes = size + kWriteOverheadBytes;
  if (lane.waiting.empty() && has_room(lane)) {
    send(lane, id, bytes);
    return Verdict::kSend;
  }
  if (lane.waiting_bytes >= kWaitingBytesMax || is_overloaded(lane)) return Verdict::kRefuse;
  lane.waiting.push_back({id, bytes});
  lane.waiting_bytes += bytes;
  return Verdict::kWait;
}

bool WritePacer::has_room(const Lane& lane) const {
  return lane.open_bytes < std::max(lane.window_bytes, options_.window_bytes_min);
}

// A burst or a hiccup says little about the rate, so only a backlog of half the timeout counts. It
// may then take three quarters of the timeout. Short writes get less, because their clients send
// second copies after 2 s. The size of the new write does not count: else shorter ones would always
// come first.
bool WritePacer::is_overloaded(const Lane& lane) const {
  const Backlog& backlog = lane.backlog;
  if (backlog.since == kNever || now_ - backlog.since < options_.timeout / 2) return false;
  const Duration allowed = options_.timeout * (&lane == lanes_.data() ? 30 : 75) / 100;
  return static_cast<double>(lane.open_bytes + lane.waiting_bytes) >
         static_cast<double>(backlog.ended_bytes) * ratio_of(allowed, now_ - backlog.since);
}

void WritePacer::send(Lane& lane, Id id, std::size_t bytes) {
  lane.open_bytes += bytes;
  if (lane.sample.sent_at == kNever) lane.sample = {id, bytes, lane.open_bytes, applied_bytes_};
}

void WritePacer::ended(Id id, std::size_t size, bool has_worked) {
  Lane& lane = lane_of(size);
  lane.open_bytes -= size + kWriteOverheadBytes;
  lane.ended_bytes += size + kWriteOverheadBytes;
  lane.backlog.ended_bytes += size + kWriteOverheadBytes;
  if (id == lane.sample.id) lane.sample.has_worked = has_worked;
}

void WritePacer::not_sent(Id id, std::size_t size) {
  Lane& lane = lane_of(size);
  lane.open_bytes -= size + kWriteOverheadBytes;
  if (id == lane.sample.id) lane.sample = {};
}

void WritePacer::note_time(TimePoint now) {
  now_ = now;
  for (Lane& lane : lanes_) {
    if (lane.sample.id != 0) lane.sample.sent_at = std::min(lane.sample.sent_at, now);
    if (lane.sample.has_worked) measure(lane);
    if (lane.open_bytes == 0 && now >= lane.used_at + kWindowAgeMax) lane.window_bytes = 0;
    for (auto it = lane.waiting.rbegin(); it != lane.waiting.rend() && it->since == kNever; ++it)
      it->since = now;
    Backlog& backlog = lane.backlog;
    if (lane.waiting.empty() || backlog.since == kNever) {
      backlog = {lane.waiting.empty() ? kNever : now};
    } else if (now - backlog.since > options_.timeout) {
      backlog = {backlog.since + (now - backlog.since) / 2, backlog.ended_bytes / 2};
    }
  }
}

// A quick failure says nothing about the rate, and a quick write in a window that was not full
// gives only a lower bound. The window grows by the bytes that have ended at most: writes end in
// bunches, so one of them may seem quicker than the link is.
void WritePacer::measure(Lane& lane) {
  const Sample sample = std::exchange(lane.sample, {});
  const bool has_worked = sample.has_worked.value_or(false);
  const Duration time = lane.write_time = now_ - sample.sent_at;
  lane.used_at = now_;
  if (has_worked && (time < quiet_time_ || applied_bytes_ - sample.applied_before <= kQuietBytes))
    quiet_time_ = time;
  // The write's own bytes are no queue. Else one link would idle while a write crosses the next.
  const auto open_writes = static_cast<std::int64_t>(sample.open_bytes / sample.bytes);
  const Duration own_time = std::clamp((time - quiet_time_) / open_writes, {}, kQueueTime);
  const double factor = ratio_of(quiet_time_ + own_time + kQueueTime, time);
  const std::size_t window = std::max(lane.window_bytes, options_.window_bytes_min);
  const std::size_t most = std::min(window + std::exchange(lane.ended_bytes, 0), kWindowBytesMax);
  const auto fitting = static_cast<std::size_t>(
      std::min(static_cast<double>(sample.open_bytes) * factor, static_cast<double>(most)));
  if (factor < 1 || (has_worked && fitting > window && 2 * sample.open_bytes >= window))
    lane.window_bytes = fitting;
}

// When the first waiting write has too little of its time left.
TimePoint WritePacer::refusal_at(const Lane& lane) const {
  if (lane.waiting.empty() || lane.waiting.front().since == kNever) return kNever;
  return lane.waiting.front().since +
         (options_.timeout - std::min(lane.write_time, options_.timeout / 2));
}

std::optional<WritePacer::Decision> WritePacer::take() {
  for (Lane& lane : lanes_) {
    if (lane.waiting.empty() || (!has_room(lane) && now_ < refusal_at(lane))) continue;
    const Waiting first = lane.waiting.front();
    lane.waiting.pop_front();
    lane.waiting_bytes -= first.bytes;
    if (!has_room(lane)) return Decision{first.id, Verdict::kRefuse};
    send(lane, first.id, first.bytes);
    return Decision{first.id, Verdict::kSend};
  }
  return std::nullopt;
}

bool WritePacer::has_news() const {
  return std::ranges::any_of(lanes_, [this](const Lane& lane) {
    return lane.sample.has_worked.has_value() ||
           (!lane.waiting.empty() && (has_room(lane) || lane.waiting.back().since == kNever));
  });
}

TimePoint WritePacer::next_look() const {
  TimePoint next = kNever;
  for (const Lane& lane : lanes_) {
    const bool ages = lane.open_bytes == 0 && lane.window_bytes > options_.window_bytes_min;
    next = std::min(next, ages ? lane.used_at + kWindowAgeMax : refusal_at(lane));
  }
  return next;
}

}  // namespace rkv::replica
