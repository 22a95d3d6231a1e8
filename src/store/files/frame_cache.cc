#include "store/files/frame_cache.h"

namespace rkv::storage {

Result<FrameCache::Pointer> FrameCache::get(const FramePlace& place,
                                            absl::FunctionRef<Result<Frame>()> read) {
  constexpr std::size_t kBytesOfNodes = 192;
  std::unique_lock lock(mutex_);
  if (const auto found = by_place_.find(place); found != by_place_.end()) {
    frames_.splice(frames_.begin(), frames_, found->second);
    return frames_.front().second;
  }
  lock.unlock();
  Result<Frame> result = read();
  if (!result.ok()) return result.status();
  Pointer frame = std::make_shared<const Frame>(std::move(result).value());
  lock.lock();
  if (by_place_.contains(place)) return frame;
  by_place_[place] = frames_.emplace(frames_.begin(), place, frame);
  bytes_ += kBytesOfNodes + frame->content.size();
  for (; bytes_ > bytes_max_; frames_.pop_back()) {
    bytes_ -= kBytesOfNodes + frames_.back().second->content.size();
    by_place_.erase(frames_.back().first);
  }
  return frame;
}

void FrameCache::clear() {
  const std::lock_guard lock(mutex_);
  by_place_.clear();
  frames_.clear();
  bytes_ = 0;
}

}  // namespace rkv::storage
