#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "client/core/client.h"
#include "client/core/results.h"

namespace rkv::client {

struct WatchOptions {
  Position from = 0;  // the first revision; 0: the one after the present
  // Begin with a put for each present key, at the revision that changed it last. If the history is
  // ever gone, list again and report the differences. If another cluster answers, report all its
  // keys, and the removal of the others. Not with `from`.
  bool initial = false;
  bool wants_previous = false;  // the events of a listing have no previous entries
  Duration timeout{};           // of each call, after its wait; 0: that of the client
};

struct ChangesOutcome : Outcome {
  std::vector<Event> events;  // of whole revisions
  bool is_listing = false;    // they come from a listing, in the order of their keys
};

// Follows the changes of a range: each one once, in order, and those of a revision together. It
// goes on at another replica if its own fails. For one thread.
class Watcher {
 public:
  // A replica that hangs is noticed a little after this time.
  static constexpr Duration kPollMax = seconds(5);

  Watcher(Range range, const WatchOptions& options);

  // Waits up to `wait` for changes; the result may be empty. The first call fixes where the watch
  // begins. After a failure the next call goes on at the same place, so nothing is missed.
  // kRevisionGone, only without `initial`: the next changes are lost, or another cluster answers.
  // The client may be another one each time.
  ChangesOutcome next(Client& client, Duration wait);
  // All changes up to this revision have been returned; 0 before the watch has begun.
  Position revision() const { return query_.from == 0 ? 0 : query_.from - 1; }

 private:
  // One call. Notes whether another cluster has answered.
  EventsOutcome ask(Client& client, const EventQuery& query, Duration wait);
  ChangesOutcome poll(Client& client, Duration wait);
  ChangesOutcome list(Client& client);

  const WatchOptions options_;
  EventQuery query_;
  std::vector<Event> held_;  // of the revision query_.from, which has more
  bool must_list_;
  ClusterId cluster_;     // that has given out the revisions so far
  Position highest_ = 0;  // of its answers
  bool is_cluster_gone_ = false;
  // With `initial`: the keys that the caller has been told of, each with its revision.
  std::map<std::string, Position> known_;
};

}  // namespace rkv::client
