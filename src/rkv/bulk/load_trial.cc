#include "rkv/bulk/load_trial.h"

#include <fmt/format.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "base/limits.h"
#include "formats/etcd_snapshot/reader.h"
#include "rkv/bulk/load_source.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

using snapshot::Contents;

constexpr const char* kLostOfSnapshot =
    "old revisions, users, roles, members and alarms are not kept, and each lease begins its time "
    "anew";

Result<Contents> contents_of_snapshot(const std::string& path) {
  const Result<snapshot::Reader> reader = snapshot::Reader::open(snapshot::Source::of_file(path));
  if (!reader.ok()) return reader.status();
  Contents contents = reader.value().contents();
  contents.warnings.emplace_back(kLostOfSnapshot);
  return contents;
}

Result<Contents> contents_of_other(const std::string& path, const Options& options) {
  const Result<std::unique_ptr<InputFile>> file = InputFile::open(path);
  if (!file.ok()) return file.status();
  Contents contents;
  Status refusal;
  const LoadSink sink = {
      [&contents](const std::string& key, const std::string& value) {
        contents.add(key, value.size());
      },
      [&](const std::string& name, const Status& status) {
        if (name.empty()) refusal = status;
        if (!name.empty()) contents.add_misfit(printable(name) + ": " + status.reason());
      },
      [&contents](const std::string& text) { contents.warnings.push_back(text); }, [] {},
      [] { return true; }};
  LoadRules rules{options.comments, options.ignore_hash, options.load_format, options.header};
  rules.refuses_empty = true;
  load_file(*file.value(), rules, sink);
  if (!refusal.ok()) return refusal;
  return contents;
}

void write_contents(const Contents& contents, bool is_snapshot, OutputFormat format) {
  if (format == OutputFormat::kJson) {
    Json object;
    object["keys"] = contents.keys;
    object["bytes"] = contents.bytes;
    if (is_snapshot) object["leases"] = contents.lease_ttls_ms.size();
    if (is_snapshot) object["revision"] = contents.revision;
    object["errors"] = contents.misfit_count;
    return write_done(to_text(object));
  }
  const std::string of_snapshot = fmt::format(
      ", {}, at revision {}", counted(contents.lease_ttls_ms.size(), "lease"), contents.revision);
  write_done(fmt::format(
      "{}, {}{}: {}\n", counted(contents.keys, "key"), counted(contents.bytes, "byte"),
      is_snapshot ? of_snapshot : "",
      contents.misfit_count == 0 ? "all fits" : counted(contents.misfit_count, "error")));
}

}  // namespace

ExitStatus run_load_trial(const Options& options) {
  const std::string& path = options.arguments[0];
  std::error_code error;
  if (path == "-" || std::filesystem::is_directory(path, error) || options.replace ||
      options.resume) {
    return report_not_tried(
        "load", Status::invalid("--dry-run takes a FILE, without --replace and --resume"));
  }
  const bool is_snapshot = snapshot::is_snapshot_file(path);
  const Result<Contents> read =
      is_snapshot ? contents_of_snapshot(path) : contents_of_other(path, options);
  if (!read.ok()) return report_not_tried("load", read.status());
  for (const std::string& line : read.value().warnings) write_error("load: " + line);
  for (const std::string& line : read.value().misfits) write_error("load: " + line);
  write_contents(read.value(), is_snapshot, options.format);
  return exit_status_of(read.value().check_fit().code());
}

}  // namespace rkv::cli
