#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/version.h"
#include "rkv/commands.h"
#include "rkv/handlers.h"
#include "rkv/io/command_log.h"
#include "rkv/io/line_editor.h"
#include "rkv/io/line_source.h"
#include "rkv/io/output.h"
#include "rkv/io/typed_lines.h"
#include "rkv/keys/txn_command.h"
#include "rkv/shell_line.h"
#include "rkv/syntax/files.h"
#include "rkv/syntax/help.h"

namespace rkv::cli {
namespace {

constexpr const char* kPrompt = "rkv> ";

// The reason why a line is refused; in a script with the number of the line.
std::string with_place(const std::string& reason, std::string_view line, const LineSource& lines) {
  if (lines.is_interactive()) return reason;
  const auto more = std::ranges::count(line, '\n');
  if (more == 0) return fmt::format("line {}: {}", lines.line(), reason);
  const std::uint64_t last = lines.line() + static_cast<std::uint64_t>(more);
  return fmt::format("line {0}: {1}; lines {0} to {2} are not run", lines.line(), reason, last);
}

// Runs a line. Returns its status, or nothing if the line ends the shell.
std::optional<ExitStatus> run_line(const std::string& line, Session& session) {
  std::optional<CommandLog> log;
  if (session.options().timed) log.emplace(line, *session.lines());
  const Result<Options> options = parse_shell_line(line, session.options());
  if (!options.ok()) {
    const bool has_lines = begins_transaction(line);
    LineSource& lines = *session.lines();
    write_error(fmt::format("{}{}; see 'help'", with_place(options.status().reason(), line, lines),
                            has_lines ? kLinesAreDropped : ""));
    if (has_lines) drop_transaction(lines);
    return kExitUsage;
  }
  const Options& asked = options.value();
  const std::string command = to_command_name(asked.command, true);
  if (command.empty()) return kExitOk;
  if (command != "exit") {
    const ExitStatus status = run_command(asked, session);
    if (log) log->finish();
    return status;
  }
  if (asked.help) {
    write_output(topic_help(command, true));
    return kExitOk;
  }
  if (asked.arguments.empty()) return std::nullopt;
  write_error(fmt::format("{}: it takes no arguments; see 'help'", command));
  return kExitUsage;
}

// While it exists, commands of the session that have several lines read them from `lines`.
class LinesOfShell {
 public:
  LinesOfShell(Session& session, LineSource& lines) : session_(session) {
    session_.set_lines(&lines);
  }
  ~LinesOfShell() { session_.set_lines(nullptr); }
  LinesOfShell(const LinesOfShell&) = delete;
  LinesOfShell& operator=(const LinesOfShell&) = delete;

 private:
  Session& session_;
};

struct ScriptEnd {
  ExitStatus worst = kExitOk;
  bool is_at_end = false;  // of the file; false: something has ended the shell
};

ScriptEnd run_script(std::unique_ptr<InputFile> file, Session& session) {
  FileLines lines(std::move(file));
  const LinesOfShell in_use(session, lines);
  ExitStatus worst = kExitOk;
  while (true) {
    const Result<std::optional<std::string>> line = lines.next(kPrompt);
    if (!line.ok()) return {worse_of(worst, report("shell", line.status())), false};
    if (!line.value()) return {worst, true};
    const std::optional<ExitStatus> status = run_line(*line.value(), session);
    if (!status) return {worst, false};
    worst = worse_of(worst, *status);
    // Flushed after each command, because the program that writes the commands may wait for the
    // answer. Stops if the output cannot be written any more.
    if (!flush_output()) return {worst, false};
  }
}

ExitStatus run_input(Session& session) {
  return run_script(InputFile::standard_input(), session).worst;
}

// The lines that were typed. After the first failure to read or write their file, the failure is
// reported and the file is not used any more.
class ShellLines {
 public:
  std::vector<std::string> load() {
    if (path_.empty()) return {};
    Result<std::vector<std::string>> lines = file_.load();
    if (lines.ok()) return std::move(lines).value();
    disable(lines.status());
    return {};
  }

  void add(const std::string& line) {
    if (is_disabled_ || path_.empty()) return;
    if (const Status status = file_.add(line); !status.ok()) disable(status);
  }

 private:
  void disable(const Status& status) {
    is_disabled_ = true;
    write_error(fmt::format("shell: the history is not kept: {}", status.reason()));
  }

  const std::string path_ = TypedLinesFile::default_path();
  TypedLinesFile file_{path_};
  bool is_disabled_ = false;
};

ExitStatus run_interactive(Session& session) {
  ShellLines earlier;
  LineEditor editor(kPrompt, earlier.load());
  if (!editor.ok()) return run_input(session);
  TypedLines lines(editor);
  const LinesOfShell in_use(session, lines);
  if (output_is_terminal()) {
    write_output(
        fmt::format("rkv {}; 'help' lists the commands, 'exit' or ^D leaves\n", kSoftwareVersion));
    flush_output();
  }
  while (true) {
    const Result<std::optional<std::string>> typed = lines.next(kPrompt);
    if (!typed.ok()) return report("shell", typed.status());
    const std::optional<std::string>& line = typed.value();
    if (!line) {
      // The cursor is still behind the prompt.
      if (output_is_terminal()) write_output("\n");
      return kExitOk;
    }
    if (TypedLinesFile::keeps(*line)) {
      std::istringstream lines_of_it(*line);
      for (std::string each; std::getline(lines_of_it, each);) {
        editor.remember(each);
        earlier.add(each);
      }
    }
    const std::optional<ExitStatus> status = run_line(*line, session);
    if (!status || !flush_output()) return kExitOk;
  }
}

ExitStatus run_all(Session& session) {
  ScriptEnd first{kExitOk, true};
  if (const std::optional<std::string>& path = session.options().init_file) {
    Result<std::unique_ptr<InputFile>> file = InputFile::open(*path);
    if (!file.ok()) return report("shell", file.status());
    first = run_script(std::move(file).value(), session);
  }
  if (!first.is_at_end) return first.worst;
  if (isatty(STDIN_FILENO) == 1) return run_interactive(session);
  return worse_of(first.worst, run_input(session));
}

}  // namespace

ExitStatus run_shell(const Options& options, Session&) {
  Session shell(options, Session::Kind::kShell);
  const ExitStatus status = run_all(shell);
  if (const Status recorded = shell.recording_status(); !recorded.ok()) {
    return worse_of(status, report("history", recorded));
  }
  return status;
}

}  // namespace rkv::cli
