#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

namespace rkv::posix {

constexpr std::size_t kStderrQueueBytesMax = std::size_t{1} << 20;

// From now on no write to `stderr` waits for the reader of a pipe, a socket or a terminal. A line
// leaves at once if there is room. Otherwise it waits in a queue, which a thread writes. A full
// queue drops its oldest lines. When it is empty again, that thread calls `report` with their
// count.
//
// exit(), quick_exit() and the signals of a crash wait up to two seconds for the queue. Call this
// once, before the process has other threads.
void queue_stderr(std::function<void(std::uint64_t dropped)> report);

}  // namespace rkv::posix
