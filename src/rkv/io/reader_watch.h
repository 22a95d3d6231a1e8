#pragma once

#include <thread>

namespace rkv::cli {

// While it exists, rkv ends as soon as the reader of standard output has gone, as it would at its
// next write: by SIGPIPE, or with kExitError if that signal is ignored. Does nothing unless
// standard output is a pipe or a socket. For a command that may be silent for long, and has nothing
// to tidy up.
class ReaderWatch {
 public:
  ReaderWatch();
  ~ReaderWatch();
  ReaderWatch(const ReaderWatch&) = delete;
  ReaderWatch& operator=(const ReaderWatch&) = delete;

 private:
  int stop_ = -1;  // an eventfd that ends the thread; -1: there is no thread
  std::thread thread_;
};

}  // namespace rkv::cli
