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

// Reads the objects of one body, by protobuf's mapping for JSON. Like protobuf's own parser, it
// also takes single quotes, names without quotes, a comma before a closing bracket, and one value
// in place of a list. Like etcd, it takes line breaks in base64.
class JsonParser {
 public:
  // `body` must outlive the object.
  explicit JsonParser(std::string_view body) : body_(body), rest_(body) {}

  // Whether only blanks are left.
  bool is_at_end();
  // Fills an empty message from the next object. The text of an error names the field or the
  // offset. It has nothing of the input, and is valid for as long as the parser.
  Error next(Message& message);

 private:
  struct Place;

  bool take(char wanted);
  bool take_string(std::string& text);
  bool take_scalar(std::string& text, bool& is_quoted);
  bool take_members(char closing, const Place& place, Message* message);
  bool take_member(const Place& object, Message* message);
  bool take_value(const Place& place, Message* message);
  bool count_item();
  bool fail(const Place& place, std::string_view problem);
  bool fail_syntax();

  const std::string_view body_;
  std::string_view rest_;
  std::size_t items_ = 0;  // of all objects so far
  std::string problem_;
};

}  // namespace rkv::etcd
