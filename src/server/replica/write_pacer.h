#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/limits.h"
#include "base/time.h"

namespace rkv::replica {

// Decides when the writes of this replica's clients go to the protocol. Queues in the network and
// at the leader cannot be reordered or refused any more, so they are kept short in time.
//
// Short and long writes have a lane each, so neither kind waits behind the other. A lane has a
// window: as many bytes as end within kQueueTime beyond the time of a write in a quiet cluster. One
// write always fits. The others wait here in their order. A write is refused when it cannot end
// within the timeout. The protocol has never seen it, so nothing has happened.
//
// The pacer reads no clock. What happens between two calls of note_time() has the later time.
class WritePacer {
 public:
  using Id = std::uint64_t;  // not 0
  static constexpr Duration kQueueTime = milliseconds(500);
  static constexpr std::size_t kWindowBytesMax = std::size_t{16} << 20;
  static constexpr std::size_t kWaitingBytesMax = std::size_t{64} << 20;  // in each lane

  struct Options {
    Duration timeout = seconds(5);
    std::size_t short_bytes_max = kShortCallSizeMax;
    std::size_t window_bytes_min = std::size_t{128} << 10;  // also the first one
  };
  enum class Verdict { kSend, kWait, kRefuse };
  struct Decision {
    Id id = 0;
    Verdict verdict = Verdict::kSend;  // or kRefuse
  };

  explicit WritePacer(const Options& options) : options_(options) {}

  // `size`: the bytes of its keys and values.
  Verdict add(Id id, std::size_t size);
  // For each write that was sent.
  void ended(Id id, std::size_t size, bool has_worked);
  // In its place, if the write that take() has just let go needs no sending.
  void not_sent(Id id, std::size_t size);
  // A command of any replica is applied here.
  void applied(std::size_t bytes) { applied_bytes_ += bytes; }

  // Call this at the end of each turn. Ask for a turn while has_news(), and at next_look().
  void note_time(TimePoint now);
  // The next write whose wait is over at that time.
  std::optional<Decision> take();
  bool has_news() const;
  TimePoint next_look() const;

 private:
  struct Waiting {
    Id id = 0;
    std::size_t bytes = 0;
    TimePoint since = kNever;
  };
  // The write whose time is being measured: the last one that was sent in its turn.
  struct Sample {
    Id id = 0;
    std::size_t bytes = 0;
    std::size_t open_bytes = 0;  // with this one
    std::uint64_t applied_before = 0;
    TimePoint sent_at = kNever;
    std::optional<bool> has_worked = std::nullopt;
  };
  // A time in which writes have always waited. Its older half is forgotten from time to time.
  struct Backlog {
    TimePoint since = kNever;
    std::uint64_t ended_bytes = 0;
  };
  struct Lane {
    std::size_t window_bytes = 0;  // 0: the least one
    std::size_t open_bytes = 0;
    std::size_t waiting_bytes = 0;
    std::deque<Waiting> waiting;
    Sample sample;
    std::size_t ended_bytes = 0;  // since the last sample
    Duration write_time;          // of the last sample
    TimePoint used_at = kLongAgo;
    Backlog backlog;
  };

  Lane& lane_of(std::size_t size) { return lanes_[size > options_.short_bytes_max ? 1 : 0]; }
  bool has_room(const Lane& lane) const;
  bool is_overloaded(const Lane& lane) const;
  TimePoint refusal_at(const Lane& lane) const;
  void send(Lane& lane, Id id, std::size_t bytes);
  void measure(Lane& lane);

  const Options options_;
  std::array<Lane, 2> lanes_;
  TimePoint now_;
  std::uint64_t applied_bytes_ = 0;
  // Of a write that has met no queue: round trips and syncs. A replica may never see such a write.
  // So the first value is that of two round trips around the world, and quicker writes lower it.
  Duration quiet_time_ = milliseconds(600);
};

}  // namespace rkv::replica
