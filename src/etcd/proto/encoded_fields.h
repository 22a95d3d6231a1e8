#pragma once

#include <google/protobuf/message.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace rkv::etcd {

// Repeated fields of a reply in protobuf's encoding: the pairs of a page, or the events of a poll.
// Protobuf reads fields in any order. So a reply can be sent as its head and then such parts, and
// many calls can send the same bytes. For the loop's thread.
struct EncodedFields {
  explicit EncodedFields(const google::protobuf::Message& fields)
      : bytes(fields.SerializeAsString()) {}
  explicit EncodedFields(std::string encoded) : bytes(std::move(encoded)) {}

  const std::string bytes;
  std::size_t queues = 0;  // the number of its places in a ReplyQueue
};
using ReplyParts = std::vector<std::shared_ptr<EncodedFields>>;

}  // namespace rkv::etcd
