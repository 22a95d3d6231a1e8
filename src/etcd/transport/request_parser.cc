#include "etcd/transport/request_parser.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstdint>

#include "base/json.h"
#include "base/parse_number.h"

namespace rkv::etcd {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Struct;
using google::protobuf::Value;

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

// ---- JSON ---------------------------------------------------------------------------------------

constexpr std::size_t kProblemSizeMax = 200;

// The cause of a failure; empty on success.
std::string read_json(const std::string& json, Message& message, bool ignores_unknown) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = ignores_unknown;
  const auto status = google::protobuf::util::JsonStringToMessage(json, &message, options);
  return status.ok() ? std::string() : "the JSON is wrong: " + std::string(status.message());
}

// Raw ones, and the escapes of strings.
std::string without_line_breaks(std::string_view json) {
  std::string rest;
  for (std::size_t i = 0; i < json.size();) {
    const std::string_view unit = json.substr(i, json[i] == '\\' ? 2 : 1);
    if (unit != "\n" && unit != "\r" && unit != R"(\n)" && unit != R"(\r)") rest += unit;
    i += unit.size();
  }
  return rest;
}

// With unknown fields, protobuf also ignores an unknown name in an enum. A mistyped compare would
// then mean EQUAL. This finds the first field with such a name; null if there is none.
const FieldDescriptor* find_wrong_enum(const FieldDescriptor& field, const Value& value);

const FieldDescriptor* find_wrong_enum(const Descriptor& type, const Struct& object) {
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    for (const auto& [name, value] : object.fields()) {
      if (name != field.name() && name != field.json_name()) continue;
      if (const FieldDescriptor* const wrong = find_wrong_enum(field, value)) return wrong;
    }
  }
  return nullptr;
}

const FieldDescriptor* find_wrong_enum(const FieldDescriptor& field, const Value& value) {
  for (const Value& each : value.list_value().values()) {
    if (const FieldDescriptor* const wrong = find_wrong_enum(field, each)) return wrong;
  }
  if (field.message_type() != nullptr)
    return find_wrong_enum(*field.message_type(), value.struct_value());
  if (field.enum_type() == nullptr || value.kind_case() != Value::kStringValue) return nullptr;
  const std::string& name = value.string_value();
  return field.enum_type()->FindValueByName(name) != nullptr || parse_number<int>(name) ? nullptr
                                                                                        : &field;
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

bool JsonParser::is_at_end() {
  rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n\v\f"), rest_.size()));
  return rest_.empty();
}

// The usual request passes the strict parser, and is read once.
Error JsonParser::next(Message& message) {
  if (is_at_end() || rest_.front() != '{') return refuse("the request must be an object of JSON");
  std::string json = take_object();
  if (items_ > kRequestItemsMax) return kTooLarge;
  if (read_json(json, message, false).empty()) return {};
  json = without_line_breaks(json);
  message.Clear();
  Struct untyped;
  std::string problem = read_json(json, message, true);
  if (problem.empty()) problem = read_json(json, untyped, true);
  if (!problem.empty()) return refuse(problem);
  const FieldDescriptor* const wrong = find_wrong_enum(*message.GetDescriptor(), untyped);
  if (wrong == nullptr) return {};
  return refuse(fmt::format("the field {} has an unknown name as its value", wrong->name()));
}

// Up to the bracket that closes the first one, or up to the end. It counts the items.
std::string JsonParser::take_object() {
  std::size_t size = 0;
  for (int depth = 0; size < rest_.size() && (depth > 0 || size == 0); ++size) {
    const char c = rest_[size];
    if (c == '"' || c == '\'') size = end_of_string(rest_, size);
    const bool opens = c == '{' || c == '[';
    depth += opens ? 1 : c == '}' || c == ']' ? -1 : 0;
    items_ += opens || c == ',' ? 1 : 0;
  }
  const std::string_view object = rest_.substr(0, size);
  rest_.remove_prefix(object.size());
  return std::string(object);
}

// protobuf quotes the input, which an Error cannot carry as it is.
Error JsonParser::refuse(std::string_view problem) {
  problem_ = problem.substr(0, kProblemSizeMax);
  const auto needs_escape = [](char c) {
    return c < ' ' || c > '~' || std::string_view("%\\\"'").contains(c);
  };
  std::ranges::replace_if(problem_, needs_escape, ' ');
  return {Code::kInvalidArgument, problem_};
}

}  // namespace rkv::etcd
