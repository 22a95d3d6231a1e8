#include "etcd/transport/reply_queue.h"

#include <cstdint>

#include "base/bytes.h"
#include "base/check.h"

namespace rkv::etcd {
namespace {

// Short messages and parts are copied into one piece up to this size, so that pieces are few.
constexpr std::size_t kJoinedPieceSize = 4096;
constexpr std::size_t kSharedPartSizeMin = 512;

}  // namespace

void ReplyQueue::add(const google::protobuf::Message& head, const ReplyParts& parts) {
  const auto own_end = [this]() -> std::string& {
    const bool goes_on = !pieces_.empty() && pieces_.back().part == nullptr &&
                         pieces_.back().own.size() < kJoinedPieceSize;
    return goes_on ? pieces_.back().own : pieces_.emplace_back().own;
  };
  const std::size_t head_size = head.ByteSizeLong();
  std::size_t size = head_size;
  for (const auto& part : parts) size += part->bytes.size();
  bytes_ += kFrameHeadSize + size;
  std::string& own = own_end();
  own += '\0';
  append_uint32(own, static_cast<std::uint32_t>(size));
  const std::size_t at = own.size();
  own.resize(at + head_size);
  auto* const begin = reinterpret_cast<std::uint8_t*>(&own[at]);
  const std::uint8_t* const end = head.SerializeWithCachedSizesToArray(begin);
  RKV_CHECK(end == begin + head_size, "a message does not change while it is serialized");
  for (const auto& part : parts) {
    if (part->bytes.size() < kSharedPartSizeMin) {
      own_end() += part->bytes;
      continue;
    }
    if (part->queues++ > 0) shared_bytes_ += part->bytes.size();
    pieces_.push_back({{}, part});
  }
}

std::size_t ReplyQueue::take(char* buffer, std::size_t size) {
  std::size_t count = 0;
  while (count < size && !pieces_.empty()) {
    const std::string_view first = pieces_.front().bytes();
    const std::size_t copied = first.copy(buffer + count, size - count, sent_);
    count += copied;
    sent_ += copied;
    if (sent_ == first.size()) drop_first();
  }
  return count;
}

void ReplyQueue::clear() {
  while (!pieces_.empty()) drop_first();
}

void ReplyQueue::drop_first() {
  const Piece& first = pieces_.front();
  bytes_ -= first.bytes().size();
  if (first.part != nullptr && --first.part->queues > 0) shared_bytes_ -= first.bytes().size();
  sent_ = 0;
  pieces_.pop_front();
}

}  // namespace rkv::etcd
