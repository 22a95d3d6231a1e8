#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "etcd/proto/encoded_fields.h"

namespace rkv::etcd {

// The replies of a gRPC call that wait for its client. It never moves their bytes, and frees each
// piece when it is sent. For the loop's thread.
class ReplyQueue {
 public:
  // A message follows a flag and its size.
  static constexpr std::size_t kFrameHeadSize = 5;

  // Queues share parts, so the sum of their bytes() exceeds their memory. They count that excess in
  // `shared_bytes`, which must outlive the content of the queue.
  explicit ReplyQueue(std::size_t& shared_bytes) : shared_bytes_(shared_bytes) {}
  ~ReplyQueue() { clear(); }
  ReplyQueue(const ReplyQueue&) = delete;
  ReplyQueue& operator=(const ReplyQueue&) = delete;

  // Adds one message, which has the fields of `head` and of `parts`.
  void add(const google::protobuf::Message& head, const ReplyParts& parts);
  // Moves up to `size` bytes into `buffer`, and returns their number.
  std::size_t take(char* buffer, std::size_t size);
  void clear();

  std::size_t unsent() const { return bytes_ - sent_; }
  // Includes the part of the first piece that is already sent.
  std::size_t bytes() const { return bytes_; }

 private:
  struct Piece {
    std::string own;
    std::shared_ptr<EncodedFields> part;  // null: the piece is `own`

    std::string_view bytes() const { return part == nullptr ? own : part->bytes; }
  };

  void drop_first();

  std::size_t& shared_bytes_;
  std::list<Piece> pieces_;
  std::size_t bytes_ = 0;
  std::size_t sent_ = 0;  // of the first piece
};

}  // namespace rkv::etcd
