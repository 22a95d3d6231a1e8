#include "rkv/io/reader_watch.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

#include "rkv/io/exit_status.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

bool output_has_reader() {
  struct stat output{};
  return fstat(STDOUT_FILENO, &output) == 0 &&
         (S_ISFIFO(output.st_mode) || S_ISSOCK(output.st_mode));
}

void end_with_reader(int stop) {
  // poll() reports an error or a hang-up without being asked.
  std::array<pollfd, 2> waits = {{{STDOUT_FILENO, 0, 0}, {stop, POLLIN, 0}}};
  while (poll(waits.data(), waits.size(), -1) < 0) {
    if (errno != EINTR) return;
  }
  if (waits[1].revents != 0) return;
  std::raise(SIGPIPE);
  write_error(std::string("standard output: ") + std::strerror(EPIPE));
  _exit(kExitError);
}

}  // namespace

// Without a free descriptor, the next write still notices that the reader has gone.
ReaderWatch::ReaderWatch() : stop_(output_has_reader() ? eventfd(0, EFD_CLOEXEC) : -1) {
  if (stop_ >= 0) thread_ = std::thread(end_with_reader, stop_);
}

ReaderWatch::~ReaderWatch() {
  if (stop_ < 0) return;
  eventfd_write(stop_, 1);
  thread_.join();
  close(stop_);
}

}  // namespace rkv::cli
