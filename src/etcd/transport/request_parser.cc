#include "etcd/transport/request_parser.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/parse_number.h"
#include "base/plain_text.h"

namespace rkv::etcd {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// ---- the binary form ----------------------------------------------------------------------------

struct FieldCount {
  std::size_t items = 0;
  bool has_unknown = false;
};

// False if the bytes are malformed, have too many items, or are nested too deeply. Groups count as
// malformed: proto3 has none.
bool count_fields(std::string_view bytes, const Descriptor& type, FieldCount& count,
                  int depth = 0) {
  constexpr int kDepthMax = 100;  // as in protobuf's parser
  if (depth > kDepthMax) return false;
  enum WireType { kVarint = 0, kFixed64 = 1, kSized = 2, kFixed32 = 5 };
  const auto size = static_cast<int>(bytes.size());
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                               size);
  while (input.CurrentPosition() < size) {
    const std::uint32_t tag = input.ReadTag();
    if (tag == 0 || ++count.items > kRequestItemsMax) return false;
    const FieldDescriptor* const field = type.FindFieldByNumber(static_cast<int>(tag >> 3U));
    const std::uint32_t wire = tag & 7U;
    const bool is_sized =
        field != nullptr &&
        (field->message_type() != nullptr || field->cpp_type() == FieldDescriptor::CPPTYPE_STRING);
    count.has_unknown |= field == nullptr || wire != (is_sized ? kSized : kVarint);
    std::uint64_t number = 0;
    if (wire == kFixed64 || wire == kFixed32) {
      if (!input.Skip(wire == kFixed64 ? 8 : 4)) return false;
    } else if ((wire != kVarint && wire != kSized) || !input.ReadVarint64(&number)) {
      return false;
    }
    if (wire != kSized) continue;
    const std::string_view part =
        bytes.substr(static_cast<std::size_t>(input.CurrentPosition()), number);
    if (part.size() != number || !input.Skip(static_cast<int>(number))) return false;
    if (field == nullptr) continue;
    if (field->is_packable()) count.items += part.size();
    if (field->message_type() != nullptr &&
        !count_fields(part, *field->message_type(), count, depth + 1)) {
      return false;
    }
  }
  return count.items <= kRequestItemsMax;
}

// ---- values of JSON -----------------------------------------------------------------------------

constexpr int kJsonDepthMax = 100;
constexpr std::string_view kJsonBlanks = " \t\r\n\v\f";
constexpr std::string_view kJsonWordEnds = " \t\r\n\v\f,:[]{}\"'";

std::optional<double> real_of(std::string_view text) {
  double real = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), real);
  if (error != std::errc() || end != text.end() || !std::isfinite(real)) return std::nullopt;
  return real;
}

// Also 1e3 and 5.0.
std::optional<std::int64_t> integer_of(std::string_view text) {
  constexpr double kBeyond = 0x1p63;
  if (text.starts_with('+')) text.remove_prefix(1);
  if (const auto integer = parse_number<std::int64_t>(text)) return integer;
  const std::optional<double> real = real_of(text);
  if (!real || std::abs(*real) >= kBeyond || *real != std::trunc(*real)) return std::nullopt;
  return static_cast<std::int64_t>(*real);
}

std::optional<bool> truth_of(std::string_view text) {
  const std::string word = in_lower_case(text);
  if (word == "true" || word == "t" || word == "yes" || word == "y" || word == "1") return true;
  if (word == "false" || word == "f" || word == "no" || word == "n" || word == "0") return false;
  return std::nullopt;
}

constexpr std::uint8_t kNoDigit = 64;
constexpr auto kDigitValues = [] {
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::array<std::uint8_t, 256> values{};
  values.fill(kNoDigit);
  for (std::uint8_t i = 0; i < kNoDigit; ++i) values[static_cast<std::uint8_t>(kDigits[i])] = i;
  values['-'] = values['+'];
  values['_'] = values['/'];
  return values;
}();

// Unlike from_base64(), it takes both alphabets, line breaks, and a text without its padding.
std::optional<std::string> bytes_of_base64(std::string_view text) {
  std::string bytes;
  bytes.reserve(text.size() * 3 / 4);
  unsigned group = 0;
  unsigned bits = 0;  // of the group that are in no byte yet
  std::size_t padding = 0;
  for (const char c : text) {
    const std::uint8_t digit = kDigitValues[static_cast<std::uint8_t>(c)];
    if (digit == kNoDigit || padding != 0) {
      if (c != '=' && c != '\r' && c != '\n') return std::nullopt;
      padding += c == '=' ? 1 : 0;
      continue;
    }
    group = group << 6U | digit;
    bits += 6;
    if (bits < 8) continue;
    bits -= 8;
    bytes += static_cast<char>(group >> bits);
  }
  if (bits == 6 || (padding != 0 && padding != bits / 2)) return std::nullopt;
  return bytes;
}

// An unknown number is kept, as in the binary form. The calls check it.
std::optional<int> enum_value_of(const FieldDescriptor& field, const std::string& text) {
  if (const auto* const named = field.enum_type()->FindValueByName(text)) return named->number();
  const std::optional<std::int64_t> number = integer_of(text);
  if (!number || !std::in_range<int>(*number)) return std::nullopt;
  return static_cast<int>(*number);
}

// False if the field cannot have this value. Requests have no other types.
bool set_scalar(Message& message, const FieldDescriptor& field, const std::string& text,
                bool is_quoted) {
  const google::protobuf::Reflection& access = *message.GetReflection();
  if (field.type() == FieldDescriptor::TYPE_ENUM) {
    const std::optional<int> value = enum_value_of(field, text);
    if (value && field.is_repeated()) access.AddEnumValue(&message, &field, *value);
    if (value && !field.is_repeated()) access.SetEnumValue(&message, &field, *value);
    return value.has_value();
  }
  if (field.is_repeated()) return false;
  if (field.type() == FieldDescriptor::TYPE_INT64) {
    const std::optional<std::int64_t> value = integer_of(text);
    if (value) access.SetInt64(&message, &field, *value);
    return value.has_value();
  }
  if (field.type() == FieldDescriptor::TYPE_UINT64) {
    const std::optional<std::uint64_t> value = parse_number<std::uint64_t>(text);
    if (value) access.SetUInt64(&message, &field, *value);
    return value.has_value();
  }
  if (field.type() == FieldDescriptor::TYPE_BOOL) {
    const std::optional<bool> value = truth_of(text);
    if (value) access.SetBool(&message, &field, *value);
    return value.has_value();
  }
  if (field.cpp_type() != FieldDescriptor::CPPTYPE_STRING || !is_quoted) return false;
  std::optional<std::string> value;
  if (field.type() == FieldDescriptor::TYPE_BYTES) value = bytes_of_base64(text);
  if (field.type() == FieldDescriptor::TYPE_STRING && is_text(text)) value = text;
  if (value) access.SetString(&message, &field, std::move(*value));
  return value.has_value();
}

// Appends a unit of UTF-16 as UTF-8. The first half of a pair waits in `high`.
void append_code_unit(std::string& text, unsigned unit, unsigned& high) {
  const unsigned half = unit >> 10U;
  if (half == 0x36) return void(high = unit);
  const unsigned first = std::exchange(high, 0);
  const bool is_pair = first != 0 && half == 0x37;
  const unsigned code = is_pair ? 0x10000 + ((first & 0x3FFU) << 10U) + (unit & 0x3FFU) : unit;
  const unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  text += static_cast<char>((more == 0 ? 0 : 0xFF80U >> more) | code >> 6 * more);
  for (unsigned i = more; i-- > 0;) text += static_cast<char>(0x80U | (code >> 6 * i & 0x3FU));
}

std::string form_of(const FieldDescriptor& field) {
  if (field.type() == FieldDescriptor::TYPE_BYTES) return "must be a string in base64";
  if (field.type() == FieldDescriptor::TYPE_STRING) return "must be a string of text";
  if (field.type() == FieldDescriptor::TYPE_BOOL) return "must be true or false";
  if (field.type() == FieldDescriptor::TYPE_INT64) return "must be an integer of 64 bits";
  if (field.type() == FieldDescriptor::TYPE_UINT64) return "must be an unsigned integer";
  if (field.enum_type() == nullptr) return "must be an object";
  std::string demand = "must be one of";
  for (int i = 0; i < field.enum_type()->value_count(); ++i) {
    demand.append(i == 0 ? " " : ", ").append(field.enum_type()->value(i)->name());
  }
  return demand;
}

const FieldDescriptor* field_named(const Descriptor& type, std::string_view name) {
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->name() == name || type.field(i)->json_name() == name) return type.field(i);
  }
  return nullptr;
}

}  // namespace

Error parse_binary(std::string_view bytes, Message& message) {
  FieldCount count;
  if (!count_fields(bytes, *message.GetDescriptor(), count)) {
    return count.items > kRequestItemsMax ? kTooLarge : kBadMessage;
  }
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return kBadMessage;
  if (count.has_unknown) message.DiscardUnknownFields();
  return {};
}

// Where a value is in the request.
struct JsonParser::Place {
  const Place* outer = nullptr;            // of the object that has the field
  const FieldDescriptor* field = nullptr;  // null: the whole request, or an unknown field
  int depth = 0;
};

bool JsonParser::is_at_end() {
  rest_.remove_prefix(std::min(rest_.find_first_not_of(kJsonBlanks), rest_.size()));
  return rest_.empty();
}

Error JsonParser::next(Message& message) {
  if (!take('{')) return {Code::kInvalidArgument, "the request must be an object of JSON"};
  if (take_members('}', {}, &message)) return {};
  return items_ > kRequestItemsMax ? kTooLarge : Error{Code::kInvalidArgument, problem_};
}

bool JsonParser::take(char wanted) {
  if (is_at_end() || rest_.front() != wanted) return false;
  rest_.remove_prefix(1);
  return true;
}

// All names and values of requests are ASCII, so one byte stands for any other escaped character.
bool JsonParser::take_string(std::string& text) {
  constexpr std::string_view kEscapes = "bfnrtv";
  constexpr std::string_view kEscaped = "\b\f\n\r\t\v";
  unsigned high_surrogate = 0;
  const char quote = rest_.front();
  for (rest_.remove_prefix(1);;) {
    const auto* const end =
        std::ranges::find_if(rest_, [quote](char c) { return c == quote || c == '\\'; });
    text.append(rest_.begin(), end);
    rest_ = {end, rest_.end()};
    if (take(quote)) return true;
    if (rest_.size() < 2) return fail_syntax();
    const char kind = rest_[1];
    rest_.remove_prefix(2);
    if (kind != 'u') {
      text += kEscapes.contains(kind) ? kEscaped[kEscapes.find(kind)] : kind;
      continue;
    }
    const std::string_view digits = rest_.substr(0, 4);
    unsigned code = 0;
    if (std::from_chars(digits.begin(), digits.end(), code, 16).ptr - digits.begin() != 4) {
      return fail_syntax();
    }
    append_code_unit(text, code, high_surrogate);
    rest_.remove_prefix(4);
  }
}

// A string, or a word without quotes.
bool JsonParser::take_scalar(std::string& text, bool& is_quoted) {
  is_quoted = !is_at_end() && (rest_.front() == '"' || rest_.front() == '\'');
  if (is_quoted) return take_string(text);
  text = rest_.substr(0, rest_.find_first_of(kJsonWordEnds));
  rest_.remove_prefix(text.size());
  return !text.empty() || fail_syntax();
}

// What follows the opening bracket. `message` is the object itself, or the one that has the list.
// It is null if that is unknown.
bool JsonParser::take_members(char closing, const Place& place, Message* message) {
  if (place.depth == kJsonDepthMax) {
    problem_ = fmt::format("the JSON is nested over {} levels deep", kJsonDepthMax);
    return false;
  }
  const Place inner{place.outer, place.field, place.depth + 1};
  while (count_item()) {
    if (take(closing)) return true;
    if (!(closing == '}' ? take_member(inner, message) : take_value(inner, message))) return false;
    if (take(closing)) return true;
    if (!take(',')) return fail_syntax();
  }
  return false;
}

bool JsonParser::take_member(const Place& object, Message* message) {
  std::string name;
  bool is_quoted = false;
  if (!take_scalar(name, is_quoted)) return false;
  if (!take(':')) return fail_syntax();
  const FieldDescriptor* const field =
      message == nullptr ? nullptr : field_named(*message->GetDescriptor(), name);
  return take_value({&object, field, object.depth}, message);
}

// `message` has the field of `place`, if that is known.
bool JsonParser::take_value(const Place& place, Message* message) {
  const FieldDescriptor* const field = place.field;
  if (take('[')) {
    if (field != nullptr && !field->is_repeated()) return fail(place, form_of(*field));
    return take_members(']', place, message);
  }
  const bool is_object = take('{');
  std::string text;
  bool is_quoted = false;
  if (!is_object && !take_scalar(text, is_quoted)) return false;
  if (!is_object && !is_quoted) {
    if (text == "null") return true;
    if (text != "true" && text != "false" && !real_of(text)) {
      return field == nullptr ? fail_syntax() : fail(place, form_of(*field));
    }
  }
  if (field == nullptr) return !is_object || take_members('}', place, nullptr);
  const google::protobuf::Reflection& access = *message->GetReflection();
  if (const auto* const choice = field->containing_oneof()) {
    const FieldDescriptor* const chosen = access.GetOneofFieldDescriptor(*message, choice);
    if (chosen != nullptr) return fail(place, "must not follow " + std::string(chosen->name()));
  }
  if (is_object && field->message_type() != nullptr) {
    return take_members('}', place,
                        field->is_repeated() ? access.AddMessage(message, field)
                                             : access.MutableMessage(message, field));
  }
  return (!is_object && set_scalar(*message, *field, text, is_quoted)) ||
         fail(place, form_of(*field));
}

bool JsonParser::count_item() { return ++items_ <= kRequestItemsMax; }

bool JsonParser::fail(const Place& place, std::string_view problem) {
  std::string path(place.field->name());
  for (const Place* each = place.outer; each->field != nullptr; each = each->outer) {
    path.insert(0, std::string(each->field->name()) + '.');
  }
  problem_ = fmt::format("the field {} {}", path, problem);
  return false;
}

bool JsonParser::fail_syntax() {
  problem_ = fmt::format("the JSON is malformed at offset {}", body_.size() - rest_.size());
  return false;
}

}  // namespace rkv::etcd
