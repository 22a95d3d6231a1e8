#include "rkv/syntax/command_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/limits.h"
#include "os/net/files.h"
#include "rkv/syntax/command_table.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

// The options whose variables are set, except those that the command line has or hides.
std::vector<GivenOption> from_environment(const std::vector<GivenOption>& given) {
  const bool has_places = is_given(given, "servers") || is_given(given, "replicas");
  std::vector<GivenOption> found;
  for (const OptionSpec& spec : option_table()) {
    if (spec.variable.empty() || is_given(given, spec.name)) continue;
    if (has_places && (spec.name == "servers" || spec.name == "replicas")) continue;
    const std::string name(spec.variable);
    const char* const text = std::getenv(name.c_str());
    if (text != nullptr && *text != '\0') found.push_back({&spec, name, text});
  }
  return found;
}

}  // namespace

client::CallOptions Options::call() const {
  client::CallOptions call;
  call.timeout = timeout;
  if (has_option(option_spec("consistency"), command)) call.consistency = consistency;
  if (call.consistency == client::Consistency::kEventual) call.max_staleness = max_staleness;
  call.wants_leases = format == OutputFormat::kJson;
  return call;
}

Status apply_options(std::vector<GivenOption> given, Options* options) {
  for (const GivenOption& each : given) {
    if (Status status = each.spec->take(each, options); !status.ok()) return status;
  }
  const bool is_eventual = options->consistency == client::Consistency::kEventual;
  // Only a bound of this line is checked: one from the environment or the shell may be for other
  // commands.
  if (!is_eventual && is_given(given, "max-staleness")) {
    return Status::invalid("--max-staleness goes with --consistency eventual only");
  }
  options->given = std::move(given);
  return Status();
}

Result<Options> parse_options(int argc, const char* const* argv) {
  std::vector<Word> words;
  for (int i = 1; i < argc; ++i) words.push_back({argv[i], false});
  Result<SplitWords> split = split_options(std::move(words));
  if (!split.ok()) return split.status();
  Options options;
  for (const GivenOption& each : from_environment(split.value().options)) {
    if (Status status = each.spec->take(each, &options); !status.ok()) return status;
  }
  if (Status status = apply_options(std::move(split.value().options), &options); !status.ok()) {
    return status;
  }
  for (Word& word : split.value().rest) options.arguments.push_back(std::move(word.text));
  if (!options.arguments.empty()) {
    options.command = std::move(options.arguments.front());
    options.arguments.erase(options.arguments.begin());
  }
  options.arguments_after_dashes = std::min(split.value().after_dashes, options.arguments.size());
  return options;
}

Status check_options(const Options& options) {
  if (options.command == "trace" && !options.arguments.empty()) return Status();
  for (const GivenOption& given : options.given) {
    const OptionSpec& spec = *given.spec;
    if (has_option(spec, options.command)) continue;
    std::vector<std::string_view> owners;
    for (const OptionSpec& each : option_table()) {
      if (each.name != spec.name || each.value != spec.value) continue;
      for_each_word(each.commands, [&owners](std::string_view name) { owners.push_back(name); });
    }
    return Status::invalid(fmt::format("{} is for {} only", given.shown, fmt::join(owners, ", ")));
  }
  return Status();
}

Result<Cluster> find_cluster(const Options& options) {
  std::vector<ReplicaAddress> listed;
  bool is_bare = false;
  if (options.replicas_file) {
    Result<std::vector<ReplicaAddress>> replicas =
        net::read_replicas_file(*options.replicas_file, &is_bare);
    if (!replicas.ok()) return Status::invalid(replicas.status().reason());
    listed = std::move(replicas).value();
  }
  std::vector<client::Server> asked = client::servers_of(listed);
  if (options.servers_text) {
    Result<std::vector<client::Server>> servers = client::parse_servers(*options.servers_text);
    if (!servers.ok()) return Status::invalid("servers: " + servers.status().reason());
    asked = std::move(servers).value();
  }
  if (asked.empty()) asked.push_back({"127.0.0.1", kDefaultClientPort});
  Result<client::Target> target = client::Target::load(asked, options.transport, options.tls);
  if (!target.ok()) return target.status();
  return Cluster{std::move(target).value(), std::move(listed), is_bare};
}

}  // namespace rkv::cli
