#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "etcd/proto/errors.h"
#include "etcd/proto/methods.h"

namespace rkv::etcd {

// Turns the bytes of a request into its message. Unknown fields are dropped. After an error the
// message must not be used. All of this is pure.

// An item of two bytes can take a hundred in memory, so a request with more is kTooLarge. In JSON
// the items are objects, lists and commas. In protobuf's binary form they are fields.
constexpr std::size_t kRequestItemsMax = 50'000;

// `bytes` has at most kMessageSizeMax. `message` must be empty.
Error parse_binary(std::string_view bytes, Message& message);

// Reads the objects of one body with protobuf's parser for JSON. That parser also takes single
// quotes, names without quotes, a comma before a closing bracket, and one value in place of a list.
// As in etcd, base64 may have line breaks.
class JsonParser {
 public:
  // `body` must outlive the object.
  explicit JsonParser(std::string_view body) : rest_(body) {}

  // Whether only blanks are left.
  bool is_at_end();
  // Fills an empty message from the next object. The text of an error names the field, if one is
  // wrong. It is valid for as long as the parser.
  Error next(Message& message);

 private:
  std::string take_object();
  Error refuse(std::string_view problem);

  std::string_view rest_;
  std::size_t items_ = 0;  // of all objects so far
  std::string problem_;
};

}  // namespace rkv::etcd
