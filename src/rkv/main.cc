#include <fmt/format.h>

#include <span>
#include <string>
#include <vector>

#include "os/posix/allocator.h"
#include "os/posix/system.h"
#include "rkv/commands.h"
#include "rkv/coordination/first_process.h"
#include "rkv/io/exit_status.h"
#include "rkv/io/output.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"
#include "rkv/syntax/command_table.h"

namespace rkv::cli {
namespace {

// A write may wait for seconds. The command may follow `trace`.
void hide_values(std::span<char*> words, const Options& options) {
  const std::vector<std::string>& arguments = options.arguments;
  if (arguments.empty()) return;
  const CommandSpec* const command =
      find_command(options.command == "trace" ? arguments.front() : options.command, false);
  if (command != nullptr && command->arguments.contains("VALUE")) {
    posix::hide_in_command_line(words, arguments.back());
  }
  posix::hide_in_command_line(words, options.if_value.value_or(""));
}

ExitStatus run(int argc, char** argv) {
  const Result<Options> options = parse_options(argc, argv);
  if (!options.ok()) {
    write_error(fmt::format("{}; see 'rkv help'", options.status().reason()));
    return kExitUsage;
  }
  hide_values(std::span(argv, static_cast<std::size_t>(argc)).subspan(1), options.value());
  Session session(options.value());
  const ExitStatus status = run_command(options.value(), session);
  if (const Status recorded = session.recording_status(); !recorded.ok()) {
    return worse_of(status, report("history", recorded));
  }
  return status;
}

}  // namespace
}  // namespace rkv::cli

// SIGPIPE keeps its default action: if the reader of the output exits, the command ends quietly, as
// other tools do. If SIGPIPE is ignored, the failed write is reported instead. Sockets never raise
// it.
int main(int argc, char** argv) {
  rkv::cli::leave_first_process();
  rkv::posix::keep_large_blocks();  // for the pages of a dump
  return rkv::cli::close_output(rkv::cli::run(argc, argv));
}
