#include <fmt/format.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/json.h"
#include "client/core/client.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

// A lower limit is most likely a number that lacks its unit.
constexpr std::uint64_t kSizeLimitMin = 1024;

Result<std::uint64_t> size_limit_of(const std::string& word) {
  if (word == "none") return std::uint64_t{0};
  const std::optional<std::uint64_t> bytes = parse_size(word);
  if (bytes && *bytes >= kSizeLimitMin) return *bytes;
  return Status::invalid(
      fmt::format("'{}' is not a size of 1K or more, such as 500M or 50G; 'none' removes the limit",
                  printable(word)));
}

}  // namespace

ExitStatus run_limit(const Options& options, Session& session) {
  client::Limit request;
  if (!options.arguments.empty()) {
    const Result<std::uint64_t> bytes = size_limit_of(options.arguments.front());
    if (!bytes.ok()) return report("limit", bytes.status());
    request.bytes = bytes.value();
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report("limit", client.status());
  const client::SizeOutcome outcome = client.value()->call(request, options.call());
  if (!outcome.status.ok()) return report("limit", outcome.status);
  const bool has_limit = outcome.limit_bytes != 0;
  if (options.format == OutputFormat::kJson) {
    write_output(to_text(Json{{"size_bytes", outcome.bytes},
                              {"limit_bytes", has_limit ? Json(outcome.limit_bytes) : Json()},
                              {"revision", outcome.position}}));
    return kExitOk;
  }
  const char* const remark = !has_limit                             ? ", no limit"
                             : outcome.bytes >= outcome.limit_bytes ? ": new keys are refused"
                                                                    : "";
  write_output(size_of_limit_text(outcome.bytes, outcome.limit_bytes) + remark + "\n");
  return kExitOk;
}

}  // namespace rkv::cli
