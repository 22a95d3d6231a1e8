#include "rkv/bulk/load_checkpoint.h"

#include <fmt/format.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/json.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

constexpr std::size_t kLoadCheckpointSizeMax = 4096;
constexpr std::uint64_t kLoadCheckpointVersion = 2;

bool has_stamp(const Json& json, const FileStamp& stamp) {
  return find_number(json, "inode") == stamp.inode && find_number(json, "size") == stamp.size &&
         find_number(json, "modified_ns") == stamp.modified_ns;
}

}  // namespace

LoadCheckpoint::LoadCheckpoint(const std::string& path, const FileStamp& stamp, std::string cluster,
                               std::string form)
    : checkpoint_path_(path + ".loaded"),
      stamp_(stamp),
      cluster_(std::move(cluster)),
      form_(std::move(form)) {}

Status LoadCheckpoint::read() {
  if (::access(checkpoint_path_.c_str(), F_OK) != 0) return Status();
  const Result<std::string> text = read_file(checkpoint_path_, kLoadCheckpointSizeMax);
  if (!text.ok()) return text.status();
  const auto refused = [this](std::string_view why) {
    return Status::invalid(
        fmt::format("{} {}: remove it to start again", printable(checkpoint_path_, 300), why));
  };
  const Json json = parse_json(text.value());
  const bool is_known =
      json.is_object() && find_number(json, "rkv_load_place") == kLoadCheckpointVersion;
  const std::optional<std::uint64_t> keys = is_known ? find_number(json, "keys") : std::nullopt;
  const std::optional<std::string> cluster = is_known ? find_bytes(json, "cluster") : std::nullopt;
  if (!keys || !cluster) return refused("does not say where to continue");
  if (!has_stamp(json, stamp_)) return refused("is not about this file as it is now");
  if (*cluster != cluster_) {
    return refused(fmt::format("is about a load into cluster {}, not into this one, {}",
                               printable(*cluster), cluster_));
  }
  if (find_bytes(json, "form").value_or("") != form_) {
    return refused("is about a load with another --format or --header");
  }
  keys_ = *keys;
  return Status();
}

Status LoadCheckpoint::note(std::uint64_t keys) {
  return replace_file(checkpoint_path_, to_line(Json{{"rkv_load_place", kLoadCheckpointVersion},
                                                     {"keys", keys},
                                                     {"cluster", cluster_},
                                                     {"form", form_},
                                                     {"inode", stamp_.inode},
                                                     {"size", stamp_.size},
                                                     {"modified_ns", stamp_.modified_ns}}) +
                                            "\n");
}

void LoadCheckpoint::remove() {
  if (read().ok()) unlink(checkpoint_path_.c_str());
}

}  // namespace rkv::cli
