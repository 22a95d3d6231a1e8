#include "rkv/commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/json.h"
#include "base/parse_number.h"
#include "base/version.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/keys/txn_command.h"
#include "rkv/syntax/command_table.h"
#include "rkv/syntax/help.h"
#include "rkv/syntax/manual.h"

namespace rkv::cli {
namespace {

// `command`: the command whose help has more; empty: the general help.
ExitStatus usage_error(const std::string& what, const Session& session,
                       std::string_view command = {}) {
  write_error(fmt::format("{}; see '{}help{}{}'", what, session.in_shell() ? "" : "rkv ",
                          command.empty() ? "" : " ", command));
  return kExitUsage;
}

std::string no_such_command(const std::string& typed, const Session& session) {
  if (const CommandSpec* const outside = find_command(typed, false)) {
    return fmt::format("{0} works only outside the shell: run 'rkv {0}'", outside->name);
  }
  std::string text = fmt::format("there is no command {}", printable(typed));
  const CommandSpec* const nearest = nearest_command(typed, session.in_shell());
  if (nearest != nullptr) text += fmt::format(" (did you mean {}?)", nearest->name);
  return text;
}

// Other RPC clients take the host first: "HOST put k v", or "HOST PORT put k v". Empty if the words
// do not look like that.
std::string hint_at_server(const Options& given) {
  const std::vector<std::string>& words = given.arguments;
  const bool has_port = words.size() > 1 && parse_number<std::uint16_t>(words[0]).has_value();
  const CommandSpec* const command =
      words.empty() ? nullptr : find_command(words[has_port ? 1 : 0], false);
  if (command == nullptr) return {};
  return fmt::format("; if it is a server, name it with -s: rkv -s {}{} {} ...",
                     printable(given.command), has_port ? ":" + words[0] : "", command->name);
}

ExitStatus run_handler(const CommandSpec& command, const Options& options, Session& session) {
  const auto handler = std::ranges::find(kCommandHandlers, command.name, &CommandHandler::command);
  RKV_CHECK(handler != kCommandHandlers.end(), "a command that nothing runs");
  return handler->run(options, session);
}

bool reads_input(const CommandSpec& command, const Options& options) {
  const bool takes_value = command.arguments.contains("VALUE");
  if (options.literal_value || (options.literal && takes_value)) return false;
  return command.takes_input && !options.arguments.empty() && options.arguments.back() == "-";
}

// kInvalid with a reason for the user if the command does not have these arguments and options.
Status check_command(const CommandSpec& command, const Options& options, bool in_shell) {
  const std::size_t count = options.arguments.size();
  if (count < command.arguments_min) {
    return Status::invalid(fmt::format("an argument is missing: {}", usage_of(command)));
  }
  if (count > command.arguments_max) {
    return Status::invalid(fmt::format("'{}' is one argument too many: {}",
                                       printable(options.arguments[command.arguments_max]),
                                       usage_of(command)));
  }
  if (Status status = check_options(options); !status.ok()) return status;
  if (in_shell && reads_input(command, options)) {
    return Status::invalid("'-' is not possible in the shell, which reads its commands from there");
  }
  return Status();
}

// Under forward, rkvd answers a linearizable get as an eventual one, because that level is the
// default of every client. A user who names the level relies on it.
Status check_consistency(const Options& options, Session& session) {
  if (options.consistency != client::Consistency::kLinearizable ||
      !is_given(options.given, "consistency")) {
    return {};
  }
  const Result<std::string> replication = session.replication(options.timeout);
  if (!replication.ok() || replication.value() != "forward") return replication.status();
  return Status::invalid(
      "replication forward has no linearizable reads: its replicas may differ. Use --consistency "
      "eventual, or a cluster with paxos or 2pc");
}

ExitStatus run_checked(const CommandSpec& command, const Options& options, Session& session) {
  const Status checked = check_command(command, options, session.in_shell());
  const Status offered = checked.ok() ? check_consistency(options, session) : Status();
  if (checked.ok() && offered.ok()) return run_handler(command, options, session);
  const bool has_lines = session.in_shell() && has_lines_of_its_own(options);
  const std::string_view dropped = has_lines ? kLinesAreDropped : "";
  const ExitStatus status =
      checked.ok() ? report(command.name,
                            offered.with_reason(fmt::format("{}{}", offered.reason(), dropped)))
                   : usage_error(fmt::format("{}: {}{}", command.name, checked.reason(), dropped),
                                 session, command.name);
  if (has_lines) drop_transaction(*session.lines());
  return status;
}

}  // namespace

ExitStatus run_version(const Options& options, Session&) {
  if (options.format == OutputFormat::kJson) {
    write_output(to_text(Json{{"version", kSoftwareVersion}}));
  } else {
    write_output(fmt::format("rkv {}\n", kSoftwareVersion));
  }
  return kExitOk;
}

ExitStatus run_help(const Options& options, Session& session) {
  if (options.arguments.empty()) {
    write_output(general_help(session.in_shell()));
    return kExitOk;
  }
  const std::string& topic = options.arguments[0];
  // "man" is for the build, which makes the man page from it.
  const std::string text =
      topic == "man" ? manual_sections() : topic_help(topic, session.in_shell());
  if (text.empty()) {
    return usage_error("help: " + no_such_command(topic, session), session);
  }
  write_output(text);
  return kExitOk;
}

ExitStatus run_command(const Options& given, Session& session) {
  if (given.version) return run_version(given, session);
  const bool in_shell = session.in_shell();
  Options options = given;
  options.command = to_command_name(given.command, in_shell);
  if (options.help) {
    options.arguments.clear();
    if (!options.command.empty() && options.command != "help") {
      options.arguments.push_back(options.command);
    }
    return run_help(options, session);
  }
  if (options.command.empty()) return usage_error("a command is missing", session);
  const CommandSpec* const command = find_command(given.command, in_shell);
  if (command != nullptr) return run_checked(*command, options, session);
  if (in_shell && options.command == "shell") {
    return usage_error("shell: this is one already", session);
  }
  return usage_error(
      no_such_command(given.command, session) + (in_shell ? "" : hint_at_server(given)), session);
}

}  // namespace rkv::cli
