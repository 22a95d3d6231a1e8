#pragma once

#include <memory>

#include "etcd/auth/service_stream.h"
#include "etcd/watch/watch_polls.h"

namespace rkv::etcd {

// A stream of etcd's service Watch. Each of its watches is a series of long polls, and the next one
// begins only while the client reads. Events that arrive while the connection has too much unread
// are dropped, and read again later. So nothing piles up, and a slow client falls behind the
// history. `polls` must outlive the stream.
std::shared_ptr<Stream> open_watch_stream(StreamParts parts, WatchPolls& polls);

}  // namespace rkv::etcd
