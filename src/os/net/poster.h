#pragma once

#include <functional>
#include <utility>

#include "os/net/event_loop.h"

namespace rkv::net {

// For threads of the store: runs their tasks on the loop's thread. The loop must outlive it.
inline std::function<void(std::function<void()>)> poster(EventLoop& loop) {
  return [&loop](std::function<void()> task) { loop.post(std::move(task)); };
}

}  // namespace rkv::net
