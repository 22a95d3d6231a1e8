#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

namespace rkv::etcd {

// Limits the calls of one connection that are at rkv together. rkv answers in order, so thousands
// of reads of large values would hold up all other clients. The size of a reply is not known
// before. So the limit grows with each short reply, and is halved by any other end. For one thread.
class CallWindow {
 public:
  static constexpr std::size_t kSizeMin = 16;
  static constexpr std::size_t kSizeMax = 1024;
  static constexpr std::size_t kShortReplySize = 16 * 1024;  // bytes

  // `wake` runs when a call has ended, until detach().
  explicit CallWindow(std::function<void()> wake) : wake_(std::move(wake)) {}
  void detach() { wake_ = nullptr; }

  bool has_room() const { return running_ < size_; }
  void begin() { ++running_; }
  void end(bool has_short_reply) {
    --running_;
    size_ = std::clamp(has_short_reply ? size_ + 1 : size_ / 2, kSizeMin, kSizeMax);
    if (wake_) wake_();
  }

 private:
  std::function<void()> wake_;
  std::size_t running_ = 0;
  std::size_t size_ = kSizeMin;
};

}  // namespace rkv::etcd
