#include "os/config/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "base/version.h"
#include "os/config/options_text.h"
#include "os/config/values.h"
#include "os/net/files.h"

namespace rkv::config {
namespace {

constexpr std::size_t kConfigSizeMax = 1 << 20;
constexpr std::size_t kErrorLengthMax = 300;

bool is_number(const po::value_semantic* kind) {
  const auto* const value = dynamic_cast<const po::typed_value_base*>(kind);
  return value != nullptr && (value->value_type() == typeid(std::uint32_t) ||
                              value->value_type() == typeid(std::uint64_t));
}

// po::store() with further checks: it would take -1 for the highest number that there is.
Status store_checked(const Syntax& syntax, po::parsed_options& parsed, po::variables_map& values) {
  for (po::option& given : parsed.options) {
    if (given.value.empty()) continue;
    std::string& value = given.value.front();
    const std::string& name = given.string_key;
    if (name.empty()) {
      return Status::invalid(
          fmt::format("{} belongs to no option; see {} --help", printable(value), syntax.program));
    }
    const po::value_semantic* const kind = syntax.known.find(name, false).semantic().get();
    if (value.starts_with('-') && is_number(kind)) {
      return Status::invalid("--" + name + " " + printable(value) + ": not a number from 0");
    }
    if (dynamic_cast<const PathValue*>(kind) == nullptr) continue;
    const std::vector<std::string>& tokens = given.original_tokens;
    const Result<std::string> meant = path_meant(tokens.size() > 1 ? tokens[1] : value, value);
    if (!meant.ok()) return Status::invalid("--" + name + " " + meant.status().reason());
    value = meant.value();
  }
  po::store(parsed, values);
  return {};
}

// `written`: the value with its quotes, if it has any.
void add_option(po::parsed_options& parsed, const std::string& name, const std::string& value,
                const std::string& written) {
  parsed.options.emplace_back(name, std::vector{value}).original_tokens = {name, written};
}

Status store_command_line(const Syntax& syntax, int argument_count, const char* const* arguments,
                          Given& given) {
  // Shortened names are not accepted.
  const int style = po::command_line_style::unix_style ^ po::command_line_style::allow_guessing;
  po::parsed_options parsed =
      po::command_line_parser(argument_count, arguments).options(syntax.known).style(style).run();
  for (const po::option& each : parsed.options) given.on_command_line.insert(each.string_key);
  return store_checked(syntax, parsed, given.values);
}

Status store_environment(const Syntax& syntax, const char* const* environment,
                         po::variables_map& values) {
  std::string prefix = in_upper_case(syntax.program + "_");
  std::ranges::replace(prefix, '-', '_');
  po::parsed_options parsed(&syntax.known);
  for (; *environment != nullptr; ++environment) {
    const std::string_view line(*environment);
    const std::size_t equals = line.find('=');
    if (!line.starts_with(prefix) || equals == std::string::npos || equals == prefix.size())
      continue;
    Variable variable{
        std::string(line.substr(0, equals)), {}, std::string(line.substr(equals + 1))};
    variable.option = in_lower_case(variable.name.substr(prefix.size()));
    std::ranges::replace(variable.option, '_', '-');
    if (syntax.known.find_nothrow(variable.option, false) == nullptr) {
      Status status = syntax.check_unknown ? syntax.check_unknown(variable) : Status();
      if (!status.ok()) return status;
    } else if (!variable.value.empty()) {  // Boost would take an empty one for "yes"
      add_option(parsed, variable.option, without_quotes(variable.value), variable.value);
    }
  }
  return store_checked(syntax, parsed, values);
}

Status store_config(const Syntax& syntax, const std::string& file, po::variables_map& values) {
  const Result<std::string> content = net::read_file(file, kConfigSizeMax);
  if (!content.ok()) return content.status();
  const Result<std::vector<ConfigLine>> lines = parse_config(content.value(), file);
  if (!lines.ok()) return lines.status();
  po::parsed_options parsed(&syntax.known);
  for (const ConfigLine& line : lines.value()) {
    if (syntax.known.find_nothrow(line.key, false) == nullptr) {
      return Status::invalid(
          fmt::format("{}:{}: there is no option {}", file, line.number, printable(line.key)));
    }
    if (!line.value.empty()) add_option(parsed, line.key, line.value, line.written);
  }
  try {
    const Status status = store_checked(syntax, parsed, values);
    return status.ok() ? status : Status::invalid(file + ": " + status.reason());
  } catch (const po::error& error) {
    return Status::invalid(file + ": " + printable(error.what(), kErrorLengthMax));
  }
}

Status set_targets(const Syntax& syntax, const po::variables_map& values) {
  for (const auto& [name, value] : values) {
    try {
      syntax.known.find(name, false).semantic()->notify(value.value());
    } catch (const po::error& error) {
      return Status::invalid("--" + name + " " + error.what());
    }
  }
  return {};
}

// Empty without --help and --version.
std::string text_to_print(const Syntax& syntax, const po::variables_map& values) {
  std::ostringstream out;
  if (values.contains("help")) {
    out << syntax.usage << syntax.known;
  } else if (values.contains("version")) {
    out << syntax.program << ' ' << kSoftwareVersion << '\n';
  }
  return out.str();
}

}  // namespace

Result<Given> read(const Syntax& syntax, int argument_count, const char* const* arguments,
                   const char* const* environment) {
  Given given;
  try {
    Status status = store_command_line(syntax, argument_count, arguments, given);
    if (!status.ok()) return status;
    given.text = text_to_print(syntax, given.values);
    if (!given.text.empty()) return given;
    status = store_environment(syntax, environment, given.values);
    if (status.ok() && given.values.contains("config")) {
      status = store_config(syntax, given.values["config"].as<std::string>(), given.values);
    }
    if (status.ok()) status = set_targets(syntax, given.values);
    if (!status.ok()) return status;
  } catch (const po::error& error) {
    return Status::invalid(printable(error.what(), kErrorLengthMax) + syntax.advice);
  }
  return given;
}

}  // namespace rkv::config
