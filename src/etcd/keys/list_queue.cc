#include "etcd/keys/list_queue.h"

#include <utility>

namespace rkv::etcd {
namespace {

constexpr Duration kMemoryCheckInterval = milliseconds(5);

}  // namespace

bool ListQueue::has_shared_room() const {
  const std::size_t shared = memory_.replies.used() - (current_ == nullptr ? 0 : current_->bytes());
  return shared <= memory_.replies.limit() / 4 &&
         memory_.connections.used() <= memory_.connections.limit() / 2;
}

void ListQueue::go_on(const ListPointer& list) {
  if (list != current_ && (list->bytes() == 0 || has_shared_room())) return list->read_page();
  if (current_ == nullptr && waiting_.empty()) current_ = list;
  list == current_ ? pace_current() : restart(list);
}

void ListQueue::restart(const ListPointer& list) {
  list->drop_pages();
  if (list == current_) return pace_current();
  waiting_.push_back(list);
  if (current_ == nullptr) timer_.start({}, [this] { pass_turn(); });
}

void ListQueue::leave(const List& list) {
  if (current_.get() != &list) return;
  current_.reset();
  waited_ = {};
  if (!waiting_.empty()) timer_.start({}, [this] { pass_turn(); });
}

void ListQueue::pass_turn() {
  current_ = std::move(waiting_.front());
  waiting_.pop_front();
  pace_current();
}

// The whole list must also fit beside the unread replies, or the server closes a connection. After
// the wait that is right: some client reads too slowly.
void ListQueue::pace_current() {
  const ListPointer list = current_;
  const Budget& unread = memory_.connections;
  const bool fits_unread =
      unread.used() <= unread.limit() / 4 || unread.used() + 2 * list->bytes() <= unread.limit();
  const bool is_full = memory_.replies.is_exceeded();
  if (!list->is_wanted()) return list->end(kTooLate);
  if ((is_full || !fits_unread) && waited_ < kWaitMax) {
    waited_ = waited_ + kMemoryCheckInterval;
    return timer_.start(kMemoryCheckInterval, [this] { pace_current(); });
  }
  is_full ? list->end(kTooManyRequests) : list->read_page();
}

}  // namespace rkv::etcd
