#include "rkv/bulk/json_events.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <istream>
#include <nlohmann/json.hpp>
#include <streambuf>
#include <utility>

#include "base/json.h"
#include "formats/dump/dump_format.h"

namespace rkv::cli {
namespace {

// Both ends of nlohmann's parser: the stream that it reads, and the handler of its events.
class JsonEventReader : public std::streambuf {
 public:
  JsonEventReader(const NextBytes& next, JsonEvents& events) : next_(next), events_(events) {}

  Status read() {
    std::istream stream(this);
    // The parser takes a NUL byte for the end of the text.
    if (Json::sax_parse(stream, this) && !has_ended_) fail("a NUL byte follows the JSON");
    return status_;
  }

  bool null() { return add(Type::kNull, {}); }
  bool boolean(bool value) { return add(Type::kBoolean, value ? "true" : "false"); }
  // A 0 without a sign is unsigned.
  bool number_integer(std::int64_t number) {
    return add_token(Type::kNumber, number == 0 ? "-0" : std::to_string(number));
  }
  bool number_unsigned(std::uint64_t number) {
    return add_token(Type::kNumber, std::to_string(number));
  }
  bool number_float(double, const std::string& text) { return add_token(Type::kNumber, text); }
  bool string(std::string& text) { return add_token(Type::kString, text); }
  static bool binary(Json::binary_t&) { return false; }  // no text has one
  bool key(std::string& name) {
    since_token_ = 0;
    name_ = name;
    return true;
  }
  bool start_object(std::size_t) { return open(Type::kObject); }
  bool start_array(std::size_t) { return open(Type::kList); }
  bool end_object() { return close(); }
  bool end_array() { return close(); }

  bool parse_error(std::size_t, const std::string&, const Json::exception& error) {
    constexpr int kNumberOverflow = 406;
    if (error.id == kNumberOverflow) return fail("a number is too large for JSON");
    if (is_complete_) return fail("text follows the end of the JSON");
    if (has_ended_) return fail("this is not JSON in UTF-8; is the file cut off here?");
    return fail(
        "this is not JSON in UTF-8, which has no comments, no NaN, no single quotes and no comma "
        "before ] or }");
  }

 private:
  using Type = JsonValue::Type;

  int_type underflow() override {
    // The parser keeps all bytes since the last string or number, for its messages.
    if (since_token_ > kDumpLineMax) {
      fail(
          fmt::format("a value, or the space before it, has more than {} bytes, which is the limit",
                      kDumpLineMax),
          StatusCode::kOverLimit);
    }
    if (has_ended_ || !status_.ok()) return traits_type::eof();
    const Result<std::string_view> bytes = next_();
    if (!bytes.ok()) status_ = bytes.status();
    has_ended_ = !bytes.ok() || bytes.value().empty();
    if (has_ended_) return traits_type::eof();
    lines_ += std::ranges::count(bytes_, '\n');
    bytes_ = bytes.value();
    since_token_ += bytes_.size();
    setg(bytes_.data(), bytes_.data(), bytes_.data() + bytes_.size());
    return traits_type::to_int_type(bytes_.front());
  }

  bool add(Type type, std::string text) {
    if (!status_.ok()) return false;
    status_ = events_.take_value(depth_, std::exchange(name_, {}), {type, std::move(text)});
    return status_.ok();
  }

  bool add_token(Type type, std::string text) {
    since_token_ = 0;
    return add(type, std::move(text));
  }

  bool open(Type type) {
    if (depth_ == kJsonEventsDepthMax) {
      return fail(fmt::format("more than {} levels of lists and objects, which is the limit",
                              kJsonEventsDepthMax),
                  StatusCode::kOverLimit);
    }
    const bool goes_on = add(type, {});
    ++depth_;
    return goes_on;
  }

  bool close() {
    --depth_;
    is_complete_ = depth_ == 0;
    if (status_.ok()) status_ = events_.take_end(depth_);
    return status_.ok();
  }

  bool fail(std::string_view why, StatusCode code = StatusCode::kInvalid) {
    if (!status_.ok()) return false;
    const std::int64_t line = 1 + lines_ + std::count(eback(), gptr(), '\n');
    status_ = {code, fmt::format("line {}: {}", line, why)};
    return false;
  }

  const NextBytes& next_;
  JsonEvents& events_;
  Status status_;
  std::string bytes_;            // what the parser reads now
  std::int64_t lines_ = 0;       // before these bytes
  std::size_t since_token_ = 0;  // bytes that have come since the last string or number
  bool has_ended_ = false;       // the input
  bool is_complete_ = false;     // the outermost list or object
  std::size_t depth_ = 0;
  std::string name_;  // of the next value
};

}  // namespace

Status read_json_events(const NextBytes& next, JsonEvents& events) {
  return JsonEventReader(next, events).read();
}

}  // namespace rkv::cli
