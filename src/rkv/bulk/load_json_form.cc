#include "rkv/bulk/load_json_form.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/plain_text.h"
#include "rkv/bulk/load_text_form.h"

namespace rkv::cli {
namespace {

constexpr std::size_t kJsonHeldSizeMax = 16 * 1024 * 1024;

// The fields of an object that mean something in one of the formats. Case does not matter, because
// the names begin with a capital letter in the answers of Consul's HTTP interface.
class KnownFields {
 public:
  void add(std::string_view name, JsonValue value) {
    constexpr std::array<std::string_view, 20> kNames = {
        "key",          "value",           "key_base64", "value_base64",
        "rkv_dump",     "flags",           "header",     "kvs",
        "more",         "count",           "lease",      "version",
        "mod_revision", "create_revision", "created",    "modified",
        "complete",     "position",        "cluster_id", "revision"};
    std::string lower = in_lower_case(name);
    if (!std::ranges::contains(kNames, lower)) {
      has_others_ = true;
    } else {
      fields_[std::move(lower)] = std::move(value);
    }
  }

  bool has(std::string_view name) const { return fields_.contains(name); }
  bool has_others() const { return has_others_; }
  bool empty() const { return fields_.empty() && !has_others_; }

  // Empty if the field is missing.
  std::string_view text(std::string_view name) const {
    const auto found = fields_.find(name);
    return found == fields_.end() ? std::string_view() : found->second.text;
  }
  bool is_set(std::string_view name) const { return !text(name).empty() && text(name) != "0"; }

  // Nothing if the field is missing, or is not base64. Consul writes null for no bytes.
  std::optional<std::string> decoded(std::string_view name) const {
    const auto found = fields_.find(name);
    if (found == fields_.end()) return std::nullopt;
    const JsonValue& value = found->second;
    if (value.type == JsonValue::Type::kNull) return std::string();
    return value.type == JsonValue::Type::kString ? from_base64(value.text) : std::nullopt;
  }

  // The field as it is written, or the bytes of NAME_base64.
  std::optional<std::string> plain(const std::string& name) const {
    const auto found = fields_.find(name);
    if (found == fields_.end()) return decoded(name + "_base64");
    const JsonValue& value = found->second;
    if (value.is_nested() || value.type == JsonValue::Type::kNull) return std::nullopt;
    return value.text;
  }

 private:
  std::map<std::string, JsonValue, std::less<>> fields_;
  bool has_others_ = false;
};

class JsonForm : public JsonEvents {
 public:
  JsonForm(const LoadSink& sink, const LoadRules& rules, bool takes_object)
      : sink_(sink), format_(rules.format), takes_object_(takes_object) {}

  Status take_value(std::size_t depth, std::string name, JsonValue value) override {
    if (depth == 0) {
      is_list_ = value.type == Type::kList;
      is_in_entries_ = is_list_;
      return value.is_nested() ? Status() : Status::invalid("this JSON is no object and no list");
    }
    if (depth == 1 && !is_list_) return take_top_field(std::move(name), std::move(value));
    if (is_in_entries_ && depth == entry_depth()) {
      ++entries_;
      fields_ = {};
      if (value.type == Type::kObject) return Status();
      return Status::invalid(
          fmt::format("entry {} of this JSON is no object with a key and a value", entries_));
    }
    if (is_in_header_ && depth == 2) header_.add(name, {});
    if (is_in_entries_ && depth == entry_depth() + 1) fields_.add(name, std::move(value));
    return Status();
  }

  Status take_end(std::size_t depth) override {
    return is_in_entries_ && depth == entry_depth() ? take_entry() : Status();
  }

  // The text has ended, and was JSON.
  Status finish() {
    Status status;
    if (kind_ == Kind::kEtcd) status = check_etcd();
    if (kind_ == Kind::kGet && entries_ == 0 && !top_.has("complete") && !top_.has("position")) {
      status = no_plain_value("entries");
    }
    if (kind_ == Kind::kGet && top_.text("complete") == "false") {
      status = Status::invalid("this output of get is not complete: get has failed; run it again");
    }
    if (kind_ == Kind::kOpen && is_one_key_of_get()) {
      held_.clear();
      kind_ = Kind::kGet;
      fields_ = top_;
      status = take_entry();
    }
    if (status.ok()) status = release();
    if (!status.ok() || dropped_ == 0) return status;
    sink_.note(fmt::format("{} with {}, which rkv does not keep", counted(dropped_, "key"),
                           kind_ == Kind::kEtcd ? "a lease of etcd" : "flags of Consul"));
    return Status();
  }

 private:
  using Type = JsonValue::Type;
  // kOpen: not known yet. kObject, kList: plain JSON.
  enum class Kind { kOpen, kObject, kList, kConsul, kEtcd, kGet };

  std::size_t entry_depth() const { return is_list_ ? 1 : 2; }

  // A plain object has nothing nested, so the first nested field tells the kind.
  Status take_top_field(std::string name, JsonValue value) {
    const bool is_list = value.type == Type::kList;
    is_in_header_ = name == "header" && value.type == Type::kObject;
    const bool is_kvs = name == "kvs" && (is_list || value.type == Type::kNull);
    const bool is_entries = name == "entries" && is_list;
    if (kind_ == Kind::kOpen && (is_in_header_ || is_kvs || is_entries)) {
      kind_ = is_entries ? Kind::kGet : Kind::kEtcd;
      held_.clear();
      held_size_ = 0;
    }
    is_in_entries_ = kind_ == Kind::kEtcd ? is_kvs : kind_ == Kind::kGet && is_entries;
    top_.add(name, value);
    if (kind_ == Kind::kEtcd || kind_ == Kind::kGet) return Status();
    if (value.is_nested() || value.type == Type::kNull) return no_plain_value(name);
    if (name.empty()) return Status::invalid("a key is empty, it needs at least 1 byte");
    return put(std::move(name), std::move(value.text));
  }

  static Status no_plain_value(std::string_view name) {
    return Status::invalid(fmt::format(
        "this JSON is no export, and its field \"{}\" is not a string, a number, true or false; "
        "jq 'map_values(tostring)' makes strings of all, for --format json",
        printable(name)));
  }

  bool is_one_key_of_get() const {
    return (top_.has("key") || top_.has("key_base64")) && top_.has("version") &&
           top_.has("created") && top_.has("modified") && top_.has("position");
  }

  // By the first entry.
  Status find_kind() {
    if (fields_.has("rkv_dump")) {
      return Status::invalid("this is a dump as one JSON list; jq -c '.[]' makes a dump of it");
    }
    if (kind_ == Kind::kEtcd) {
      const bool is_known = top_.has("header") || fields_.has("create_revision") ||
                            fields_.has("mod_revision") || format_ == LoadFormat::kEtcd;
      if (is_known) return Status();
      return Status::invalid(
          "this JSON has \"kvs\", but no other field of etcd; --format etcd decodes its keys and "
          "values from base64");
    }
    if (kind_ == Kind::kGet) {
      if (fields_.has("version") || format_ == LoadFormat::kGet) return Status();
      return no_plain_value("entries");
    }
    const bool is_consul = fields_.has("flags") || format_ == LoadFormat::kConsul;
    kind_ = is_consul ? Kind::kConsul : Kind::kList;
    if (is_consul || format_ == LoadFormat::kJson) return Status();
    if (!fields_.has("key") || !fields_.has("value")) return no_key_or_value();
    return Status::invalid(
        "this JSON list has no \"flags\", as an export of Consul has; --format json stores its "
        "values as they are, and --format consul decodes them from base64");
  }

  Status no_key_or_value() const {
    return Status::invalid(
        fmt::format("entry {} of this JSON needs a \"key\" and a \"value\" that are text{}",
                    entries_, kind_ == Kind::kGet ? "; was it made by ls or --keys-only?" : ""));
  }

  Status take_entry() {
    if (entries_ == 1) {
      if (Status status = find_kind(); !status.ok()) return status;
    }
    if (kind_ == Kind::kConsul || kind_ == Kind::kEtcd) return take_exported_entry();
    std::optional<std::string> key = fields_.plain("key");
    std::optional<std::string> value = fields_.plain("value");
    if (!key || !value || key->empty()) return no_key_or_value();
    return put(*std::move(key), *std::move(value));
  }

  Status take_exported_entry() {
    const bool is_etcd = kind_ == Kind::kEtcd;
    std::optional<std::string> key = is_etcd ? fields_.decoded("key") : fields_.plain("key");
    std::optional<std::string> value = fields_.decoded("value");
    // etcd leaves out an empty value. Beside an unknown field, the value may have a wrong name.
    if (is_etcd && !fields_.has("value") && !fields_.has_others()) value.emplace();
    has_value_ |= fields_.has("value");
    if (!key || !value || key->empty()) {
      sink_.fail(fmt::format("entry {}", entries_),
                 Status::invalid("the key or the value is missing, or is not base64"));
      return Status();
    }
    if (fields_.is_set(is_etcd ? "lease" : "flags")) ++dropped_;
    return put(*std::move(key), *std::move(value));
  }

  Status check_etcd() const {
    const bool has_header = header_.empty() || header_.has("cluster_id") || header_.has("revision");
    if (!top_.has("kvs") && (top_.has_others() || !has_header)) return no_plain_value("header");
    const bool is_part = top_.text("more") == "true" || (entries_ == 0 && top_.is_set("count"));
    if (!is_part) return Status();
    const std::string what = fmt::format(
        "this export of etcd is not complete: it has {} of {}", counted(entries_, "key"),
        top_.has("count") ? printable(top_.text("count")) : "more");
    if (format_ != LoadFormat::kEtcd) {
      return Status::invalid(
          what + "; export without --limit and --count-only, or load this part with --format etcd");
    }
    sink_.note(what);
    return Status();
  }

  Status put(std::string key, std::string value) {
    held_size_ += sizeof(held_.front()) + key.size() + value.size();
    held_.emplace_back(std::move(key), std::move(value));
    return held_size_ > kJsonHeldSizeMax ? release() : Status();
  }

  // Stores the entries that are held back, unless what has been read speaks against it.
  Status release() {
    if (held_.empty()) return Status();
    if (kind_ == Kind::kOpen) kind_ = Kind::kObject;
    if (kind_ == Kind::kObject && !takes_object_) {
      return Status::invalid(
          "this JSON is neither a dump nor an export; --format json loads its fields as keys");
    }
    if (kind_ == Kind::kEtcd && !has_value_ && format_ != LoadFormat::kEtcd) {
      return Status::invalid(
          "this export of etcd has no values; export without --keys-only, or store empty values "
          "with --format etcd");
    }
    for (auto& [key, value] : held_) {
      if (sink_.wanted()) sink_.put(std::move(key), std::move(value));
    }
    held_.clear();
    return Status();
  }

  const LoadSink& sink_;
  const LoadFormat format_;
  const bool takes_object_;
  Kind kind_ = Kind::kOpen;
  bool is_list_ = false;  // the outermost value
  bool is_in_header_ = false;
  bool is_in_entries_ = false;
  KnownFields top_;
  KnownFields header_;
  KnownFields fields_;  // of the present entry
  std::uint64_t entries_ = 0;
  std::uint64_t dropped_ = 0;  // entries with a lease or with flags
  bool has_value_ = false;     // any entry
  std::vector<std::pair<std::string, std::string>> held_;
  std::size_t held_size_ = 0;  // of all entries so far; once it is over the limit, none is held
};

}  // namespace

Status load_json(const NextBytes& next, const LoadRules& rules, bool takes_object,
                 const LoadSink& sink) {
  JsonForm form(sink, rules, takes_object);
  const Status status = read_json_events(next, form);
  return status.ok() ? form.finish() : status;
}

}  // namespace rkv::cli
