#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "base/time.h"
#include "etcd/upstream/upstream.h"
#include "etcd/watch/event_parts.h"

namespace rkv::etcd {

// The calls of WATCH that are under way for the watches of all streams. Equal polls share one call,
// and its events are encoded once. A call is canceled when no watch waits for it any more. The
// streams check the rights of their clients before they poll. For the loop's thread.
class WatchPolls {
 public:
  static constexpr Duration kLongWait = seconds(5);

  struct Request {
    const client::EventQuery& query;
    Duration wait;  // for an event. A poll that joins a call may end sooner
    // It shares no call. Each client of JSON needs its own copy of the events, and a shared answer
    // would make all those copies in one turn.
    bool is_alone = false;
  };
  struct Answer {
    client::EventsOutcome outcome;  // without its events
    EventParts events;
  };
  using Done = std::function<void(const Answer& answer)>;

  // A ticket subscribes one watch to a call. Its destructor unsubscribes the watch.
  class Ticket;
  using TicketPointer = std::unique_ptr<Ticket>;

  // `upstream` must outlive the object, and the object its tickets. `part_bytes_max`: see
  // encode_events().
  WatchPolls(Upstream& upstream, std::size_t part_bytes_max)
      : upstream_(upstream), part_bytes_max_(part_bytes_max) {}

  // `done` runs once, in a later turn, unless the ticket is destroyed before. It may destroy any
  // ticket.
  [[nodiscard]] TicketPointer poll(const Request& request, Done done);

 private:
  class SharedCall;
  // The generation and a number for a poll that is alone, and then all that a call asks for.
  using Key = std::tuple<std::uint64_t, std::uint64_t, Position, std::uint32_t, Duration, bool,
                         bool, bool, std::string, std::string>;
  using Calls = std::map<Key, std::weak_ptr<SharedCall>>;

  Upstream& upstream_;
  const std::size_t part_bytes_max_;
  Calls calls_;                    // that have no answer yet; at most two for each watch
  std::uint64_t last_number_ = 0;  // of tickets
};

class WatchPolls::Ticket {
 public:
  Ticket(std::shared_ptr<SharedCall> call, std::uint64_t number);
  ~Ticket();
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;

 private:
  const std::shared_ptr<SharedCall> call_;
  const std::uint64_t number_;
};

}  // namespace rkv::etcd
