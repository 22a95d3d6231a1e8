#include "etcd/watch/watch_cursor.h"

#include <algorithm>

#include "base/check.h"

namespace rkv::etcd {

// A watch may have two polls, so the page may be older than the cursor.
void WatchCursor::on_page(const client::EventsOutcome& page, const EventParts& events) {
  RKV_CHECK(state_ != State::kDeferred, "a deferred watch has no poll");
  if (page.next >= query_.from) {
    query_.from = page.next;
    query_.skip = page.next_skip;
  }
  read_ = std::max(progress_, std::min(page.next - 1, page.position));
  for (const EventPart& part : events) {
    held_.grow(part.fields->bytes.size());
    events_.push_back(part);
  }
  if (events_.empty()) {
    progress_ = read_;
    unsent_from_ = query_.from;
  } else {
    state_ = page.next_skip != 0 ? State::kCollectingRevision : State::kPolling;
  }
}

ReplyParts WatchCursor::take_events() {
  RKV_CHECK(state_ == State::kPolling, "only whole revisions are sent");
  progress_ = told_ = read_;
  unsent_from_ = query_.from;
  held_.resize(0);
  return merge_parts(std::exchange(events_, {}));
}

void WatchCursor::defer() {
  state_ = State::kDeferred;
  query_.from = unsent_from_;
  query_.skip = 0;
  events_.clear();
  held_.resize(0);
}

}  // namespace rkv::etcd
