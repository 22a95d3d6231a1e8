#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "base/status.h"
#include "store/files/frames.h"

namespace rkv::storage {

// The frames that were used last, up to a number of bytes. Thread-safe.
class FrameCache {
 public:
  using Pointer = std::shared_ptr<const Frame>;

  explicit FrameCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Calls `read` if it lacks the frame. Other threads do not wait for that.
  Result<Pointer> get(const FramePlace& place, absl::FunctionRef<Result<Frame>()> read);
  void clear();

 private:
  using Frames = std::list<std::pair<FramePlace, Pointer>>;

  const std::size_t bytes_max_;
  std::mutex mutex_;
  // Under mutex_:
  Frames frames_;  // the latest one first
  std::map<FramePlace, Frames::iterator> by_place_;
  std::size_t bytes_ = 0;
};

}  // namespace rkv::storage
