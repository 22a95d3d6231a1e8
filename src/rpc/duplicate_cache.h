#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "os/net/address.h"

namespace rkv::rpc {

// Recognises copies of calls that came in datagrams and must not run twice. Copies arise when a
// client without a reply resends the same bytes, or when the network duplicates a datagram. The key
// of a call is its sender's address and port and all bytes of its datagram (xid, credentials,
// arguments). The cache compares these bytes and not a hash of them, so no sender can make two
// different calls look the same. It keeps them in a sorted map, so no sender can make look-ups
// slow.
//
// A call is under way from begin() to answered(). Then the cache keeps its reply until that is too
// old, or until a new call needs the room. The oldest replies go first. Calls under way are never
// dropped. For one thread.
class DuplicateCache {
 public:
  struct Limits {
    std::size_t calls_max = 0;   // under way and answered
    std::size_t bytes_max = 0;   // of memory, approximately
    std::size_t answer_max = 0;  // bytes of one reply; reserved for each call under way
    Duration age_max;            // from the answer on
  };

  // A call under way; ends with answered().
  class Call;

  explicit DuplicateCache(const Limits& limits) : limits_(limits) {}
  DuplicateCache(const DuplicateCache&) = delete;
  DuplicateCache& operator=(const DuplicateCache&) = delete;

  // The key of a call for find() and begin().
  static std::string key_of(const net::Address& sender, std::string_view message);

  struct Known {
    bool is_answered = false;  // else under way
    std::string_view answer;   // valid until the next change
  };
  // Returns nothing for a new call, and for one that was dropped.
  std::optional<Known> find(std::string_view key) const;

  // Records a new call that is about to run. Returns nothing if too many calls are under way to
  // make room: then the call must not run.
  std::optional<Call> begin(std::string key);
  // Records the reply, of at most `answer_max` bytes. `now` must never be earlier than in the
  // previous call.
  void answered(Call call, std::string_view answer, TimePoint now);
  // Drops the replies that are too old.
  void expire(TimePoint now);

  std::size_t calls() const { return calls_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  struct State {
    bool is_answered = false;
    std::string answer;
    TimePoint answered_at;
  };
  using Calls = std::map<std::string, State, std::less<>>;

  void forget_oldest();

  const Limits limits_;
  Calls calls_;
  std::deque<Calls::iterator> answered_;  // in the order of their answers
  std::size_t bytes_ = 0;
};

class DuplicateCache::Call {
 private:
  friend class DuplicateCache;
  explicit Call(Calls::iterator place) : place_(place) {}

  Calls::iterator place_;
};

}  // namespace rkv::rpc
