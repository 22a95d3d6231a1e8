#include <fmt/format.h>

#include "os/posix/allocator.h"
#include "rkv/commands.h"
#include "rkv/coordination/first_process.h"
#include "rkv/io/exit_status.h"
#include "rkv/io/output.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {
namespace {

ExitStatus run(int argc, const char* const* argv) {
  const Result<Options> options = parse_options(argc, argv);
  if (!options.ok()) {
    write_error(fmt::format("{}; see 'rkv help'", options.status().reason()));
    return kExitUsage;
  }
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
