#pragma once

#include <hiredis/hiredis.h>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace rkv::redis {

// A reply of Redis, or a part of one. Refers to memory of hiredis: valid during the callback only.
// A part that is not there, or of another type than asked for, reads as empty.
class Reply {
 public:
  // Null: the connection ended before the reply.
  explicit Reply(const redisReply* reply) : reply_(reply) {}
  static const Reply kMissing;

  bool is_missing() const { return reply_ == nullptr; }
  bool is_nil() const { return reply_ == nullptr || reply_->type == REDIS_REPLY_NIL; }
  bool is_error() const { return reply_ != nullptr && reply_->type == REDIS_REPLY_ERROR; }

  // Of a string, a status or an error.
  std::string_view text() const {
    return reply_ == nullptr || reply_->str == nullptr ? std::string_view()
                                                       : std::string_view(reply_->str, reply_->len);
  }
  // Of an integer, or of a string that is a decimal number.
  std::int64_t number() const {
    if (reply_ != nullptr && reply_->type == REDIS_REPLY_INTEGER) return reply_->integer;
    std::int64_t value = 0;
    const std::string_view digits = text();
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  }

  std::size_t size() const {
    return reply_ != nullptr && reply_->type == REDIS_REPLY_ARRAY ? reply_->elements : 0;
  }
  Reply operator[](std::size_t index) const {
    return Reply(index < size() ? reply_->element[index] : nullptr);
  }

 private:
  const redisReply* reply_;
};

inline const Reply Reply::kMissing{nullptr};

// The error of Redis 'ERR something bad' as a reason for people.
inline std::string reason_of(std::string_view error) {
  if (error.starts_with("ERR ")) error.remove_prefix(4);
  return std::string(error.substr(0, error.find('\n')));
}

}  // namespace rkv::redis
