#pragma once

#include <cstddef>
#include <utility>

#include "client/core/results.h"
#include "etcd/proto/encoded_fields.h"
#include "etcd/proto/memory_budget.h"
#include "etcd/watch/event_parts.h"

namespace rkv::etcd {

// How far one watch has come, and the events that it has not sent yet. Pure.
//
//   kPolling             on_page() with a part of a revision  ->  kCollectingRevision
//   kCollectingRevision  on_page() with the rest of it        ->  kPolling
//   either of them       defer()                              ->  kDeferred
//   kDeferred            resume()                             ->  kPolling
class WatchCursor {
 public:
  enum class State {
    kPolling,             // it waits for its next events
    kCollectingRevision,  // it holds a part of a revision; clients expect each one whole
    kDeferred,            // it has dropped its events, and reads them again when there is room
  };

  // `query` begins at the first revision of the watch. Its events count in `memory`.
  WatchCursor(client::EventQuery query, Budget& memory)
      : query_(std::move(query)),
        unsent_from_(query_.from),
        told_(query_.from - 1),
        held_(memory) {}

  State state() const { return state_; }
  // The next poll.
  const client::EventQuery& query() const { return query_; }
  std::size_t held_bytes() const { return held_.size(); }
  // All changes up to this revision have been sent.
  Position progress() const { return progress_; }
  // The client would go on after this revision, so no message may have a lower one.
  Position told() const { return told_; }

  // Takes the answer to a poll. If the watch then holds events in kPolling, take_events() or
  // defer() must follow.
  void on_page(const client::EventsOutcome& page, const EventParts& events);
  // Returns the events in etcd's order. They must be sent, with the revision progress().
  ReplyParts take_events();
  // A message without events is sent with this revision.
  void tell(Position revision) { told_ = revision; }
  void defer();
  void resume() { state_ = State::kPolling; }

 private:
  State state_ = State::kPolling;
  client::EventQuery query_;
  Position unsent_from_;  // where a deferred watch goes on
  Position read_ = 0;     // all changes up to here have been read
  Position progress_ = 0;
  Position told_;
  EventParts events_;
  Reservation held_;  // their bytes
};

}  // namespace rkv::etcd
