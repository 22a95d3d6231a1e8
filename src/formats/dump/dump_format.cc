#include "formats/dump/dump_format.h"

#include <fmt/format.h>

#define XXH_STATIC_LINKING_ONLY  // for a complete XXH3_state_t
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/counted.h"

namespace rkv {
namespace {

constexpr const char* kHashField = "xxh3_128";
constexpr const char* kHeaderHashField = "header_xxh3_128";
constexpr const char* kVersionsHashField = "versions_xxh3_128";

// All fields that a dump without a hash of its header can have there. New fields do not belong
// here: they come with that hash.
constexpr std::array<std::string_view, 10> kUnhashedHeaderFields = {
    "rkv_dump",      "cluster", "replication", "revision", "prefix",
    "prefix_base64", "from",    "from_base64", "to",       "to_base64"};

constexpr std::size_t kDumpReadSize = 64 * 1024;

std::string canonical_bytes(XXH128_hash_t hash) {
  XXH128_canonical_t canonical;
  XXH128_canonicalFromHash(&canonical, hash);
  return {reinterpret_cast<const char*>(canonical.digest), sizeof(canonical.digest)};
}

Json with_version(const Json& fields) {
  Json header = {{"rkv_dump", kDumpVersion}};
  if (!fields.is_null()) header.update(fields);
  return header;
}

bool has_bytes_field(const Json& object, const std::string& name) {
  return object.contains(name) || object.contains(name + "_base64");
}

// Text has no other character that JSON escapes than these four.
void append_escaped(std::string& line, std::string_view text) {
  const auto is_escaped = [](char c) { return c == '"' || c == '\\' || c == '\n' || c == '\t'; };
  while (true) {
    const auto plain =
        static_cast<std::size_t>(std::ranges::find_if(text, is_escaped) - text.begin());
    line += text.substr(0, plain);
    if (plain == text.size()) return;
    line += '\\';
    line += text[plain] == '\n' ? 'n' : text[plain] == '\t' ? 't' : text[plain];
    text.remove_prefix(plain + 1);
  }
}

// Appends what add_bytes() and to_line() would make of a field, in a fraction of their time.
void append_bytes_field(std::string& line, std::string_view name, std::string_view bytes) {
  const bool is_plain = is_text(bytes);
  line.append("\"").append(name).append(is_plain ? "\":\"" : "_base64\":\"");
  is_plain ? append_escaped(line, bytes) : void(line += to_base64(bytes));
  line += '"';
}

}  // namespace

struct DumpHash::State {
  XXH3_state_t xxh3;
  XXH3_state_t versions;
};

DumpHash::DumpHash() : state_(std::make_unique<State>()) {
  XXH3_128bits_reset(&state_->xxh3);
  XXH3_128bits_reset(&state_->versions);
}
DumpHash::~DumpHash() = default;

void DumpHash::add(std::string_view key, std::string_view value, const DumpLease& lease,
                   std::uint64_t version) {
  for (const std::string_view bytes : {key, value}) {
    std::string size;
    append_uint64(size, bytes.size());
    XXH3_128bits_update(&state_->xxh3, size.data(), size.size());
    XXH3_128bits_update(&state_->xxh3, bytes.data(), bytes.size());
  }
  if (lease.id != 0) {
    std::string numbers;
    append_uint64(numbers, lease.id);
    append_uint64(numbers, lease.ttl_ms);
    XXH3_128bits_update(&state_->xxh3, numbers.data(), numbers.size());
  }
  std::string number;
  append_uint64(number, version);
  XXH3_128bits_update(&state_->versions, number.data(), number.size());
  has_versions_ |= version != 0;
  ++keys_;
}

std::string DumpHash::bytes() const { return canonical_bytes(XXH3_128bits_digest(&state_->xxh3)); }

std::string DumpHash::hex() const { return to_hex(bytes()); }

std::string DumpHash::versions_bytes() const {
  return has_versions_ ? canonical_bytes(XXH3_128bits_digest(&state_->versions)) : "";
}

// Not over the bytes of the line: tools for JSON change blanks, line ends and the order of fields.
void DumpHash::set_header(const Json& fields) {
  const Json header = with_version(fields);
  const std::map<std::string, Json> by_name(header.get_ref<const Json::object_t&>().begin(),
                                            header.get_ref<const Json::object_t&>().end());
  const std::string text = to_line(Json::object_t(by_name.begin(), by_name.end()));
  has_leases_ = find_number(header, "rkv_dump").value_or(0) >= kDumpVersionWithLeases;
  header_hex_ = to_hex(canonical_bytes(XXH3_128bits(text.data(), text.size())));
}

std::string dump_header(const Json& fields) { return to_line(with_version(fields)) + "\n"; }

std::string dump_entry(std::string_view key, std::string_view value, const DumpLease& lease,
                       std::uint64_t version) {
  constexpr std::size_t kNamesSize = 160;  // with a version and a lease
  std::string line = "{";
  line.reserve((key.size() + value.size()) / 3 * 4 + kNamesSize);
  append_bytes_field(line, "key", key);
  line += ',';
  append_bytes_field(line, "value", value);
  if (version != 0) line.append(R"(,"version":)").append(std::to_string(version));
  if (lease.id != 0) line += fmt::format(R"(,"lease":"{:x}","ttl_ms":{})", lease.id, lease.ttl_ms);
  line += "}\n";
  return line;
}

std::string dump_end(const DumpHash& hash) {
  Json end = {{"keys", hash.keys()}, {kHashField, hash.hex()}};
  if (!hash.header_hex().empty()) end[kHeaderHashField] = hash.header_hex();
  if (!hash.versions_bytes().empty()) end[kVersionsHashField] = to_hex(hash.versions_bytes());
  return to_line(end) + "\n";
}

Status DumpReader::failure(std::string_view what, StatusCode code) const {
  return {code, fmt::format("line {}: {}", line_, what)};
}

std::string DumpReader::with_advice(std::string_view what) const {
  return fmt::format("{}; {}", what, if_edited_);
}

Result<std::optional<DumpReader::Entry>> DumpReader::take(std::string_view line) {
  ++line_;
  if (line.size() > kDumpLineMax) {
    return failure(fmt::format("it has more than {} bytes, which is the limit", kDumpLineMax),
                   StatusCode::kOverLimit);
  }
  if (line.find_first_not_of(" \t\r") == std::string_view::npos) return std::optional<Entry>();
  if (ended_ && !ignores_hash_) return failure("there is text after the end of the dump");
  const Result<Json> json = parser_.parse(line);
  if (json.ok()) return take_json(json.value());
  if (line == "{" || line == "{\r") {
    return failure(
        "a dump has one object on each line, but this one is indented; 'jq -c .' mends it");
  }
  return failure(json.status().reason(), json.status().code());
}

Result<std::optional<DumpReader::Entry>> DumpReader::take_json(const Json& json) {
  const std::optional<Entry> nothing;
  const bool is_header = ignores_hash_ ? json.contains("rkv_dump") : header_ == nullptr;
  if (is_header) {
    Status status = take_header(json);
    if (!status.ok()) return status;
    return nothing;
  }
  if (json.contains(kHashField)) {
    Status status = take_end(json);
    if (!status.ok()) return status;
    return nothing;
  }
  std::optional<std::string> key = find_bytes(json, "key");
  std::optional<std::string> value = find_bytes(json, "value");
  if (!key || !value) return failure("the key or the value is missing, or is not base64");
  if (key->empty()) return failure("the key is empty");
  if (key->size() > kLargeBounds.key_size || value->size() > kLargeBounds.value_size) {
    return failure("the key or the value is longer than a key or a value may be");
  }
  const Result<DumpLease> lease = lease_of(json);
  if (!lease.ok()) return lease.status();
  const std::uint64_t version = find_number(json, "version").value_or(0);
  hash_.add(*key, *value, lease.value(), version);
  return std::optional(Entry{*std::move(key), *std::move(value), lease.value(), version});
}

// Version 1 ignores unknown fields. An edited dump may have lost its header.
Result<DumpLease> DumpReader::lease_of(const Json& json) const {
  DumpLease lease;
  if (!json.contains("ttl_ms") || (header_ != nullptr && !hash_.has_leases())) return lease;
  const std::string id = find_bytes(json, "lease").value_or("");
  const auto [end, error] = std::from_chars(id.data(), id.data() + id.size(), lease.id, 16);
  lease.ttl_ms = find_number(json, "ttl_ms").value_or(0);
  if (error == std::errc() && end == id.data() + id.size() && lease.id != 0 && lease.ttl_ms != 0)
    return lease;
  return failure("the lease or its ttl_ms is wrong");
}

const Json& DumpReader::header() const {
  RKV_CHECK(header_ != nullptr, "the header has been read");
  return *header_;
}

Result<DumpRange> DumpReader::range() const {
  RKV_CHECK(ended_, "the end has been read");
  for (const auto& field : header().items()) {
    if (is_header_checked_ || std::ranges::contains(kUnhashedHeaderFields, field.key())) continue;
    return Status::invalid(
        fmt::format("the header has the unknown field '{}', and the dump has no hash of its "
                    "header: the range of the dump may be damaged",
                    printable(field.key())));
  }
  for (const char* name : {"prefix", "from", "to"}) {
    if (!has_bytes_field(header(), name) || find_bytes(header(), name)) continue;
    return Status::invalid(fmt::format("the field '{}' of the header is damaged", name));
  }
  DumpRange range{find_bytes(header(), "prefix"), find_bytes(header(), "from").value_or(""),
                  find_bytes(header(), "to").value_or("")};
  if (range.prefix && !(range.from.empty() && range.to.empty())) {
    return Status::invalid("the header is damaged: it has both a prefix and bounds");
  }
  return range;
}

Status DumpReader::take_header(const Json& json) {
  const std::optional<std::uint64_t> version = find_number(json, "rkv_dump");
  if (!version) return failure(with_advice("this is not the header of a dump"));
  if (*version == 0 || *version > kDumpVersion) {
    return failure(
        fmt::format("this is version {} of the format, which this rkv does not know", *version));
  }
  header_ = std::make_shared<const Json>(json);
  hash_.set_header(json);
  return Status();
}

Status DumpReader::take_end(const Json& json) {
  ended_ = true;
  if (ignores_hash_) return Status();
  const std::optional<std::uint64_t> keys = find_number(json, "keys");
  if (!keys) return failure("this is not the end of a dump");
  if (*keys != hash_.keys()) {
    return failure(with_advice(fmt::format("the dump says that it has {}, but there are {}",
                                           counted(*keys, "key"), hash_.keys())));
  }
  if (find_bytes(json, kHashField) != hash_.hex()) {
    return failure(with_advice("the hash differs: the dump has been changed or damaged"));
  }
  if (json.contains(kVersionsHashField) &&
      find_bytes(json, kVersionsHashField) != to_hex(hash_.versions_bytes())) {
    return failure(
        with_advice("the hash of the versions differs: the dump has been changed or corrupted"));
  }
  if (!json.contains(kHeaderHashField)) return Status();
  is_header_checked_ = find_bytes(json, kHeaderHashField) == hash_.header_hex();
  if (is_header_checked_) return Status();
  return failure(
      with_advice("the hash of the header differs: the first line has been changed or damaged"));
}

Status DumpReader::finish() const {
  if (ended_ || ignores_hash_) return Status();
  return Status::invalid(with_advice(
      fmt::format("the dump has no end: it was cut off after {}", counted(hash_.keys(), "key"))));
}

// Of a line that is too long, it returns enough for the reader to refuse it.
Result<std::optional<std::string_view>> DumpEntries::next_line() {
  std::size_t end = buffer_.find('\n', taken_);
  while (end == std::string::npos && !has_ended_ && buffer_.size() - taken_ <= kDumpLineMax) {
    buffer_.erase(0, std::exchange(taken_, 0));
    const std::size_t held = buffer_.size();
    buffer_.resize(held + kDumpReadSize);
    const Result<std::size_t> count = read_(buffer_.data() + held, kDumpReadSize);
    if (!count.ok()) return count.status();
    buffer_.resize(held + count.value());
    has_ended_ = count.value() == 0;
    end = buffer_.find('\n', held);
  }
  if (taken_ == buffer_.size()) return std::optional<std::string_view>();
  end = std::min(end, buffer_.size());
  const std::size_t begin = std::exchange(taken_, std::min(end + 1, buffer_.size()));
  return std::optional(std::string_view(buffer_).substr(begin, end - begin));
}

Result<std::optional<DumpReader::Entry>> DumpEntries::next() {
  while (true) {
    const Result<std::optional<std::string_view>> line = next_line();
    if (!line.ok()) return line.status();
    if (!line.value()) break;
    Result<std::optional<DumpReader::Entry>> entry = reader_.take(*line.value());
    if (!entry.ok() || entry.value()) return entry;
  }
  if (Status status = reader_.finish(); !status.ok()) return status;
  return std::optional<DumpReader::Entry>();
}

}  // namespace rkv
